package dev.cetera.node.join;

import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.config.MemberSetting;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Decides how a removed member ends. If its cluster lists its name and peer URL under a later ID, it has not left: it
/// was replaced while its directory was missing. That directory is moved aside and kept, and the member replaces its
/// successor. Immutable.
///
/// @param onFailure stops the member with a failure
public record SuccessorCheck(
        MemberConfig config,
        long memberId,
        long clusterId,
        NodeEnvironment environment,
        Consumer<Throwable> onFailure) {
    /// How often the peers are queried while none responds.
    private static final int MAX_ROUNDS = 5;

    /// Reports the removal to the member's owner, or else the damage.
    ///
    /// @param localMembership the membership in the member's directory
    public void onRemoved(Membership localMembership) {
        if (config.settings().get(MemberSetting.AUTOPILOT)) {
            query(localMembership, MAX_ROUNDS);
        } else {
            environment.onRemoved().run();
        }
    }

    private void query(Membership localMembership, int remainingRounds) {
        var queries = Stream.concat(
                        Stream.concat(
                                        localMembership.members().stream(),
                                        environment.transport().knownRemotes().stream())
                                .flatMap(member -> member.peerUrls().stream()),
                        ClusterHistory.ofFlags(config).members().stream().map(KnownMember::getPeerURL))
                .filter(url -> !config.peerUrls().contains(url))
                .distinct()
                .map(url -> Contact.query(environment.peers(), url))
                .toList();
        var _ = CompletableFutures.all(queries)
                .thenAccept(contacts -> conclude(localMembership, contacts, remainingRounds));
    }

    private void conclude(Membership localMembership, List<Contact> contacts, int remainingRounds) {
        var listedMembers = contacts.stream()
                .filter(contact ->
                        contact.cluster() != null && contact.cluster().view().clusterId() == clusterId)
                .flatMap(contact -> contact.members().stream())
                .toList();
        var successor = listedMembers.stream()
                .filter(member -> isSuccessor(member, localMembership))
                .findFirst();
        if (successor.isPresent()) {
            onFailure.accept(StartException.damaged(config.memberDir() + " is that of member " + MemberId.text(memberId)
                    + ", which member " + MemberId.text(successor.get().id())
                    + Damage.REPLACED));
        } else if (listedMembers.isEmpty() && remainingRounds > 1) {
            query(localMembership, remainingRounds - 1);
        } else {
            environment.onRemoved().run();
        }
    }

    /// A peer that lags may still list this member, or its predecessor.
    private boolean isSuccessor(Member member, Membership localMembership) {
        return member.id() != memberId
                && localMembership.member(member.id()) == null
                && !localMembership.isRemoved(member.id())
                && member.name().equals(config.name())
                && PeerUrls.overlap(member.peerUrls(), config.peerUrls());
    }
}

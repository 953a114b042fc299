package dev.cetera.node.join;

import dev.cetera.api.ceterapb.KnownMember;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.config.MemberSetting;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.StartException;
import dev.cetera.node.bootstrap.ClusterHistory;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Decides how a removed member ends. If its cluster lists its name and peer URL under a later ID, it has not left: it
/// was replaced while its directory was missing. That directory counts as damaged, so that the member replaces its
/// successor. Immutable.
///
/// @param fail stops the member with a failure
public record SuccessorCheck(
        MemberConfig config, long memberId, long clusterId, NodeEnvironment environment, Consumer<Throwable> fail) {
    /// How often the peers are queried while none responds.
    private static final int ROUNDS = 5;

    /// Reports the removal to the member's owner, or else the damage.
    ///
    /// @param own the membership in the member's directory
    public void removed(Membership own) {
        if (config.settings().get(MemberSetting.AUTOPILOT)) {
            query(own, ROUNDS);
        } else {
            environment.removed().run();
        }
    }

    private void query(Membership own, int rounds) {
        var queries = Stream.concat(
                        Stream.concat(own.members().stream(), environment.link().knownRemotes().stream())
                                .flatMap(member -> member.peerUrls().stream()),
                        ClusterHistory.ofFlags(config).members().stream().map(KnownMember::getPeerURL))
                .filter(url -> !config.peerUrls().contains(url))
                .distinct()
                .map(url -> Contact.query(environment.peers(), url))
                .toList();
        var _ = CompletableFutures.all(queries).thenAccept(contacts -> conclude(own, contacts, rounds));
    }

    private void conclude(Membership own, List<Contact> contacts, int rounds) {
        var listed = contacts.stream()
                .filter(contact ->
                        contact.cluster() != null && contact.cluster().view().clusterId() == clusterId)
                .flatMap(contact -> contact.members().stream())
                .toList();
        var successor =
                listed.stream().filter(member -> isSuccessor(member, own)).findFirst();
        if (successor.isPresent()) {
            fail.accept(StartException.damaged(config.memberDir() + " is that of member " + MemberId.text(memberId)
                    + ", which member " + MemberId.text(successor.get().id())
                    + " has replaced; a start may have lacked this volume"));
        } else if (listed.isEmpty() && rounds > 1) {
            query(own, rounds - 1);
        } else {
            environment.removed().run();
        }
    }

    /// A peer that lags may still list this member, or its predecessor.
    private boolean isSuccessor(Member member, Membership own) {
        return member.id() != memberId
                && own.member(member.id()) == null
                && !own.isRemoved(member.id())
                && member.name().equals(config.name())
                && !Collections.disjoint(member.peerUrls(), config.peerUrls());
    }
}

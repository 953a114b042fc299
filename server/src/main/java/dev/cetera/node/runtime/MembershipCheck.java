package dev.cetera.node.runtime;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerClient.ClusterView;
import dev.cetera.node.spi.RestoreMismatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// Stops a starting member that can never join its cluster, and would otherwise wait for a leader indefinitely. That
/// is so if most of its peers belong to another cluster that is in service, or if it has no data and they do not list
/// its ID. A removed member that has data learns of its removal from the peer protocol instead.
///
/// A peer's member list may lag, so the verdict needs a majority of the peers in several consecutive rounds.
///
/// Thread-safe: an atomic admits one round at a time.
final class MembershipCheck {
    static final long ROUND_MILLIS = 3000;
    static final int CONFIRMATIONS = 3;

    private final MemberState state;
    private final Consumer<Throwable> fatal;
    private final MemberConfig config;
    private final PeerClient peers;
    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicInteger confirmations = new AtomicInteger();

    /// Set once a leader is known, which proves that this member belongs to its cluster.
    private volatile boolean confirmedMember;

    MembershipCheck(MemberState state, Consumer<Throwable> fatal, MemberConfig config, PeerClient peers) {
        this.state = state;
        this.fatal = fatal;
        this.config = config;
        this.peers = peers;
    }

    /// Called every [#ROUND_MILLIS].
    void check() {
        if (isMember() || !running.compareAndSet(false, true)) {
            return;
        }
        var responses = peerUrls().stream()
                .map(url -> peers.members(url).handle((view, _) -> Optional.ofNullable(view)))
                .toList();
        var _ = CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
                .thenRun(() -> evaluate(
                        responses.stream()
                                .flatMap(response -> response.join().stream())
                                .toList(),
                        responses.size()))
                .whenComplete((_, _) -> running.set(false));
    }

    /// Records that the member has been published.
    void confirm() {
        confirmedMember = true;
    }

    private boolean isMember() {
        if (!confirmedMember && state.status().leader() != 0) {
            confirm();
        }
        return confirmedMember;
    }

    /// Returns one URL of each other voter. A member without entries knows them only from its flags.
    private List<String> peerUrls() {
        if (!hasNoEntries()) {
            return state.membership().members().stream()
                    .filter(member -> member.id() != state.memberId() && !member.learner())
                    .flatMap(member -> member.peerUrls().stream().limit(1))
                    .toList();
        }
        try {
            var cluster = InitialCluster.parse(config.initialCluster());
            return cluster.names().stream()
                    .filter(name -> !name.equals(config.name()))
                    .map(name -> cluster.urls(name).getFirst())
                    .toList();
        } catch (BadClusterException _) {
            return List.of();
        }
    }

    private boolean hasNoEntries() {
        return state.status().commit() == 0;
    }

    private void evaluate(List<ClusterView> views, int peerCount) {
        var excludingViews = views.stream().filter(this::excludesThisMember).toList();
        if (2 * excludingViews.size() <= peerCount || isMember()) {
            confirmations.set(0);
        } else if (confirmations.incrementAndGet() == CONFIRMATIONS) {
            fatal.accept(new StartException(errorMessage(excludingViews.getFirst())));
        }
    }

    private boolean excludesThisMember(ClusterView view) {
        if (view.clusterId() != state.clusterId()) {
            return view.members().stream()
                    .anyMatch(member -> !member.clientUrls().isEmpty());
        }
        return hasNoEntries()
                && !view.members().isEmpty()
                && view.members().stream().noneMatch(member -> member.id() == state.memberId());
    }

    private String errorMessage(ClusterView view) {
        var self = "member " + MemberId.text(state.memberId());
        var cause = view.clusterId() == state.clusterId()
                ? self + " is not a member of cluster " + MemberId.text(view.clusterId()) + " any more"
                : self + " belongs to cluster " + MemberId.text(state.clusterId()) + ", but its peers run cluster "
                        + MemberId.text(view.clusterId()) + " (cluster ID mismatch)";
        var listedMember = view.members().stream()
                .filter(member -> PeerUrls.overlap(member.peerUrls(), config.peerUrls()))
                .findFirst();
        var addStep =
                "run 'member add " + config.name() + " --peer-urls=" + String.join(",", config.peerUrls()) + "', ";
        var membershipSteps = listedMember.isEmpty()
                ? addStep
                : listedMember.get().clientUrls().isEmpty()
                        ? ""
                        : "run 'member remove "
                                + MemberId.text(listedMember.get().id()) + "', " + addStep;
        boolean sameFlags = view.clusterId() != state.clusterId()
                && view.members().stream().anyMatch(member -> member.id() == state.memberId());
        var join = sameFlags
                ? "; " + RestoreMismatch.REMEDY + "; or, if the peers have the right data, to join them, "
                : "; to join them, ";
        return cause + join + membershipSteps + "move " + config.memberDir()
                + (config.walDir() == null ? "" : " and " + config.effectiveWalDir())
                + " aside, and start with --initial-cluster-state=existing";
    }
}

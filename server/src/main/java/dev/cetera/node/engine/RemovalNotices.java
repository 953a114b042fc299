package dev.cetera.node.engine;

import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.metrics.Gauge;
import dev.cetera.node.CompletableFutures;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Decides whether to believe a peer which reports that this member was removed. After a recovery beside a quorum, that
/// peer belongs to a second cluster with the same ID, and believing it would end the healthy one.
///
/// A real removal was committed before the notice. So a notice is refuted if a quorum confirms a read index after it,
/// and this member is still listed at that index. Otherwise the member stops. Until then it wins no election, so
/// members that return after a recovery do not form a second cluster.
///
/// Thread-safe. Time is counted in ticks, so a pause of the process does not use it up.
final class RemovalNotices {
    private static final Log LOG = Log.of("etcdserver");

    /// The election timeouts that a quorum has to respond: enough to connect, and for an election with a split vote.
    private static final int CONFIRMATION_ELECTIONS = 5;

    /// The election timeouts after which a refuted notice is forgotten, unless the peer repeats it.
    private static final int EXPIRY_ELECTIONS = 30;

    private static final class Notice {
        int ticksSinceReceived;
        int ticksWithoutQuorum;

        /// The first read index that was confirmed after the notice.
        long readIndex = Long.MAX_VALUE;

        boolean readInFlight;
        boolean refuted;
    }

    private final MemberState state;
    private final Consensus consensus;
    private final Gauge splitPeers;
    private final Runnable stop;
    private final Map<Long, Notice> byPeer = new TreeMap<>();

    RemovalNotices(MemberState state, Consensus consensus, Gauge splitPeers, Runnable stop) {
        this.state = state;
        this.consensus = consensus;
        this.splitPeers = splitPeers;
        this.stop = stop;
    }

    synchronized void add(long peer) {
        byPeer.computeIfAbsent(peer, _ -> new Notice()).ticksSinceReceived = 0;
        if (isInDoubt() && isIrrefutable()) {
            stop.run();
        }
    }

    /// Returns whether a notice has yet to be refuted.
    synchronized boolean isInDoubt() {
        return byPeer.values().stream().anyMatch(notice -> !notice.refuted);
    }

    synchronized void tick() {
        if (byPeer.isEmpty()) {
            return;
        }
        int expiryTicks = EXPIRY_ELECTIONS * state.config().electionTicks();
        byPeer.forEach((peer, notice) -> {
            notice.ticksSinceReceived++;
            if (!notice.refuted) {
                verify(peer, notice);
            }
        });
        byPeer.values().removeIf(notice -> notice.refuted && notice.ticksSinceReceived > expiryTicks);
        var refuted = byPeer.entrySet().stream()
                .filter(entry -> entry.getValue().refuted)
                .map(Map.Entry::getKey)
                .toList();
        splitPeers.set(refuted.size());
        state.health().setSplitPeers(refuted);
    }

    private void verify(long peer, Notice notice) {
        notice.ticksWithoutQuorum++;
        if (state.appliedIndex() >= notice.readIndex && state.membership().member(state.memberId()) != null) {
            notice.refuted = true;
            LOG.error("there are two clusters with the ID " + MemberId.text(state.clusterId()) + ": member "
                    + MemberId.text(peer) + " has removed this member, but a quorum still lists it. That member was"
                    + " probably recovered or forced into a new cluster. Both may accept writes; stop one of them");
        } else if (isIrrefutable()
                || notice.ticksWithoutQuorum
                        > CONFIRMATION_ELECTIONS * state.config().electionTicks()) {
            stop.run();
        } else if (!notice.readInFlight) {
            // Repeated while this member catches up, however long that takes.
            notice.readInFlight = true;
            var _ = CompletableFutures.<Long>of(consensus::confirmLeader)
                    .whenComplete((index, _) -> onRead(notice, index));
        }
    }

    private synchronized void onRead(Notice notice, @Nullable Long index) {
        notice.readInFlight = false;
        if (index != null) {
            notice.readIndex = Math.min(notice.readIndex, index);
            notice.ticksWithoutQuorum = 0;
        }
    }

    /// Returns whether the removal is in this member's log, or the voters that have sent no notice are not a quorum.
    private boolean isIrrefutable() {
        var status = state.status();
        boolean isReplaying = state.appliedIndex() < status.commit();
        var membership = state.membership();
        if (membership.isRemoved(state.memberId())) {
            return true;
        }
        // In both cases, there may be voters that this member does not know yet.
        if (isReplaying || (status.leader() != 0 && !byPeer.containsKey(status.leader()))) {
            return false;
        }
        var voters = membership.confState().voters();
        return 2 * voters.stream().filter(id -> !byPeer.containsKey(id)).count() <= voters.size();
    }
}

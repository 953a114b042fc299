package dev.cetera.node.raft;

import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.node.spi.MemberConfig;

/// Adjusts the election timeout of a member that has just started. While no peer is reachable, silence does not mean
/// that there is no leader, and campaigning would only disrupt a healthy one. Once peers are connected, the member
/// skips half of the timeout: an existing leader will make contact soon, and a cluster without one has waited long
/// enough.
///
/// Confined to the ticking thread.
public final class InitialTickAdvance {
    /// How long after startup ticks may be adjusted while waiting for peers to connect.
    private static final long PEER_WAIT_NANOS = 5_000_000_000L;

    /// Ticks are fast-forwarded only with more connected peers than this; only then does silence imply that there
    /// is no leader.
    private static final int PEER_THRESHOLD = 1;

    private static final Log LOG = Log.of("etcdserver");

    private final long memberId;
    private final int electionTicks;
    private final boolean fastForward;
    private final long deadlineNanos;
    private boolean peerSeen;
    private boolean finished;

    public InitialTickAdvance(long memberId, MemberConfig config, long nowNanos) {
        this.memberId = memberId;
        this.electionTicks = config.electionTicks();
        this.fastForward = config.fastForwardElection();
        this.deadlineNanos = nowNanos + PEER_WAIT_NANOS;
        if (!fastForward) {
            LOG.info("skipping initial election tick advance (election tick " + electionTicks + ")");
        }
    }

    /// Returns the number of election ticks that the next tick counts as, usually 1.
    ///
    /// @param peerCount the number of other known members
    /// @param activePeers the number of those whose heartbeats can reach this member
    public int ticks(long nowNanos, long peerCount, long activePeers) {
        finished = finished || nowNanos - deadlineNanos >= 0;
        peerSeen = peerSeen || activePeers > 0;
        if (finished) {
            return 1;
        }
        if (!peerSeen && peerCount > 0) {
            return 0;
        }
        if (!fastForward || activePeers <= PEER_THRESHOLD) {
            return 1;
        }
        finished = true;
        int skipped = electionTicks / 2;
        LOG.info(MemberId.text(memberId) + " initialzed peer connection; fast-forwarding " + skipped
                + " ticks (election ticks " + electionTicks + ") with " + activePeers + " active peer(s)");
        return 1 + skipped;
    }

    /// Returns whether [#ticks] can still return a value other than 1.
    public boolean isActive() {
        return !finished;
    }

    /// Logs that a single-member cluster skips the election timeout.
    static void logSingleNode(long memberId, int electionTicks) {
        LOG.info(MemberId.text(memberId) + " as single-node; fast-forwarding " + (electionTicks - 1)
                + " ticks (election ticks " + electionTicks + ")");
    }
}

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
    private static final long LOOK_NANOS = 5_000_000_000L;

    /// Ticks are fast-forwarded only with more connected peers than this; only then does silence imply that there
    /// is no leader.
    private static final int OTHERS = 1;

    private static final Log LOG = Log.of("etcdserver");

    private final long memberId;
    private final int electionTicks;
    private final boolean skips;
    private final long untilNanos;
    private boolean found;
    private boolean done;

    public InitialTickAdvance(long memberId, MemberConfig config, long nowNanos) {
        this.memberId = memberId;
        this.electionTicks = config.electionTicks();
        this.skips = config.fastForwardElection();
        this.untilNanos = nowNanos + LOOK_NANOS;
        if (!skips) {
            LOG.info("skipping initial election tick advance (election tick " + electionTicks + ")");
        }
    }

    /// Returns the number of election ticks that the next tick counts as, usually 1.
    ///
    /// @param others the number of other known members
    /// @param activePeers the number of those whose heartbeats can reach this member
    public int ticks(long nowNanos, long others, long activePeers) {
        done = done || nowNanos - untilNanos >= 0;
        found = found || activePeers > 0;
        if (done) {
            return 1;
        }
        if (!found && others > 0) {
            return 0;
        }
        if (!skips || activePeers <= OTHERS) {
            return 1;
        }
        done = true;
        int skipped = electionTicks / 2;
        LOG.info(MemberId.text(memberId) + " initialzed peer connection; fast-forwarding " + skipped
                + " ticks (election ticks " + electionTicks + ") with " + activePeers + " active peer(s)");
        return 1 + skipped;
    }

    /// Returns whether [#ticks] can still return a value other than 1.
    public boolean isOpen() {
        return !done;
    }

    /// Logs that a single-member cluster skips the election timeout.
    static void tellAlone(long memberId, int electionTicks) {
        LOG.info(MemberId.text(memberId) + " as single-node; fast-forwarding " + (electionTicks - 1)
                + " ticks (election ticks " + electionTicks + ")");
    }
}

package dev.cetera.raft;

/// How long a member waits beyond its election timeout because disks are slow. An election takes two syncs in a row,
/// the candidate's and the voters', and the next campaign must not overtake it. The delay follows from ticks that
/// this member has spent in syncs, so it is zero on healthy disks, however many elections fail.
///
/// It affects only timing, and not the leader lease. Confined to its [Raft].
final class CampaignDelay {
    /// The longest sync, in election timeouts, that is allowed for. A hung disk delays no campaign beyond that.
    static final int MAX_SYNC_TIMEOUTS = 3;

    /// The further syncs that the loser of a split vote waits, in which the winner times out and sends its next
    /// request.
    private static final int YIELDED_SYNCS = 3;

    private final int maxSyncTicks;

    /// The ticks of slow writes. An etcd leader sends no heartbeat while it syncs the same entries.
    private int writeTicks;

    /// The ticks that this member's vote took to become durable. The other votes probably take as long.
    private int voteTicks;

    private boolean hasYielded;

    /// Whether a vote has arrived after this member's campaign had timed out: its voters are slower than itself.
    private boolean hasLateVoters;

    CampaignDelay(int electionTicks) {
        maxSyncTicks = MAX_SYNC_TIMEOUTS * electionTicks;
    }

    void onWriteTick() {
        writeTicks = Math.min(writeTicks + 1, maxSyncTicks);
    }

    void onVoteTick() {
        voteTicks = Math.min(voteTicks + 1, maxSyncTicks);
    }

    /// Records a candidate of the same term that ranks higher. If a sync outlasts the spread of the timeouts, each
    /// would otherwise campaign again before the other's request arrives, and split every vote.
    void yieldToRival() {
        hasYielded = true;
    }

    void onLateVote() {
        hasLateVoters = true;
    }

    /// Records that this member has begun a campaign or a term.
    void onNewElection() {
        writeTicks = 0;
        voteTicks = 0;
        hasYielded = false;
    }

    void onLeader() {
        onNewElection();
        hasLateVoters = false;
    }

    /// Returns the delay.
    ///
    /// @param awaitsVotes whether this member is a candidate. Only then does it wait for late voters: a member that
    ///     cannot win would otherwise renew the timer of one that can, with a new term each time.
    int ticks(boolean awaitsVotes) {
        int voterTicks = awaitsVotes && hasLateVoters ? maxSyncTicks : voteTicks;
        return writeTicks + voterTicks + (hasYielded ? YIELDED_SYNCS * voteTicks : 0);
    }
}

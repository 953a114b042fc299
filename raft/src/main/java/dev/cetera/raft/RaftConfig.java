package dev.cetera.raft;

/// The settings of a [Raft]. All members of a cluster should have the same values, except for `id` and `seed`.
///
/// @param id the member ID, which is unsigned and not 0
/// @param electionTicks the base election timeout; the actual one is uniformly distributed from `electionTicks` to
///     `2 * electionTicks - 1`
/// @param heartbeatTicks the ticks between heartbeats, at least 1 and less than `electionTicks`
/// @param preVote whether a member checks that it could win an election before it increments its term
/// @param checkQuorum whether a leader steps down without an active quorum, and a follower with an active leader
///     ignores candidates
/// @param maxMessageBytes the size limit of the entries in one append, including overhead; one entry is always allowed
/// @param maxInflightMessages the maximum number of unacknowledged non-empty appends per follower
/// @param maxUncommittedBytes the size of the uncommitted data above which a leader rejects proposals
/// @param seed the seed for randomizing election timeouts
public record RaftConfig(
        long id,
        int electionTicks,
        int heartbeatTicks,
        boolean preVote,
        boolean checkQuorum,
        long maxMessageBytes,
        int maxInflightMessages,
        long maxUncommittedBytes,
        long seed) {

    public RaftConfig {
        if (id == 0) {
            throw new IllegalArgumentException("a member's id can't be 0");
        }
        if (heartbeatTicks < 1 || electionTicks <= heartbeatTicks) {
            throw new IllegalArgumentException(
                    "election after " + electionTicks + " ticks, heartbeat after " + heartbeatTicks);
        }
        if (maxMessageBytes < 1 || maxInflightMessages < 1 || maxUncommittedBytes < 1) {
            throw new IllegalArgumentException("limits must be at least 1");
        }
    }

    /// Returns etcd 3.3's defaults: 10 election ticks, 1 heartbeat tick, no PreVote, CheckQuorum, 1 MiB messages,
    /// 512 appends in flight, and no limit on uncommitted data.
    public static RaftConfig defaults(long id, long seed) {
        return new RaftConfig(id, 10, 1, false, true, 1 << 20, 512, Long.MAX_VALUE, seed);
    }

    public RaftConfig withTicks(int election, int heartbeat) {
        return new RaftConfig(
                id,
                election,
                heartbeat,
                preVote,
                checkQuorum,
                maxMessageBytes,
                maxInflightMessages,
                maxUncommittedBytes,
                seed);
    }

    public RaftConfig withPreVote(boolean enabled) {
        return new RaftConfig(
                id,
                electionTicks,
                heartbeatTicks,
                enabled,
                checkQuorum,
                maxMessageBytes,
                maxInflightMessages,
                maxUncommittedBytes,
                seed);
    }

    public RaftConfig withCheckQuorum(boolean enabled) {
        return new RaftConfig(
                id,
                electionTicks,
                heartbeatTicks,
                preVote,
                enabled,
                maxMessageBytes,
                maxInflightMessages,
                maxUncommittedBytes,
                seed);
    }

    public RaftConfig withLimits(long messageBytes, int inflightMessages, long uncommittedBytes) {
        return new RaftConfig(
                id,
                electionTicks,
                heartbeatTicks,
                preVote,
                checkQuorum,
                messageBytes,
                inflightMessages,
                uncommittedBytes,
                seed);
    }
}

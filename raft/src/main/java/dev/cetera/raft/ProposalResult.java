package dev.cetera.raft;

/// The immediate result of a proposal. No result guarantees that the proposal will be committed.
public sealed interface ProposalResult {
    /// The proposal was appended to this leader's log. It is lost if a different entry is committed at `index`.
    record Accepted(long term, long index) implements ProposalResult {}

    /// The proposal is being forwarded to the leader, which does not acknowledge it.
    record Forwarded(long leader) implements ProposalResult {}

    /// The proposal was dropped.
    record Refused(Reason reason) implements ProposalResult {}

    enum Reason {
        /// No leader is known, or an election is in progress.
        NO_LEADER,
        /// The limit [RaftConfig#maxUncommittedBytes] is reached.
        TOO_MUCH_UNCOMMITTED,
        /// A leadership transfer is in progress.
        TRANSFERRING,
        /// An earlier configuration change is not applied yet.
        CONFIGURATION_PENDING,
        /// The change would remove the last voter.
        LAST_VOTER
    }
}

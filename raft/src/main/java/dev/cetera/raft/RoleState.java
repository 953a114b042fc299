package dev.cetera.raft;

import java.util.HashMap;
import java.util.Map;

/// A member's role in the current term. State that belongs to one role is discarded when the role changes.
sealed interface RoleState permits RoleState.Follower, RoleState.Candidate, Leader {
    /// The follower role. `leader` is 0 while the leader is unknown.
    record Follower(long leader) implements RoleState {}

    /// The candidate or pre-candidate role. Confined to its [Raft].
    final class Candidate implements RoleState {
        final Message.Campaign campaign;

        /// The sequence number of the write that persists the candidate's own vote. That vote counts only once durable.
        final long ownVoteWriteSequence;

        private final Map<Long, Quorum.Vote> votes = new HashMap<>();

        Candidate(Message.Campaign campaign, long ownVoteWriteSequence) {
            this.campaign = campaign;
            this.ownVoteWriteSequence = ownVoteWriteSequence;
        }

        Message.VoteKind voteKind() {
            return campaign == Message.Campaign.PRE_VOTE ? Message.VoteKind.PRE_VOTE : Message.VoteKind.VOTE;
        }

        /// Records a vote. Only the first response of each voter counts.
        void record(long voter, Quorum.Vote vote) {
            votes.putIfAbsent(voter, vote);
        }

        Quorum.VoteResult voteResult(Membership members) {
            return members.voteResult(voter -> votes.getOrDefault(voter, Quorum.Vote.NONE));
        }
    }
}

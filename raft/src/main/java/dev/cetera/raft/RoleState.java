package dev.cetera.raft;

import java.util.HashMap;
import java.util.Map;

/// A member's role in the current term. State that belongs to one role is discarded when the role changes.
sealed interface RoleState permits RoleState.Follower, RoleState.Candidate, Leader {
    /// Follows `leader`, 0 while it isn't known.
    record Follower(long leader) implements RoleState {}

    /// Asks for votes, or for the promise of votes. Confined to its machine.
    final class Candidate implements RoleState {
        final Message.Campaign campaign;

        /// The write that makes the candidate's vote for itself durable; only then does it count.
        final long ownVoteWrite;

        private final Map<Long, Quorum.Vote> answers = new HashMap<>();

        Candidate(Message.Campaign campaign, long ownVoteWrite) {
            this.campaign = campaign;
            this.ownVoteWrite = ownVoteWrite;
        }

        Message.VoteKind ballot() {
            return campaign == Message.Campaign.PRE_VOTE ? Message.VoteKind.PRE_VOTE : Message.VoteKind.VOTE;
        }

        /// The first answer of a voter counts.
        void record(long voter, Quorum.Vote vote) {
            answers.putIfAbsent(voter, vote);
        }

        Quorum.VoteResult verdict(Membership members) {
            return members.verdict(voter -> answers.getOrDefault(voter, Quorum.Vote.NONE));
        }
    }
}

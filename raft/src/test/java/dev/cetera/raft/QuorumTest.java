package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class QuorumTest {
    private static final int SEEDS = 5_000;

    @Test
    void quorumValueMatchesReferenceModel() {
        for (long seed : Seeds.range(0, SEEDS)) {
            var random = new Random(seed);
            var members = randomMembers(random);
            Map<Long, Long> acked = new HashMap<>();
            for (long id : members.memberIds()) {
                acked.put(id, (long) random.nextInt(8));
            }
            assertThat(members.quorumValue(id -> acked.getOrDefault(id, 0L)))
                    .as("seed %d: %s %s", seed, members.conf(), acked)
                    .isEqualTo(referenceQuorumValue(members.conf(), acked));
        }
    }

    /// The largest value such that, in each set of voters, more than half have at least that.
    private static long referenceQuorumValue(ConfState conf, Map<Long, Long> acked) {
        for (long value = 8; value > 0; value--) {
            long threshold = value;
            var supporters = acked.entrySet().stream()
                    .filter(e -> e.getValue() >= threshold)
                    .map(Map.Entry::getKey)
                    .toList();
            if (hasMajority(conf.voters(), supporters)
                    && (conf.votersOutgoing().isEmpty() || hasMajority(conf.votersOutgoing(), supporters))) {
                return value;
            }
        }
        return 0;
    }

    private static boolean hasMajority(List<Long> voters, List<Long> supporters) {
        return voters.stream().filter(supporters::contains).count() * 2 > voters.size();
    }

    @Test
    void voteResultMatchesReferenceModel() {
        for (long seed : Seeds.range(0, SEEDS)) {
            var random = new Random(seed);
            var members = randomMembers(random);
            Map<Long, Quorum.Vote> votes = new HashMap<>();
            for (long id : members.memberIds()) {
                var allVotes = Quorum.Vote.values();
                votes.put(id, allVotes[random.nextInt(allVotes.length)]);
            }
            assertThat(members.voteResult(id -> votes.getOrDefault(id, Quorum.Vote.NONE)))
                    .as("seed %d: %s %s", seed, members.conf(), votes)
                    .isEqualTo(referenceVoteResult(members.conf(), votes));
        }
    }

    /// A vote is won even if all missing votes are no, or lost even if they are all yes; otherwise it is pending.
    private static Quorum.VoteResult referenceVoteResult(ConfState conf, Map<Long, Quorum.Vote> votes) {
        if (winsWith(conf, votes, List.of(Quorum.Vote.YES))) {
            return Quorum.VoteResult.WON;
        }
        return winsWith(conf, votes, List.of(Quorum.Vote.YES, Quorum.Vote.NONE))
                ? Quorum.VoteResult.PENDING
                : Quorum.VoteResult.LOST;
    }

    private static boolean winsWith(ConfState conf, Map<Long, Quorum.Vote> votes, List<Quorum.Vote> countedAsYes) {
        var supporters = new ArrayList<Long>();
        votes.forEach((id, vote) -> {
            if (countedAsYes.contains(vote)) {
                supporters.add(id);
            }
        });
        return (conf.voters().isEmpty() || hasMajority(conf.voters(), supporters))
                && (conf.votersOutgoing().isEmpty() || hasMajority(conf.votersOutgoing(), supporters));
    }

    /// At least one voter, sometimes learners, sometimes a second set of voters.
    private static Membership randomMembers(Random random) {
        var voters = new ArrayList<Long>();
        var outgoing = new ArrayList<Long>();
        var learners = new ArrayList<Long>();
        for (long id = 1; id <= 7; id++) {
            switch (random.nextInt(4)) {
                case 0 -> learners.add(id);
                case 1 -> outgoing.add(id);
                case 2 -> voters.add(id);
                default -> {
                    voters.add(id);
                    outgoing.add(id);
                }
            }
        }
        if (voters.isEmpty()) {
            voters.add(8L);
        }
        boolean joint = random.nextBoolean();
        return new Membership(new ConfState(voters, learners, joint ? outgoing : List.of(), List.of(), false));
    }
}

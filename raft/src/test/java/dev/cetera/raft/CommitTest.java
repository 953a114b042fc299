package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Compares the leader's commit index with a reference model, in random configurations.
final class CommitTest {
    private static final int SEEDS = 1500;

    private static ConfState randomConf(Random random) {
        var voters = new ArrayList<>(List.of(1L));
        var outgoing = new ArrayList<Long>();
        var learners = new ArrayList<Long>();
        for (long id = 2; id <= 7; id++) {
            switch (random.nextInt(5)) {
                case 0 -> learners.add(id);
                case 1 -> voters.add(id);
                case 2 -> outgoing.add(id);
                case 3 -> {
                    voters.add(id);
                    outgoing.add(id);
                }
                default -> {}
            }
        }
        if (random.nextBoolean()) {
            outgoing.clear();
        }
        return new ConfState(voters, learners, outgoing, List.of(), false);
    }

    private static boolean isOnMajority(List<Long> voters, Map<Long, Long> matchIndexes, long index) {
        return voters.stream()
                                .filter(id -> matchIndexes.getOrDefault(id, 0L) >= index)
                                .count()
                        * 2
                > voters.size();
    }

    /// The last entry of the leader's own term that is on a majority of each half.
    private static long referenceCommitIndex(Raft leader, long previousCommit, Map<Long, Long> matchIndexes) {
        var conf = leader.confState();
        for (long index = leader.lastIndex(); index > previousCommit; index--) {
            boolean isCurrentTerm = leader.termAt(index) == leader.status().term();
            boolean hasQuorum = isOnMajority(conf.voters(), matchIndexes, index)
                    && (conf.votersOutgoing().isEmpty() || isOnMajority(conf.votersOutgoing(), matchIndexes, index));
            if (isCurrentTerm && hasQuorum) {
                return index;
            }
        }
        return previousCommit;
    }

    @Test
    void leaderCommitIndexMatchesReferenceModel() {
        int commitAdvances = 0;
        for (long seed : Seeds.range(0, SEEDS)) {
            var random = new Random(seed);
            var conf = randomConf(random);
            var terms = random.longs(random.nextInt(5), 1, 4).sorted().toArray();
            var member = new IsolatedMember(RaftConfig.defaults(1, seed), IsolatedMember.recovered(conf, 0, 1, terms));
            member.raft.campaign();
            member.settle();
            for (long id = 2; id <= 7 && member.role() != Role.LEADER; id++) {
                member.receive(IsolatedMember.vote(id, member.term()));
            }
            var raft = member.raft;
            assertThat(member.role()).as("seed %d: %s", seed, conf).isEqualTo(Role.LEADER);
            member.settle();
            var matchIndexes = new HashMap<Long, Long>();
            matchIndexes.put(1L, raft.lastIndex());
            long committed = referenceCommitIndex(raft, 1, matchIndexes);
            assertThat(raft.status().commit()).isEqualTo(committed);
            Ready.Write pending = null;
            for (int step = 0; step < 30; step++) {
                switch (random.nextInt(4)) {
                    case 0 -> raft.propose(IsolatedMember.DATA);
                    case 1 -> {
                        // The leader's own writes complete late.
                        if (pending != null) {
                            raft.onPersisted(pending.token());
                            matchIndexes.put(1L, pending.token().index());
                        }
                        pending = raft.ready().write();
                    }
                    default -> {
                        long id = 2L + random.nextInt(6);
                        long index = random.nextLong(raft.lastIndex() + 1);
                        raft.step(IsolatedMember.accepted(id, member.term(), index));
                        matchIndexes.merge(id, index, Math::max);
                    }
                }
                long expectedCommit = referenceCommitIndex(raft, committed, matchIndexes);
                commitAdvances += expectedCommit > committed ? 1 : 0;
                committed = expectedCommit;
                assertThat(raft.status().commit())
                        .as("seed %d, step %d: %s has %s", seed, step, conf, matchIndexes)
                        .isEqualTo(committed);
            }
        }
        assertThat(commitAdvances).isGreaterThan(SEEDS);
    }
}

package dev.cetera.raft;

import static dev.cetera.raft.TimedCluster.FAST;
import static dev.cetera.raft.TimedCluster.HUNG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.raft.TimedCluster.Member;
import dev.cetera.testkit.Seeds;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Elections while syncs take about an election timeout, in simulated time. [TimedCluster] also checks that no vote is
/// sent before it is durable.
class SlowDisksTest {
    private static final int SEEDS = 40;
    private static final int TIMEOUT = 1_000;

    private static TimedCluster started(int size, boolean preVote, long seed) {
        var cluster = new TimedCluster(size, preVote, seed);
        cluster.awaitLeader();
        cluster.run(2 * TIMEOUT + seed % TimedCluster.TICK);
        return cluster;
    }

    private static Member leader(TimedCluster cluster) {
        return Objects.requireNonNull(cluster.leader());
    }

    /// Returns the sorted times that it takes to replace a leader that falls silent.
    ///
    /// @param prepare gets the other members
    private static long[] failovers(int size, boolean preVote, Consumer<List<Member>> prepare) {
        return LongStream.of(Seeds.range(0, SEEDS))
                .map(seed -> {
                    var cluster = started(size, preVote, seed);
                    leader(cluster).isAlive = false;
                    prepare.accept(cluster.members.stream()
                            .filter(member -> member.isAlive)
                            .toList());
                    return cluster.awaitLeader();
                })
                .sorted()
                .toArray();
    }

    /// Without PreVote, members whose timeouts are less than a sync apart split the first vote.
    private static void assertElects(long[] times, boolean preVote, int sync) {
        long election = 2L * TIMEOUT + 2L * sync * 21 / 20;
        assertThat(times[times.length / 2]).as("median").isLessThan((preVote ? 1 : 2) * election);
        assertThat(times[times.length - 1]).as("maximum").isLessThan(3 * election);
    }

    @ParameterizedTest
    @CsvSource({"3, true", "5, true", "3, false", "5, false"})
    void slowDisksReplaceALeaderAndBootstrap(int size, boolean preVote) {
        for (int sync : List.of(600, 1_150, 1_600, 2_500)) {
            assertElects(failovers(size, preVote, others -> others.forEach(m -> m.syncMillis = sync)), preVote, sync);
            var bootstraps = LongStream.of(Seeds.range(0, SEEDS)).map(seed -> {
                var cluster = new TimedCluster(size, preVote, seed);
                cluster.members.forEach(member -> member.syncMillis = sync);
                return cluster.awaitLeader();
            });
            assertElects(bootstraps.sorted().toArray(), preVote, sync);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, true", "5, true", "3, false", "5, false"})
    void aFastCandidateLearnsToWaitForSlowVoters(int size, boolean preVote) {
        var times = failovers(size, preVote, others -> others.stream().skip(1).forEach(m -> m.syncMillis = 1_600));
        assertThat(times[times.length - 1]).isLessThan(10 * TIMEOUT);
    }

    @ParameterizedTest
    @CsvSource({"true, 2", "true, 1600", "false, 2", "false, 1600"})
    void aMemberWithAShorterLogDoesNotKeepASlowOneFromWinning(boolean preVote, int staleSync) {
        Seeds.forEach(SEEDS, seed -> {
            var cluster = started(3, preVote, seed);
            var leader = leader(cluster);
            var others =
                    cluster.members.stream().filter(member -> member != leader).toList();
            others.getFirst().isCutOff = true;
            var _ = leader.raft.propose(IsolatedMember.DATA);
            cluster.run(2 * TimedCluster.TICK);
            leader.isAlive = false;
            others.getFirst().isCutOff = false;
            others.getFirst().syncMillis = staleSync;
            others.getLast().syncMillis = 1_600;
            assertThat(cluster.awaitLeader()).isLessThan(20 * TIMEOUT);
        });
    }

    @ParameterizedTest
    @CsvSource({"true, 50", "true, 3000", "false, 50", "false, 3000"})
    void slowMembersKeepALeaderThatPausesInSyncsAndTheFollowersThatDo(boolean leaderPauses, int maxPause) {
        Seeds.forEach(6, seed -> {
            var cluster = started(3, seed % 2 == 0, seed);
            var leader = leader(cluster);
            long term = leader.raft.status().term();
            for (var member : cluster.members) {
                member.syncMillis = 1_600;
                member.blocksInSync = (member == leader) == leaderPauses;
            }
            cluster.writeEvery(maxPause);
            cluster.run(20 * TIMEOUT);
            assertThat(leader.leads()).isTrue();
            assertThat(leader.raft.status().term()).isEqualTo(term);
        });
    }

    @ParameterizedTest
    @CsvSource({"2, 2100", "1600, 4100", "1000000, 4100"})
    void aLeaderThatIsCutOffStepsDown(int sync, int limit) {
        Seeds.forEach(SEEDS, seed -> {
            var cluster = started(3, true, seed);
            var leader = leader(cluster);
            leader.syncMillis = sync;
            cluster.writeEvery(50);
            cluster.run(seed * 10);
            leader.isCutOff = true;
            assertThat(cluster.runUntil(() -> !leader.leads(), 60_000)).isLessThan(limit);
        });
    }

    @Test
    void whileItSyncsItsVoteAMemberRepliesOnlyToThePreVoteOfItsCandidateAndOnlyAfterwards() {
        var raft = new Raft(RaftConfig.defaults(1, 1), IsolatedMember.recovered(IsolatedMember.THREE_VOTERS, 0, 1));
        assertThat(raft.step(IsolatedMember.voteRequest(2, 2, 1, 1))).isNull();
        var _ = raft.ready();
        for (long from : List.of(2L, 3L)) {
            assertThat(raft.step(new Message.VoteRequest(1, from, 3, Message.Campaign.PRE_VOTE, 1, 1)))
                    .isNull();
        }

        var ready = raft.ready();
        assertThat(ready.messages()).isEmpty();
        assertThat(Objects.requireNonNull(ready.write()).messagesAfterWrite())
                .containsExactly(new Message.VoteReply(2, 1, 3, Message.VoteKind.PRE_VOTE, true));
    }

    /// The hung member may win a pre-vote. The others then campaign when their own timeouts end.
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aHungDiskDelaysNoElectionOfTheOthers(boolean preVote) {
        var hung = failovers(5, preVote, others -> others.getFirst().syncMillis = HUNG);
        var dead = failovers(5, preVote, others -> others.getFirst().isAlive = false);
        assertThat(hung[SEEDS / 2]).isLessThanOrEqualTo(dead[SEEDS / 2] + TimedCluster.TICK);
        assertThat(hung[SEEDS - 1]).isLessThan(5 * TIMEOUT);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void failedElectionsOnHealthyDisksDoNotLengthenTheTimeout(boolean preVote) {
        var times = LongStream.of(Seeds.range(0, SEEDS))
                .map(seed -> {
                    var cluster = started(3, preVote, seed);
                    cluster.members.forEach(member -> member.isCutOff = true);
                    cluster.run(60 * TIMEOUT);
                    cluster.members.forEach(member -> member.isCutOff = false);
                    return cluster.awaitLeader();
                })
                .sorted()
                .toArray();
        assertThat(times[SEEDS / 2]).isLessThan(TIMEOUT);
        var failovers = failovers(3, preVote, others -> others.forEach(member -> member.syncMillis = FAST));
        assertThat(failovers[SEEDS / 2]).isBetween(900L, 1_400L);
    }
}

package dev.cetera.recovery;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RecoveryPlanTest {
    private static MemberReport.Builder running(long id) {
        return MemberReport.newBuilder()
                .setState(MemberReport.State.RUNNING)
                .setID(id)
                .setName("m" + id)
                .setClusterID(7)
                .setCommitIndex(100);
    }

    private static RecoveryPlan plan(int size, MemberReport.Builder second) {
        return plan(size, running(1), 2, PeerState.of(second.build()));
    }

    private static RecoveryPlan plan(int size, MemberReport.Builder self, long peerId, PeerState peer) {
        var members = LongStream.rangeClosed(1, size)
                .mapToObj(id -> Member.of(id, List.of("http://m" + id), "m" + id))
                .toList();
        return new RecoveryPlan(self.build(), members, Map.of(peerId, peer), 0);
    }

    @Test
    void refusesIfAQuorumOrABetterSurvivorMayExist() {
        assertThat(plan(3, running(2)).refusal()).contains("2 of 3 voters");
        assertThat(plan(2, running(2).addSplitIDs(1)).refusal()).contains("m2", "runs a second cluster");
        assertThat(plan(5, running(2).setLeader(3)).refusal()).contains("has a leader");
        assertThat(plan(5, running(2).setCommitIndex(101)).refusal()).contains("m2", "more advanced");
        assertThat(plan(3, running(9)).refusal()).contains("outdated");
        assertThat(plan(5, running(2).clearName().clearClusterID().clearCommitIndex())
                        .refusal())
                .contains("does not report its progress");
        assertThat(plan(0, running(2)).refusal()).contains("was removed");
    }

    @Test
    void ignoresMembersThatHaveNoBetterData() {
        for (var plan : List.of(
                plan(4, running(2)),
                plan(5, running(2).setCommitIndex(101).setDiverged(true)),
                plan(3, running(9).setState(MemberReport.State.EMPTY)),
                plan(3, running(2).setClusterID(8)))) {
            assertThat(plan.refusal()).isEmpty();
            assertThat(plan.describe())
                    .contains("(\"m3\"): does not respond", "(\"m2\") is removed", "after index 100", "must stay off");
        }
    }

    @Test
    void memberThatRejectsTheQueryIsNotSilent() {
        var rejecting = new PeerState(null, "expired certificate", "https://m2:2380");
        assertThat(plan(3, running(1), 2, rejecting).refusal())
                .contains("2 of 3 voters may be running", "expired certificate");
        assertThat(plan(5, running(1), 2, rejecting).refusal())
                .contains("https://m2:2380")
                .doesNotContain("quorum");

        var silent = plan(3, running(1), 2, new PeerState(null, "connection refused", ""));
        assertThat(silent.refusal()).isEmpty();
        assertThat(silent.describe()).contains("does not respond (connection refused)");
    }

    @Test
    void survivorsChooseTheSameMember() {
        assertPrecedes(running(1), running(2));
        assertPrecedes(running(2).setCommitIndex(101), running(1));
        assertPrecedes(running(2), running(1).setCommitIndex(101).setDiverged(true));
        assertPrecedes(running(1).setDiverged(true), running(2).setDiverged(true));
    }

    @Test
    void logsAreComparedByTermAndIndexIfAllSurvivorsReportThem() {
        assertPrecedes(withLog(2, 3, 105), withLog(1, 3, 104).setCommitIndex(103));
        assertPrecedes(withLog(2, 4, 101), withLog(1, 3, 150));
        assertPrecedes(running(2).setCommitIndex(101), withLog(1, 3, 150));
        assertThat(plan(
                                5,
                                withLog(1, 3, 105),
                                2,
                                PeerState.of(withLog(2, 3, 100).build()))
                        .describe())
                .contains("stored up to index 105 of term 3", "Writes after index 105 are lost");
    }

    @Test
    void exactlyOneOfTheSurvivorsThatSeeEachOtherRecovers() {
        var random = new Random(1);
        var members = LongStream.rangeClosed(1, 7)
                .mapToObj(id -> Member.of(id, List.of("http://m" + id), "m" + id))
                .toList();
        for (int run = 0; run < 1_000; run++) {
            var states = new HashMap<Long, PeerState>();
            for (long id = 1; id <= 3; id++) {
                var report = random.nextInt(4) == 0
                        ? running(id)
                        : withLog(id, 2 + random.nextInt(2), 102 + random.nextInt(2))
                                .setAbstains(random.nextInt(5) == 0);
                states.put(
                        id,
                        PeerState.of(
                                report.setCommitIndex(100 + random.nextInt(3)).build()));
            }
            assertThat(states.values())
                    .filteredOn(self -> new RecoveryPlan(requireNonNull(self.report()), members, states, 0)
                            .refusal()
                            .isEmpty())
                    .as("%s", states)
                    .hasSize(1);
        }
    }

    @Test
    void emptiedMemberCompletesNoQuorumButThatOfTwoVoters() {
        var emptied = withLog(2, 1, 3).setCommitIndex(3).setAbstains(true).setMayBeEmptied(true);
        var plan = plan(3, withLog(1, 2, 100), 2, PeerState.of(emptied.build()));
        assertThat(plan.refusal()).isEmpty();
        assertThat(plan.describe()).contains("has lost its data and does not vote");
        assertThat(plan(2, emptied).refusal()).contains("2 of 2 voters");
        assertThat(plan(3, emptied, 1, new PeerState(null, "", "")).refusal()).contains("has lost its data");
    }

    private static MemberReport.Builder withLog(long id, long lastTerm, long lastIndex) {
        return running(id).setLastTerm(lastTerm).setLastIndex(lastIndex);
    }

    private static void assertPrecedes(MemberReport.Builder chosen, MemberReport.Builder other) {
        assertThat(plan(5, chosen, other.getID(), PeerState.of(other.build())).refusal())
                .isEmpty();
        assertThat(plan(5, other, chosen.getID(), PeerState.of(chosen.build())).refusal())
                .contains(chosen.getName(), "run this command on its data directory");
    }

    @Test
    void equallyAdvancedEtcdPreventsARecoveryOnlyIfItHasALeader() {
        var etcd = running(1).clearName().clearClusterID().clearCommitIndex().setAppliedIndex(100);
        assertThat(plan(5, running(2), 1, PeerState.of(etcd.build())).refusal()).contains("has a leader");
        etcd.setEtcdWithoutLeader(true);
        assertThat(plan(5, running(2), 1, PeerState.of(etcd.build())).refusal()).isEmpty();
    }

    @Test
    void aMoveAddsAWarningAndKeepsTheVerdict() {
        var plan = plan(5, running(2));
        assertThat(plan.describe(false)).contains("becomes the only member").doesNotContain("Only one host");
        assertThat(plan.describe(true))
                .startsWith(plan.describe(false))
                .contains("peer URL http://m1", "others may have moved too", "Only one host may run");
        var refused = plan(3, running(2));
        assertThat(refused.describe(true)).isEqualTo(refused.describe(false));
    }
}

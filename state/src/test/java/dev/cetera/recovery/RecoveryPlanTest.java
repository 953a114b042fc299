package dev.cetera.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.cluster.Member;
import java.util.List;
import java.util.Map;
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
        var members = LongStream.rangeClosed(1, size)
                .mapToObj(id -> Member.of(id, List.of("http://m" + id), "m" + id))
                .toList();
        return new RecoveryPlan(running(1).build(), members, Map.of(2L, second.build()), 0);
    }

    @Test
    void refusesIfAQuorumOrABetterSurvivorMayExist() {
        assertThat(plan(3, running(2)).refusal()).contains("2 of 3 voters");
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
}

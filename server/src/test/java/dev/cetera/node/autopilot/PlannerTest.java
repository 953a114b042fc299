package dev.cetera.node.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.cluster.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlannerTest {
    private static final AlarmMember NO_SPACE =
            AlarmMember.newBuilder().setMemberID(1).setAlarm(AlarmType.NOSPACE).build();

    private final List<ObservedMember> members = new ArrayList<>(List.of(voter(1), voter(2), voter(3)));
    private final List<Candidate> candidates = new ArrayList<>();
    private final List<AlarmMember> alarms = new ArrayList<>();
    private long learnerLimit = 1;
    private long self = 1;

    private static String url(long host) {
        return "http://m" + host + ":2380";
    }

    private static MemberReport.Builder report() {
        return MemberReport.newBuilder().setAutopilot(true).setQuotaBytes(1000);
    }

    private static ObservedMember member(long id, boolean learner, MemberReport.@Nullable Builder report, long lag) {
        return new ObservedMember(
                new Member(id, List.of(url(id)), "m" + id, List.of("http://client"), learner),
                report == null ? null : report.build(),
                lag);
    }

    private static ObservedMember voter(long id) {
        return member(id, false, report(), 0);
    }

    private static ObservedMember unreachableVoter(long id) {
        return member(id, false, null, -1);
    }

    private void addCandidate(long id, String name, long host, boolean gracePeriodElapsed) {
        candidates.add(new Candidate(id, name, List.of(url(host)), true, gracePeriodElapsed));
    }

    private Observation observation() {
        return new Observation(self, 1, members, Set.of(9L), learnerLimit, candidates, alarms);
    }

    private Plan plan() {
        return Planner.plan(observation());
    }

    @Test
    void aWipedMemberIsRemovedAndThenAddedAsALearner() {
        members.set(2, unreachableVoter(3));
        addCandidate(30, "m3", 3, false);
        assertThat(plan().step())
                .isInstanceOfSatisfying(
                        Plan.Remove.class, step -> assertThat(step.member()).isEqualTo(3));

        members.removeLast();
        assertThat(plan().step())
                .isInstanceOfSatisfying(
                        Plan.Add.class,
                        step -> assertThat(step.member())
                                .isEqualTo(new Member(30, List.of(url(3)), "m3", List.of(), true)));
    }

    @Test
    void joinWithRunningMembersNameOrRemovedIdIsRejected() {
        addCandidate(30, "m3", 7, true);
        addCandidate(9, "m9", 9, true);

        assertThat(plan().step()).isNull();
        assertThat(plan().responses().values()).hasSize(2).allMatch(JoinResponse::getRefused);
    }

    @Test
    void candidateAtAnotherUrlReplacesMemberOnlyAfterGracePeriod() {
        members.set(2, unreachableVoter(3));
        addCandidate(30, "m3", 7, false);
        assertThat(plan().step()).isNull();

        candidates.clear();
        addCandidate(30, "m3", 7, true);
        assertThat(plan().step()).isInstanceOf(Plan.Remove.class);
    }

    @Test
    void nonServingMemberIsNotPromotedAndAddsNoFailureTolerance() {
        for (var notServing : List.of(
                member(3, false, report().setStarting(true), 0),
                member(3, false, report().setStalled(true), 0),
                new ObservedMember(voter(3).member(), report().build(), -1, true, false))) {
            members.set(2, notServing);
            assertThat(observation().failureTolerance()).isZero();
        }
        members.set(2, member(3, true, report().setStarting(true), 0));
        assertThat(plan().step()).isNull();
    }

    @Test
    void candidateIsNotAddedUntilItsPeerUrlResponds() {
        candidates.add(new Candidate(40, "m4", List.of(url(4)), false, true));

        assertThat(plan().step()).isNull();
        assertThat(plan().waitReasons()).singleElement().asString().contains("to respond at that peer URL");
    }

    @Test
    void noStepIsPlannedWithoutQuorum() {
        members.set(1, unreachableVoter(2));
        members.set(2, unreachableVoter(3));
        addCandidate(30, "m3", 3, true);

        assertThat(plan().step()).isNull();
        assertThat(plan().waitReasons())
                .singleElement()
                .asString()
                .contains("2 (m2) is unreachable", "cluster recover");
    }

    @Test
    void memberIsNotRemovedWhileItsReplacementCannotBeAdded() {
        members.set(2, unreachableVoter(3));
        members.add(member(4, true, report().setAutopilot(false), 0));
        addCandidate(30, "m3", 3, true);

        assertThat(plan().step()).isNull();
        assertThat(plan().waitReasons()).singleElement().asString().contains("cluster leave 4");
    }

    @Test
    void onlyALearnerThatHasCaughtUpIsPromoted() {
        members.add(member(4, true, report(), 5_000));
        assertThat(plan().step()).isNull();

        members.set(3, member(4, true, report(), 10));
        assertThat(plan().step()).isInstanceOf(Plan.Promote.class);
    }

    @Test
    void aVoterIsNotAddedIfTheQuorumWouldDependOnIt() {
        learnerLimit = 0;
        addCandidate(40, "m4", 4, true);
        assertThat(plan().step())
                .isInstanceOfSatisfying(
                        Plan.Add.class,
                        step -> assertThat(step.member().learner()).isFalse());

        members.set(2, unreachableVoter(3));
        assertThat(plan().step()).isNull();
    }

    @Test
    void divergedMembersStopOneAtATime() {
        members.add(member(4, false, report().setDiverged(true), 0));
        members.add(member(5, false, report().setDiverged(true), 0));
        self = 5;
        assertThat(plan().step()).isNull();
        self = 4;
        assertThat(plan().step()).isInstanceOf(Plan.StopForRepair.class);

        members.set(2, unreachableVoter(3));
        assertThat(plan().step()).isNull();
    }

    @Test
    void aMajorityThatDependsOnEtcdReplacesNoDivergedMember() {
        members.set(1, new ObservedMember(voter(2).member(), MemberReport.getDefaultInstance(), 0, false, true));
        members.set(2, member(3, false, report().setDiverged(true), 0));
        self = 3;
        assertThat(plan().step()).isNull();
        assertThat(plan().waitReasons()).singleElement().asString().startsWith("waiting for an operator");

        members.addAll(List.of(voter(4), voter(5)));
        assertThat(plan().step()).isInstanceOf(Plan.StopForRepair.class);
    }

    @Test
    void noSpaceAlarmIsDisarmedWhenAllMembersHaveSpace() {
        alarms.add(NO_SPACE);
        assertThat(plan().step()).isInstanceOf(Plan.Disarm.class);

        for (var withoutSpace : List.of(
                unreachableVoter(3),
                member(3, false, report().setBackendBytes(960), 0),
                member(3, false, report().setOutOfMemory(true), 0))) {
            members.set(2, withoutSpace);
            assertThat(plan().step()).isNull();
        }
    }

    @Test
    void corruptAlarmIsDisarmedOnlyForRemovedMember() {
        alarms.add(NO_SPACE.toBuilder().setAlarm(AlarmType.CORRUPT).build());
        assertThat(plan().step()).isNull();

        alarms.add(alarms.getFirst().toBuilder().setMemberID(9).build());
        assertThat(plan().step())
                .isInstanceOfSatisfying(
                        Plan.Disarm.class, step -> assertThat(step.alarm()).isEqualTo(alarms.getLast()));
    }

    @Test
    void theFirstAutopilotVoterCoordinatesUnderAnEtcdLeader() {
        assertThat(observation().coordinator()).isEqualTo(1);

        members.set(0, member(1, false, report().setAutopilot(false), 0));
        assertThat(observation().coordinator()).isEqualTo(2);
    }
}

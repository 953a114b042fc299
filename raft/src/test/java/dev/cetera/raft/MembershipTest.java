package dev.cetera.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class MembershipTest {
    private static final Membership THREE_VOTERS = new Membership(ConfState.of(List.of(1L, 2L, 3L)));

    private static ConfState confAfter(Membership members, ConfChange.Type type, long id) {
        return members.with(new ConfChange(0, type, id, new byte[0])).conf();
    }

    @Test
    void votersAreSortedByUnsignedId() {
        assertThat(confAfter(new Membership(ConfState.of(List.of(2L, -1L))), ConfChange.Type.ADD_NODE, 7)
                        .voters())
                .containsExactly(2L, 7L, -1L);
    }

    @Test
    void removeNodeRemovesVoterOrLearner() {
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.REMOVE_NODE, 2).voters())
                .containsExactly(1L, 3L);
        var withLearner = new Membership(confAfter(THREE_VOTERS, ConfChange.Type.ADD_LEARNER, 4));
        assertThat(withLearner.conf().learners()).containsExactly(4L);
        assertThat(confAfter(withLearner, ConfChange.Type.REMOVE_NODE, 4)).isEqualTo(THREE_VOTERS.conf());
    }

    @Test
    void learnerCanBePromotedButVoterCannotBeDemoted() {
        var withLearner = new Membership(confAfter(THREE_VOTERS, ConfChange.Type.ADD_LEARNER, 4));
        var promoted = confAfter(withLearner, ConfChange.Type.ADD_NODE, 4);
        assertThat(promoted.voters()).containsExactly(1L, 2L, 3L, 4L);
        assertThat(promoted.learners()).isEmpty();
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.ADD_LEARNER, 3)).isEqualTo(THREE_VOTERS.conf());
    }

    @Test
    void redundantOrInvalidConfChangeIsNoOp() {
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.ADD_NODE, 3)).isEqualTo(THREE_VOTERS.conf());
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.UPDATE_NODE, 3)).isEqualTo(THREE_VOTERS.conf());
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.REMOVE_NODE, 9)).isEqualTo(THREE_VOTERS.conf());
        assertThat(confAfter(THREE_VOTERS, ConfChange.Type.ADD_NODE, 0)).isEqualTo(THREE_VOTERS.conf());
    }

    @Test
    void quorumValueIsZeroWithoutVoters() {
        assertThat(new Membership(ConfState.NONE).quorumValue(id -> 5)).isZero();
    }

    private static ConfState confAfter(Membership members, String changes) {
        return members.with(FakeMember.decodeV2(changes.getBytes(UTF_8))).conf();
    }

    private static ConfState joint(List<Long> voters, List<Long> learners, List<Long> learnersNext, boolean autoLeave) {
        return new ConfState(voters, learners, List.of(1L, 2L, 3L), learnersNext, autoLeave);
    }

    @Test
    void singleConfChangeV2NeedsNoJointConfiguration() {
        assertThat(confAfter(THREE_VOTERS, "+4")).isEqualTo(ConfState.of(List.of(1L, 2L, 3L, 4L)));
        assertThat(confAfter(THREE_VOTERS, "-2")).isEqualTo(ConfState.of(List.of(1L, 3L)));
        assertThat(confAfter(THREE_VOTERS, "?2"))
                .isEqualTo(new ConfState(List.of(1L, 3L), List.of(2L), List.of(), List.of(), false));
    }

    @Test
    void jointConfigurationAutoLeavesUnlessTransitionIsExplicit() {
        assertThat(confAfter(THREE_VOTERS, "+4,-3")).isEqualTo(joint(List.of(1L, 2L, 4L), List.of(), List.of(), true));
        assertThat(confAfter(THREE_VOTERS, "~+4"))
                .isEqualTo(joint(List.of(1L, 2L, 3L, 4L), List.of(), List.of(), true));
        assertThat(confAfter(THREE_VOTERS, "!+4,?5"))
                .isEqualTo(joint(List.of(1L, 2L, 3L, 4L), List.of(5L), List.of(), false));
    }

    @Test
    void aVoterBecomesALearnerWhenTheJointConfigurationIsLeft() {
        var joint = new Membership(confAfter(THREE_VOTERS, "!?3,+4"));
        assertThat(joint.conf()).isEqualTo(joint(List.of(1L, 2L, 4L), List.of(), List.of(3L), false));
        assertThat(joint.isVoter(3)).isTrue();
        assertThat(confAfter(joint, ""))
                .isEqualTo(new ConfState(List.of(1L, 2L, 4L), List.of(3L), List.of(), List.of(), false));
    }

    @Test
    void lastChangeForTheSameMemberWins() {
        assertThat(confAfter(THREE_VOTERS, "!+4,?4"))
                .isEqualTo(joint(List.of(1L, 2L, 3L), List.of(4L), List.of(), false));
        assertThat(confAfter(THREE_VOTERS, "!?3,+3"))
                .isEqualTo(joint(List.of(1L, 2L, 3L), List.of(), List.of(), false));
        assertThat(confAfter(THREE_VOTERS, "!?3,-3")).isEqualTo(joint(List.of(1L, 2L), List.of(), List.of(), false));
    }

    @Test
    void leaveJointIsValidOnlyWhenJointAndIsThenTheOnlyValidChange() {
        var joint = new Membership(confAfter(THREE_VOTERS, "!+4"));
        assertThat(confAfter(joint, "+5")).isEqualTo(joint.conf());
        assertThat(confAfter(joint, ConfChange.Type.ADD_NODE, 5)).isEqualTo(joint.conf());
        assertThat(confAfter(joint, ConfChange.Type.REMOVE_NODE, 1)).isEqualTo(joint.conf());
        assertThat(confAfter(THREE_VOTERS, "")).isEqualTo(THREE_VOTERS.conf());
    }

    @Test
    void changeThatRemovesAllVotersOrHasNodeIdZeroIsNoOp() {
        assertThat(confAfter(THREE_VOTERS, "-1,-2,-3")).isEqualTo(THREE_VOTERS.conf());
        assertThat(THREE_VOTERS.with(ConfChangeV2.NO_OP).conf()).isEqualTo(THREE_VOTERS.conf());
    }
}

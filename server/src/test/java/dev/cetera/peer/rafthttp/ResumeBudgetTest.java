package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ResumeBudgetTest {
    private final ResumeBudget budget = new ResumeBudget(100, 0);

    @Test
    void budgetIsChargedForWaitsButNotAttemptsWithProgress() {
        budget.begin(0, 0);
        budget.interrupted(5000);
        budget.begin(10, 5060);
        budget.interrupted(9000);
        assertThat(budget.isSpent(9039)).isFalse();
        assertThat(budget.isSpent(9040)).isTrue();
    }

    @Test
    void anAttemptWithoutProgressIsCharged() {
        budget.begin(10, 0);
        budget.interrupted(100);
        budget.begin(0, 100);
        budget.interrupted(101);
        assertThat(budget.isSpent(101)).isTrue();
    }
}

package dev.cetera.ctl.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class InterruptibleWaitTest {
    /// A pending interrupt would abort the cleanup that removes a waiter's key from a lock or an election.
    @Test
    void interruptFlagIsClearedAfterAnInterruptedStep() {
        assertThatThrownBy(() -> InterruptibleWait.interruptibly(() -> {
                    Thread.currentThread().interrupt();
                    throw new CommandException(ExitCode.ERROR, "interrupted");
                }))
                .isInstanceOf(CommandException.class);
        assertThat(Thread.interrupted()).isFalse();
    }
}

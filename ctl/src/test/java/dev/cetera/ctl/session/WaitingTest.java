package dev.cetera.ctl.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class WaitingTest {
    /// Or the place in a queue would not be given back.
    @Test
    void whatInterruptsAStepInterruptsNothingAfterIt() {
        assertThatThrownBy(() -> Waiting.interruptibly(() -> {
                    Thread.currentThread().interrupt();
                    throw new Failure(Exit.ERROR, "interrupted");
                }))
                .isInstanceOf(Failure.class);
        assertThat(Thread.interrupted()).isFalse();
    }
}

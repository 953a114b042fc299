package dev.cetera.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SeedsTest {
    private static final String PROPERTY = "test.seed";

    private final @Nullable String original = System.clearProperty(PROPERTY);

    @AfterEach
    void restoreProperty() {
        if (original == null) {
            System.clearProperty(PROPERTY);
        } else {
            System.setProperty(PROPERTY, original);
        }
    }

    @Test
    void everySeedRunsOnceInOrder() {
        var seeds = new ArrayList<Long>();
        Seeds.forEach(4, seeds::add);
        assertThat(seeds).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void theGivenSeedRunsBeforeTheFixedOnes() {
        System.setProperty(PROPERTY, "1234");
        assertThat(Seeds.range(5, 8)).containsExactly(1234, 5, 6, 7);
        assertThat(Seeds.of(1)).containsExactly(1234, 1);
    }

    @Test
    void aFixedSeedThatIsGivenRunsFirstAndOnce() {
        System.setProperty(PROPERTY, "2");
        assertThat(Seeds.range(0, 4)).containsExactly(2, 0, 1, 3);
    }

    @Test
    void aMalformedSeedIsNotIgnored() {
        System.setProperty(PROPERTY, "12x");
        assertThatThrownBy(() -> Seeds.of(1)).isInstanceOf(NumberFormatException.class);
    }

    @Test
    void failureMessageHasReplayOption() {
        assertThatThrownBy(() -> Seeds.forEach(10, seed -> assertThat(seed).isLessThan(7)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("-Dtest.seed=7");
    }

    @Test
    void awaitReturnsWhenConditionHolds() {
        var calls = new AtomicInteger();
        Await.await("three calls", Duration.ofSeconds(10), () -> calls.incrementAndGet() == 3);
        assertThat(calls).hasValue(3);
    }

    @Test
    void awaitTimeoutHasConditionsExceptionAsCause() {
        assertThatThrownBy(() -> Await.await("the sky falls", Duration.ofMillis(20), () -> {
                    throw new IOException("not yet");
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the sky falls: not within PT0.02S")
                .hasRootCauseMessage("not yet");
    }
}

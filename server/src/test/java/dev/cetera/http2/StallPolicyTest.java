package dev.cetera.http2;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StallPolicyTest {
    private static final int NEVER = -1;

    private static int secondsToEnd(StallPolicy policy, boolean isMemoryNeeded, boolean areViewsNeeded) {
        return IntStream.range(0, 1000)
                .filter(s -> policy.mustEnd(SECONDS.toNanos(s), SECONDS.toNanos(60), isMemoryNeeded, areViewsNeeded))
                .findFirst()
                .orElse(NEVER);
    }

    @ParameterizedTest
    @CsvSource({
        "RESPONSE, 10, -1",
        "TRANSFER, 10, 60",
        "BACKUP, 60, 60",
        "BIDIRECTIONAL, -1, -1",
        "BIDIRECTIONAL_TRANSFER, -1, 60"
    })
    void streamEndsOnlyForWhatItHolds(StallPolicy policy, int secondsForMemory, int secondsForViews) {
        assertThat(secondsToEnd(policy, false, false)).isEqualTo(NEVER);
        assertThat(secondsToEnd(policy, true, false)).isEqualTo(secondsForMemory);
        assertThat(secondsToEnd(policy, false, true)).isEqualTo(secondsForViews);
    }
}

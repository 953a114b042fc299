package dev.cetera.logs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WarningLimitTest {
    @Test
    void admitsTheFirstHundredWarningsOfEachSecond() {
        var limit = new WarningLimit(100, 1);

        var admittedMillis = LongStream.range(0, 3_000).filter(millis -> limit.admit(millis * 1_000_000));

        assertThat(admittedMillis).hasSize(300).allMatch(millis -> millis % 1_000 < 100);
    }
}

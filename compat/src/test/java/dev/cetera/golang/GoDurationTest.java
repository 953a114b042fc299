package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class GoDurationTest {
    @ParameterizedTest
    @CsvSource({
        "0,0s",
        "-1500000000,-1.5s",
        "999,999ns",
        "1500,1.5µs",
        "12345,12.345µs",
        "20000000,20ms",
        "250000000,250ms",
        "1010000000,1.01s",
        "1050000000,1.05s",
        "1500000000,1.5s",
        "7000000000,7s",
        "60000000000,1m0s",
        "90000000000,1m30s",
        "90500000000,1m30.5s",
        "3600000000000,1h0m0s",
        "7200000000000,2h0m0s",
        "90061000000000,25h1m1s"
    })
    void formatAndParseRoundTripAsInGo(long nanos, String formatted) {
        assertThat(GoDuration.format(nanos)).isEqualTo(formatted);
        assertThat(GoDuration.parseNanos(formatted)).isEqualTo(nanos);
    }

    @ParameterizedTest
    @CsvSource({
        "500000000,.5s",
        "5000000000,5.s",
        "1,1.9ns",
        "-1000000,-1ms",
        "9223372036854775807,2562047h47m16.854775807s"
    })
    void parsesNonCanonicalForms(long nanos, String text) {
        assertThat(GoDuration.parseNanos(text)).isEqualTo(nanos);
    }

    @ParameterizedTest
    @ValueSource(strings = {"9223372036854775808ns", "2562048h", "2562048.5h", "2562047h48m"})
    void overflowingDurationIsRejected(String text) {
        assertThatThrownBy(() -> GoDuration.parseNanos(text)).hasMessage("time: invalid duration \"" + text + "\"");
    }

    @Test
    void formatMatchesGo() {
        assertThat(GoDuration.format(Duration.ofNanos(2_097_054))).isEqualTo("2.097054ms");
        assertThat(GoDuration.format(Duration.ofMillis(1500))).isEqualTo("1.5s");
        assertThat(GoDuration.format(Duration.ofHours(1))).isEqualTo("1h0m0s");
        assertThat(GoDuration.format(Duration.ZERO)).isEqualTo("0s");
    }

    @Test
    void parseResultsAndErrorsMatchGo() {
        assertThat(GoDuration.parse("1h2m3.5s")).isEqualTo(Duration.ofMillis(3_723_500));
        assertThatThrownBy(() -> GoDuration.parse("x")).hasMessage("time: invalid duration \"x\"");
        assertThatThrownBy(() -> GoDuration.parse("5")).hasMessage("time: missing unit in duration \"5\"");
    }
}

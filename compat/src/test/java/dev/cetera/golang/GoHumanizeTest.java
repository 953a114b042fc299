package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GoHumanizeTest {
    @ParameterizedTest
    @CsvSource({
        "0,0 B",
        "9,9 B",
        "10,10 B",
        "999,999 B",
        "1000,1.0 kB",
        "9015,9.0 kB",
        "765952,766 kB",
        "1500000,1.5 MB"
    })
    void byteSizesAreFormattedAsInEtcd(long bytes, String expected) {
        assertThat(GoHumanize.bytes(bytes)).isEqualTo(expected);
    }

    @Test
    void byteSizesUseDecimalUnits() {
        assertThat(GoHumanize.bytes(5)).isEqualTo("5 B");
        assertThat(GoHumanize.bytes(20480)).isEqualTo("20 kB");
        assertThat(GoHumanize.bytes(2_100_000)).isEqualTo("2.1 MB");
    }
}

package dev.cetera.schema;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordSumsTest {
    private static RecordSums of(long main, long sub, boolean tombstone, int checksum) {
        return RecordSums.EMPTY.plus(main, sub, tombstone, checksum);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 256, Integer.MIN_VALUE, -1})
    void everyFlippedBitChangesTheSums(int checksum) {
        var intact = of(42, 3, false, checksum);
        assertThat(of(42, 3, true, checksum)).isNotEqualTo(intact);
        for (int bit = 0; bit < Long.SIZE; bit++) {
            assertThat(of(42 ^ (1L << bit), 3, false, checksum)).isNotEqualTo(intact);
            assertThat(of(42, 3 ^ (1L << bit), false, checksum)).isNotEqualTo(intact);
        }
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            assertThat(intact.differingRevision(of(42, 3, false, checksum ^ (1 << bit)), 100))
                    .isEqualTo(42);
        }
    }
}

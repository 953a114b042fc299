package dev.cetera.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HashIndexTest {
    private static final int KEYS = 60_000;

    private final Random random = new Random(1);
    private final int[] hashes = random.ints(KEYS).toArray();

    /// The offset of each leaf is the number of its first key.
    private HashIndex filled(int capacity, int keysPerLeaf) {
        var index = new HashIndex(capacity);
        for (int first = 0; first < KEYS; first += keysPerLeaf) {
            for (int element = 0; element < keysPerLeaf; element++) {
                index.add(hashes[first + element], element);
            }
            index.finishLeaf(first);
        }
        return index;
    }

    /// The later cases have more keys, leaves and elements than the table can describe.
    @ParameterizedTest
    @CsvSource({"60000, 100, 59000", "1000, 100, 1000", "60000, 1, 32000", "60000, 1000, 30000"})
    void noKeyIsAbsentAndEveryLocationIsThatOfAKeyWithItsTag(int capacity, int keysPerLeaf, int minExact) {
        var index = filled(capacity, keysPerLeaf);
        int exact = 0;
        for (int key = 0; key < KEYS; key++) {
            int location = index.find(hashes[key]);
            assertThat(location).isNotEqualTo(HashIndex.ABSENT);
            if (location != HashIndex.UNKNOWN) {
                int found = (int) index.leafOffset(location) + HashIndex.element(location);
                assertThat(hashes[found] & 0xfe).isEqualTo(hashes[key] & 0xfe);
                exact += found == key ? 1 : 0;
            }
        }
        assertThat(exact).isGreaterThan(minExact);
    }

    @Test
    void nearlyAllOtherKeysAreAbsent() {
        var index = filled(KEYS, 100);
        assertThat(random.ints(10_000).filter(hash -> index.find(hash) == HashIndex.ABSENT))
                .hasSizeGreaterThan(9_500);
    }
}

package dev.cetera.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SortedKeysTest {
    @Test
    void searchInsertAndSliceAgreeWithSortedList() {
        for (long seed : Seeds.range(0, 2_000)) {
            var random = new Random(seed);
            var prefix = randomBytes(random, random.nextInt(20));
            var reference = new ArrayList<byte[]>();
            var keys = SortedKeys.NONE;
            for (var step = 0; step < 60; step++) {
                // Most keys share a prefix, so that their heads often tie.
                var key = random.nextInt(8) == 0
                        ? randomBytes(random, random.nextInt(24))
                        : withRandomSuffix(prefix, random);
                var index = Collections.binarySearch(reference, key, Arrays::compareUnsigned);
                assertThat(keys.search(key)).as("seed %s", seed).isEqualTo(index);
                if (index < 0) {
                    keys = keys.withKey(~index, key);
                    reference.add(~index, key);
                }
                if (random.nextInt(10) == 0) {
                    var middle = random.nextInt(reference.size() + 1);
                    keys = keys.slice(middle, keys.size());
                    reference.subList(0, middle).clear();
                }
                assertThat(toList(keys)).as("seed %s", seed).isEqualTo(reference);
            }
        }
    }

    private static List<byte[]> toList(SortedKeys keys) {
        var content = new ArrayList<byte[]>();
        for (var i = 0; i < keys.size(); i++) {
            content.add(keys.get(i));
        }
        return content;
    }

    private static byte[] withRandomSuffix(byte[] prefix, Random random) {
        var suffix = randomBytes(random, random.nextInt(11));
        var key = Arrays.copyOf(prefix, prefix.length + suffix.length);
        System.arraycopy(suffix, 0, key, prefix.length, suffix.length);
        return key;
    }

    /// Returns bytes from a small alphabet that includes 0 and 0xff.
    private static byte[] randomBytes(Random random, int length) {
        var bytes = new byte[length];
        for (var i = 0; i < length; i++) {
            bytes[i] = (byte) new int[] {0, 1, 0x7f, 0xff}[random.nextInt(4)];
        }
        return bytes;
    }
}

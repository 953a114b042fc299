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
    void searchesAndChangesAgreeWithAPlainList() {
        for (long seed : Seeds.range(0, 2_000)) {
            var random = new Random(seed);
            var beginning = bytes(random, random.nextInt(20));
            var twin = new ArrayList<byte[]>();
            var keys = SortedKeys.NONE;
            for (var step = 0; step < 60; step++) {
                // Most keys share a prefix, so that their heads often tie.
                var key = random.nextInt(8) == 0 ? bytes(random, random.nextInt(24)) : joined(beginning, random);
                var at = Collections.binarySearch(twin, key, Arrays::compareUnsigned);
                assertThat(keys.search(key)).as("seed %s", seed).isEqualTo(at);
                if (at < 0) {
                    keys = keys.with(~at, key);
                    twin.add(~at, key);
                }
                if (random.nextInt(10) == 0) {
                    var middle = random.nextInt(twin.size() + 1);
                    keys = keys.between(middle, keys.size());
                    twin.subList(0, middle).clear();
                }
                assertThat(content(keys)).as("seed %s", seed).isEqualTo(twin);
            }
        }
    }

    private static List<byte[]> content(SortedKeys keys) {
        var content = new ArrayList<byte[]>();
        for (var i = 0; i < keys.size(); i++) {
            content.add(keys.get(i));
        }
        return content;
    }

    private static byte[] joined(byte[] beginning, Random random) {
        var rest = bytes(random, random.nextInt(11));
        var key = Arrays.copyOf(beginning, beginning.length + rest.length);
        System.arraycopy(rest, 0, key, beginning.length, rest.length);
        return key;
    }

    /// Returns bytes from a small alphabet that includes 0 and 0xff.
    private static byte[] bytes(Random random, int length) {
        var bytes = new byte[length];
        for (var i = 0; i < length; i++) {
            bytes[i] = (byte) new int[] {0, 1, 0x7f, 0xff}[random.nextInt(4)];
        }
        return bytes;
    }
}

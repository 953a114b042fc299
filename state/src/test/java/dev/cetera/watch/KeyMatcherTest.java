package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class KeyMatcherTest {
    private record Item(int number, KeyRange range) {}

    @Test
    void whatMatchesAgreesWithAskingEveryRange() {
        for (long seed : Seeds.range(0, 300)) {
            var random = new Random(seed);
            var matcher = new KeyMatcher<Item>();
            var all = new ArrayList<Item>();
            for (int step = 0; step < 120; step++) {
                if (random.nextInt(3) > 0 || all.isEmpty()) {
                    var item = new Item(step, someRange(random));
                    if (!item.range.isEmpty()) {
                        all.add(item);
                        matcher.add(item.range, item);
                    }
                } else {
                    var item = all.remove(random.nextInt(all.size()));
                    matcher.remove(item.range, item);
                }
                var key = someKey(random);
                var found = new ArrayList<Item>();
                matcher.match(key, found::add);
                var expected =
                        all.stream().filter(item -> item.range.contains(key)).toList();
                assertThat(found).as("seed " + seed).hasSameSizeAs(expected);
                assertThat(new HashSet<>(found)).as("seed " + seed).isEqualTo(new HashSet<>(expected));
                assertThat(matcher.size()).as("seed " + seed).isEqualTo(all.size());
            }
        }
    }

    private static KeyRange someRange(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> KeyRange.of(someKey(random), new byte[0]);
            case 1 -> KeyRange.of(someKey(random), new byte[1]);
            default -> KeyRange.of(someKey(random), someKey(random));
        };
    }

    /// Returns a short key from a small alphabet, so that ranges touch, nest and coincide. Bytes above 127 test the
    /// unsigned order.
    private static byte[] someKey(Random random) {
        var key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(7) * 40 + 1);
        }
        return key;
    }

    /// Inserts the ranges in the order that would degrade a treap whose priorities come from a known seed.
    @Test
    void noOrderOfRangesMakesTheTreeDeep() {
        var random = new SplittableRandom(1);
        var priorities = random.longs(50_000).toArray();
        var sorted = priorities.clone();
        Arrays.sort(sorted);
        var matcher = new KeyMatcher<Integer>();
        for (long priority : priorities) {
            int rank = Arrays.binarySearch(sorted, priority);
            matcher.add(KeyRange.of(number(rank), number(rank + 1)), rank);
        }
        var found = new ArrayList<Integer>();
        matcher.match(number(77), found::add);
        assertThat(found).containsExactly(77);
    }

    private static byte[] number(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}

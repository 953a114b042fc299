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
    void matchAgreesWithLinearScanOfRanges() {
        for (long seed : Seeds.range(0, 300)) {
            var random = new Random(seed);
            var matcher = new KeyMatcher<Item>();
            var items = new ArrayList<Item>();
            for (int step = 0; step < 120; step++) {
                if (random.nextInt(3) > 0 || items.isEmpty()) {
                    var item = new Item(step, randomRange(random));
                    if (!item.range.isEmpty()) {
                        items.add(item);
                        matcher.add(item.range, item);
                    }
                } else {
                    var item = items.remove(random.nextInt(items.size()));
                    matcher.remove(item.range, item);
                }
                var key = randomKey(random);
                var matches = new ArrayList<Item>();
                matcher.match(key, matches::add);
                var expected =
                        items.stream().filter(item -> item.range.contains(key)).toList();
                assertThat(matches).as("seed " + seed).hasSameSizeAs(expected);
                assertThat(new HashSet<>(matches)).as("seed " + seed).isEqualTo(new HashSet<>(expected));
                assertThat(matcher.size()).as("seed " + seed).isEqualTo(items.size());
            }
        }
    }

    private static KeyRange randomRange(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> KeyRange.of(randomKey(random), new byte[0]);
            case 1 -> KeyRange.of(randomKey(random), new byte[1]);
            default -> KeyRange.of(randomKey(random), randomKey(random));
        };
    }

    /// Returns a short key from a small alphabet, so that ranges touch, nest and coincide. Bytes above 127 test the
    /// unsigned order.
    private static byte[] randomKey(Random random) {
        var key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(7) * 40 + 1);
        }
        return key;
    }

    /// Inserts the ranges in the order that would degrade a treap whose priorities come from a known seed.
    @Test
    void adversarialInsertOrderDoesNotDegradeRangeTree() {
        var random = new SplittableRandom(1);
        var priorities = random.longs(50_000).toArray();
        var sorted = priorities.clone();
        Arrays.sort(sorted);
        var matcher = new KeyMatcher<Integer>();
        for (long priority : priorities) {
            int rank = Arrays.binarySearch(sorted, priority);
            matcher.add(KeyRange.of(keyOf(rank), keyOf(rank + 1)), rank);
        }
        var matches = new ArrayList<Integer>();
        matcher.match(keyOf(77), matches::add);
        assertThat(matches).containsExactly(77);
    }

    private static byte[] keyOf(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}

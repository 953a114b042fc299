package dev.cetera.console.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.testkit.Seeds;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeyScopeTest {
    private static final List<Key> KEYS =
            Stream.of("\0", "a", "a\0", "aa", "ab", "b", "ba", "c").map(Key::of).toList();

    @Test
    void clipCoversEachKeyOfTheIntersectionOnce() {
        for (long seed : Seeds.of(1)) {
            var random = new Random(seed);
            for (int round = 0; round < 2000; round++) {
                var ranges = Stream.generate(() -> randomRange(random))
                        .limit(random.nextInt(5))
                        .toList();
                var prefix = KeyRange.prefix(random.nextBoolean() ? Key.EMPTY : randomKey(random));
                var parts = KeyScope.of(ranges).clip(prefix);
                assertThat(parts).isSortedAccordingTo(Comparator.comparing(KeyRange::key));
                for (var key : KEYS) {
                    boolean expected = prefix.contains(key) && ranges.stream().anyMatch(range -> range.contains(key));
                    assertThat(parts)
                            .as("%s in %s", key, ranges)
                            .filteredOn(part -> part.contains(key))
                            .hasSize(expected ? 1 : 0);
                }
            }
        }
    }

    private static KeyRange randomRange(Random random) {
        return switch (random.nextInt(3)) {
            case 0 -> KeyRange.of(randomKey(random));
            case 1 -> KeyRange.prefix(randomKey(random));
            default -> KeyRange.between(randomKey(random), randomKey(random));
        };
    }

    private static Key randomKey(Random random) {
        return KEYS.get(random.nextInt(KEYS.size()));
    }
}

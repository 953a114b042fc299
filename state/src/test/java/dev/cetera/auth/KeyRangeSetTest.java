package dev.cetera.auth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyRangeSetTest {
    private record Range(byte[] key, byte[] end) {
        /// Returns whether this range contains a key.
        boolean contains(byte[] candidate) {
            if (end.length == 0) {
                return Arrays.equals(key, candidate);
            }
            boolean isUnbounded = end.length == 1 && end[0] == 0;
            return key.length > 0
                    && Arrays.compareUnsigned(key, candidate) <= 0
                    && (isUnbounded || Arrays.compareUnsigned(candidate, end) < 0);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(java.nio.charset.StandardCharsets.ISO_8859_1);
    }

    private static KeyRangeSet of(String... pairs) {
        var builder = new KeyRangeSet.Builder();
        for (int i = 0; i < pairs.length; i += 2) {
            builder.add(bytes(pairs[i]), bytes(pairs[i + 1]));
        }
        return builder.build();
    }

    private static boolean covers(KeyRangeSet rangeSet, String key, String end) {
        return rangeSet.covers(bytes(key), bytes(end));
    }

    @Test
    void adjacentRangesAreMerged() {
        var rangeSet = of("a", "c", "c", "e", "g", "");
        assertThat(covers(rangeSet, "a", "e")).isTrue();
        assertThat(covers(rangeSet, "a", "f")).isFalse();
        assertThat(covers(rangeSet, "b", "d")).isTrue();
        assertThat(covers(rangeSet, "g", "")).isTrue();
        assertThat(covers(rangeSet, "g", "h")).isFalse();
        assertThat(covers(rangeSet, "g", "g\0")).isTrue();
    }

    @Test
    void singleKeyGrantDoesNotCoverFollowingKeys() {
        var rangeSet = of("k", "");
        assertThat(covers(rangeSet, "k", "")).isTrue();
        assertThat(covers(rangeSet, "k", "\0")).isFalse();
        assertThat(covers(rangeSet, "k", "l")).isFalse();
    }

    @Test
    void unboundedGrantCoversUnboundedRange() {
        var rangeSet = of("k", "\0");
        assertThat(covers(rangeSet, "k", "\0")).isTrue();
        assertThat(covers(rangeSet, "z", "\0")).isTrue();
        assertThat(covers(rangeSet, "j", "\0")).isFalse();
        assertThat(covers(of("\0", "\0"), "\0", "\0")).isTrue();
    }

    @Test
    void invertedRangeOrEmptyKeyCoversNothing() {
        assertThat(covers(of("b", "a"), "b", "")).isFalse();
        assertThat(covers(of("", "\0"), "a", "")).isFalse();
        assertThat(covers(of("a", "z"), "", "\0")).isFalse();
    }

    @Test
    void invertedRequestCountsAsItsFirstKey() {
        assertThat(covers(of("b", "c"), "b", "a")).isTrue();
        assertThat(covers(of("b", "c"), "c", "a")).isFalse();
    }

    @Test
    void coversAgreesWithPerKeyCheck() {
        for (long seed : Seeds.range(0, 3_000)) {
            var random = new Random(seed);
            var granted = new ArrayList<Range>();
            var builder = new KeyRangeSet.Builder();
            for (int i = random.nextInt(6); i > 0; i--) {
                var range = new Range(key(random), end(random));
                granted.add(range);
                builder.add(range.key(), range.end());
            }
            var rangeSet = builder.build();
            for (int i = 0; i < 20; i++) {
                var requested = new Range(key(random), end(random));
                assertThat(rangeSet.covers(requested.key(), requested.end()))
                        .as(
                                "seed %d: %s of %s",
                                seed,
                                format(requested),
                                granted.stream().map(KeyRangeSetTest::format).toList())
                        .isEqualTo(coversByBruteForce(granted, requested));
            }
        }
    }

    /// Checks each key separately. The candidates are all possible range bounds of this test, and keys between them.
    private static boolean coversByBruteForce(List<Range> granted, Range requested) {
        var keysInRange = new ArrayList<byte[]>();
        for (var key : KEYS) {
            if (requested.contains(key)) {
                keysInRange.add(key);
            }
        }
        if (keysInRange.isEmpty()) {
            keysInRange.add(requested.key());
        }
        return keysInRange.stream().allMatch(key -> granted.stream().anyMatch(range -> range.contains(key)));
    }

    private static final List<String> LETTERS = List.of("a", "b", "c", "d");
    private static final List<byte[]> KEYS = keys();

    private static List<byte[]> keys() {
        var keys = new ArrayList<byte[]>();
        for (var firstLetter : LETTERS) {
            keys.add(bytes(firstLetter));
            for (var secondLetter : LETTERS) {
                keys.add(bytes(firstLetter + secondLetter));
                keys.add(bytes(firstLetter + secondLetter + "\0"));
                keys.add(bytes(firstLetter + secondLetter + "\u00ff"));
            }
            keys.add(bytes(firstLetter + "\0"));
            keys.add(bytes(firstLetter + "\u00ff"));
        }
        return keys;
    }

    private static byte[] key(Random random) {
        var firstLetter = LETTERS.get(random.nextInt(LETTERS.size()));
        return bytes(random.nextBoolean() ? firstLetter : firstLetter + LETTERS.get(random.nextInt(LETTERS.size())));
    }

    private static byte[] end(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> bytes("");
            case 1 -> bytes("\0");
            default -> key(random);
        };
    }

    private static String format(Range range) {
        return Arrays.toString(range.key()) + ".." + Arrays.toString(range.end());
    }
}

package dev.cetera.lab.differential;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;

/// Generates random field values, including extreme ones, from small sets so that requests collide. Not thread-safe.
final class Values {
    static final ByteString ZERO_BYTE = bytes("\0");

    private static final List<String> KEYS = List.of("/app/1", "/app/2", "/app/3", "/data/1", "/data/9", "/z", "a");
    private static final List<String> ODD_KEYS = List.of("", "\0", "\377", "\377\377", "/app/", "/app0", "/app/1\0");
    private static final List<String> PREFIXES = List.of("/app/", "/data/", "/");
    private static final List<Long> EXTREMES =
            List.of(-1L, -2L, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 31, 1L << 32);

    record Range(ByteString key, ByteString end) {}

    private final Random random;

    /// An estimate of the store's revision.
    private int revision = 1;

    Values(Random random) {
        this.random = random;
    }

    /// Encodes each character as one byte.
    static ByteString bytes(String text) {
        return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
    }

    static Range prefix(String prefix) {
        int last = prefix.length() - 1;
        return new Range(bytes(prefix), bytes(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1)));
    }

    boolean percentChance(int chance) {
        return random.nextInt(100) < chance;
    }

    int nextInt(int bound) {
        return random.nextInt(bound);
    }

    /// Returns a number from `min` to `max`, inclusive.
    int between(int min, int max) {
        return min + random.nextInt(max - min + 1);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    ByteString key() {
        return bytes(oneOf(percentChance(8) ? ODD_KEYS : KEYS));
    }

    /// Returns a single key, a prefix, an open range, or two keys in any order, which may form an empty or inverted
    /// range.
    Range range() {
        return switch (nextInt(10)) {
            case 0, 1, 2, 3 -> new Range(key(), ByteString.EMPTY);
            case 4, 5 -> prefix(oneOf(PREFIXES));
            case 6 -> new Range(percentChance(50) ? ZERO_BYTE : key(), ZERO_BYTE);
            default -> new Range(key(), key());
        };
    }

    ByteString value() {
        return bytes(oneOf(List.of("", "1", "2", "10", "x", "\0", "\377")));
    }

    long extreme() {
        return oneOf(EXTREMES);
    }

    long smallNumber() {
        return percentChance(12) ? extreme() : nextInt(4);
    }

    /// Records a request that may have increased the revision.
    void countWrite() {
        revision += percentChance(50) ? 1 : 0;
    }

    /// Returns a revision, usually a past one but sometimes a future or invalid one.
    long revision() {
        return percentChance(12) ? extreme() : nextInt(revision + 3);
    }

    long leaseId() {
        return percentChance(8) ? extreme() : between(1, 4);
    }

    /// Returns the number of one of `count` enum constants or, rarely, an out-of-range number.
    int enumNumber(int count) {
        return percentChance(2) ? oneOf(List.of(count, 99, -1)) : nextInt(count);
    }
}

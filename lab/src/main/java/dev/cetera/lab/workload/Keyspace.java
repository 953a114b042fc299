package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// The keys and values of a run. There are few keys, so that clients contend. Values other than the empty one are
/// unique, so that almost every write is identifiable. One key ends, and some values begin, with a byte above 127,
/// which exposes signed byte comparisons. One key is long enough that its length takes more than one byte.
///
/// ```
/// counter/0 counter/1 ...   only incremented
/// key/a key/b key/c ...     everything else
/// ```
final class Keyspace {
    /// The zero byte: unbounded as a range end, and the smallest key as a key.
    static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[] {0});

    private static final ByteString PREFIX = ByteString.copyFromUtf8("key/");
    private static final ByteString PREFIX_END = ByteString.copyFromUtf8("key0");
    private static final ByteString LONG_KEY = PREFIX.concat(ByteString.copyFromUtf8("c".repeat(300)));
    private static final ByteString HIGHEST_KEY = PREFIX.concat(ByteString.copyFrom(new byte[] {(byte) 0xff}));

    /// A key range as encoded in requests. An empty `end` selects only `key`.
    record Range(ByteString key, ByteString end) {
        boolean covers(ByteString other) {
            if (end.isEmpty()) {
                return key.equals(other);
            }
            return compare(key, other) <= 0 && (end.equals(UNBOUNDED) || compare(other, end) < 0);
        }
    }

    private final Profile profile;
    private final Random random;
    private long valueCount;

    Keyspace(Profile profile, Random random) {
        this.profile = profile;
        this.random = random;
    }

    static int compare(ByteString a, ByteString b) {
        return ByteString.unsignedLexicographicalComparator().compare(a, b);
    }

    ByteString key() {
        return key(random.nextInt(profile.keys()));
    }

    static ByteString key(int index) {
        return switch (index) {
            case 2 -> LONG_KEY;
            case 3 -> HIGHEST_KEY;
            default ->
                PREFIX.concat(ByteString.copyFromUtf8(
                        index < 26 ? String.valueOf((char) ('a' + index)) : "z" + (char) ('a' + index % 26) + index));
        };
    }

    ByteString counterKey() {
        return ByteString.copyFromUtf8("counter/" + random.nextInt(profile.counters()));
    }

    /// Returns a random range for writes, which never includes a counter.
    Range writableRange() {
        return switch (random.nextInt(10)) {
            case 0 -> new Range(PREFIX, PREFIX_END);
            case 1 -> new Range(key(), UNBOUNDED);
            case 2, 3 -> between(key(), key());
            default -> new Range(key(), ByteString.EMPTY);
        };
    }

    /// Returns a random range for reads.
    Range randomRange() {
        return switch (random.nextInt(10)) {
            case 0, 1 -> new Range(UNBOUNDED, UNBOUNDED);
            case 2 -> new Range(counterKey(), ByteString.EMPTY);
            case 3 -> new Range(PREFIX, PREFIX_END);
            default -> writableRange();
        };
    }

    /// Returns an empty range, whose end equals its start.
    Range emptyRange() {
        var key = key();
        return new Range(key, key);
    }

    /// Returns the range from the smaller key to the larger, randomly including or excluding the larger.
    private Range between(ByteString a, ByteString b) {
        var first = compare(a, b) < 0 ? a : b;
        var last = compare(a, b) < 0 ? b : a;
        boolean excludesLast = !a.equals(b) && random.nextInt(3) == 0;
        return new Range(first, excludesLast ? last : last.concat(UNBOUNDED));
    }

    /// Returns a unique and usually small value, or occasionally the empty one.
    ByteString value() {
        if (random.nextInt(40) == 0) {
            return ByteString.EMPTY;
        }
        var value = new StringBuilder(valuePrefix(++valueCount));
        int size = random.nextInt(15) == 0 ? random.nextInt(profile.maxValueBytes() + 1) : random.nextInt(24);
        while (value.length() < size) {
            value.append('.');
        }
        return ByteString.copyFromUtf8(value.toString());
    }

    /// Returns the prefix of the value with the given number.
    private static String valuePrefix(long number) {
        return (number % 4 == 0 ? "é" : "v") + number;
    }

    /// Returns a value for a compare, usually the observed one.
    ByteString compareValue(@Nullable ByteString observed) {
        return observed != null && random.nextInt(4) != 0
                ? observed
                : ByteString.copyFromUtf8(valuePrefix(1 + random.nextLong(valueCount + 1)));
    }
}

package dev.cetera.bolt;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/// The reference model of a bolt file: buckets of ordered keys, without pages. Confined to one thread.
final class BoltModel {
    final TreeMap<String, TreeMap<byte[], byte[]>> buckets = new TreeMap<>();

    BoltModel copy() {
        var copy = new BoltModel();
        buckets.forEach((name, keys) -> {
            var keysCopy = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
            keysCopy.putAll(keys);
            copy.buckets.put(name, keysCopy);
        });
        return copy;
    }

    static FreelistForm randomFreelistForm(Random random) {
        return random.nextBoolean() ? FreelistForm.STORED : FreelistForm.NOT_STORED;
    }

    /// Returns options that reach all code paths quickly: small pages and low shrink thresholds.
    static BoltOptions randomOptions(Random random) {
        int pageSize = 1024 << random.nextInt(3);
        var shrinkPolicy = new ShrinkPolicy(
                pageSize * random.nextLong(1, 9),
                random.nextInt(4) / 10.0,
                pageSize * random.nextLong(1, 40),
                pageSize * random.nextLong(1, 200));
        return new BoltOptions(
                pageSize,
                randomFreelistForm(random),
                random.nextInt(4) == 0 ? ShrinkPolicy.NEVER : shrinkPolicy,
                randomPageMapThreshold(random));
    }

    /// A page map from the first commit, from a later one, or never.
    static long randomPageMapThreshold(Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> Long.MAX_VALUE;
            case 1 -> 40 << 10;
            default -> 0;
        };
    }

    static byte[] name(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /// Applies one random change to both the model and the transaction.
    void applyRandomChange(Random random, WriteTx tx) throws IOException {
        var name = "bucket" + random.nextInt(4);
        var writer = tx.createBucket(name(name));
        var keys = buckets.computeIfAbsent(name, _ -> new TreeMap<>(Arrays::compareUnsigned));
        if (random.nextInt(5) == 0) {
            writer.setFillPercent(random.nextDouble());
        }
        switch (random.nextInt(10)) {
            case 0, 1, 2 -> putSequentialKeys(random, writer, keys);
            case 3, 4, 5 -> putRandomKeys(random, writer, keys);
            case 6 -> deleteRange(random, writer, keys, random.nextInt(1, 400));
            case 7 -> deleteRange(random, writer, keys, random.nextInt(1, 10));
            case 8 -> {
                if (random.nextInt(4) == 0) {
                    deleteRange(random, writer, keys, Integer.MAX_VALUE);
                }
            }
            default -> {
                for (var key : keys.keySet().toArray(byte[][]::new)) {
                    if (random.nextInt(3) == 0) {
                        writer.delete(key);
                        keys.remove(key);
                    }
                }
            }
        }
        if (random.nextInt(4) == 0) {
            tx.writeAhead();
        }
    }

    private static void putSequentialKeys(Random random, BucketWriter writer, SortedMap<byte[], byte[]> keys)
            throws IOException {
        long next = keys.isEmpty() || keys.lastKey().length != 9 ? 0 : sequenceOf(keys.lastKey()) + 1;
        int count = random.nextInt(1, 300);
        for (int i = 0; i < count; i++) {
            put(writer, keys, sequentialKey(next + i), randomValue(random));
        }
    }

    /// Keys 'r' and a rising number.
    private static byte[] sequentialKey(long number) {
        var key = new byte[9];
        key[0] = 'r';
        for (int i = 8; i > 0; i--, number >>>= 8) {
            key[i] = (byte) number;
        }
        return key;
    }

    private static long sequenceOf(byte[] key) {
        long number = 0;
        for (int i = 1; i < 9; i++) {
            number = (number << 8) | (key[i] & 0xff);
        }
        return number;
    }

    private static void putRandomKeys(Random random, BucketWriter writer, SortedMap<byte[], byte[]> keys)
            throws IOException {
        int count = random.nextInt(1, 60);
        for (int i = 0; i < count; i++) {
            var key = new byte[random.nextInt(20) == 0 ? random.nextInt(1, 700) : random.nextInt(1, 4)];
            random.nextBytes(key);
            put(writer, keys, key, randomValue(random));
        }
    }

    private static void put(BucketWriter writer, SortedMap<byte[], byte[]> keys, byte[] key, byte[] value)
            throws IOException {
        writer.put(key, value);
        keys.put(key, value);
    }

    private static byte[] randomValue(Random random) {
        int bytes = switch (random.nextInt(40)) {
            case 0 -> random.nextInt(30_000);
            case 1, 2, 3 -> random.nextInt(1500);
            default -> random.nextInt(80);
        };
        var value = new byte[bytes];
        random.nextBytes(value);
        return value;
    }

    private static void deleteRange(Random random, BucketWriter writer, SortedMap<byte[], byte[]> keys, int count)
            throws IOException {
        if (keys.isEmpty()) {
            return;
        }
        var sortedKeys = keys.keySet().toArray(byte[][]::new);
        int from = count == Integer.MAX_VALUE ? 0 : random.nextInt(sortedKeys.length);
        for (int i = from; i < sortedKeys.length && i - from < count; i++) {
            writer.delete(sortedKeys[i]);
            keys.remove(sortedKeys[i]);
        }
        writer.delete(new byte[] {'n', 'o', 'n', 'e'});
        keys.remove(new byte[] {'n', 'o', 'n', 'e'});
    }

    void assertMatches(Tx tx, String description) throws IOException {
        if (matches(tx)) {
            return;
        }
        assertThat(tx.buckets()).as(description).hasSize(buckets.size());
        for (var entry : buckets.entrySet()) {
            var bucket = requireNonNull(tx.bucket(name(entry.getKey())), description);
            var cursor = bucket.cursor();
            for (var pair : entry.getValue().entrySet()) {
                assertThat(cursor.next()).as(description).isTrue();
                assertBytesEqual(cursor.key(), pair.getKey(), description);
                assertBytesEqual(cursor.value(), pair.getValue(), description);
            }
            assertThat(cursor.next()).as(description).isFalse();
        }
    }

    /// Whether the transaction shows exactly this.
    boolean matches(Tx tx) throws IOException {
        if (tx.buckets().size() != buckets.size()) {
            return false;
        }
        for (var entry : buckets.entrySet()) {
            var bucket = tx.bucket(name(entry.getKey()));
            if (bucket == null) {
                return false;
            }
            var cursor = bucket.cursor();
            for (var pair : entry.getValue().entrySet()) {
                if (!cursor.next()
                        || !Arrays.equals(cursor.key(), pair.getKey())
                        || !Arrays.equals(cursor.value(), pair.getValue())) {
                    return false;
                }
            }
            if (cursor.next()) {
                return false;
            }
        }
        return true;
    }

    /// Compares the model with the results of gets, seeks and backward iteration.
    void assertLookupsMatch(Tx tx, Random random, String description) throws IOException {
        for (var entry : buckets.entrySet()) {
            var keys = entry.getValue();
            var bucket = requireNonNull(tx.bucket(name(entry.getKey())), description);
            var cursor = bucket.cursor();
            assertThat(cursor.last()).as(description).isEqualTo(!keys.isEmpty());
            for (var key : keys.descendingKeySet()) {
                assertBytesEqual(cursor.key(), key, description);
                cursor.prev();
            }
            var lookupCursor = bucket.cursor();
            for (int i = 0; i < 20; i++) {
                var key = new byte[random.nextInt(1, 4)];
                random.nextBytes(key);
                if (i % 2 == 0 && keys.ceilingKey(key) != null) {
                    key = requireNonNull(keys.ceilingKey(key));
                }
                assertThat(bucket.get(key)).as(description).isEqualTo(keys.get(key));
                assertThat(lookupCursor.get(key)).as(description).isEqualTo(keys.get(key));
                var ceilingKey = keys.ceilingKey(key);
                var nextKey = ceilingKey == null ? null : keys.higherKey(ceilingKey);
                if (nextKey != null) {
                    assertThat(lookupCursor.get(nextKey)).as(description).isEqualTo(keys.get(nextKey));
                }
                assertThat(cursor.seek(key)).as(description).isEqualTo(ceilingKey != null);
                if (ceilingKey != null) {
                    assertBytesEqual(cursor.key(), ceilingKey, description);
                    var previousKey = keys.lowerKey(ceilingKey);
                    assertThat(cursor.prev()).as(description).isEqualTo(previousKey != null);
                    if (previousKey != null) {
                        assertBytesEqual(cursor.key(), previousKey, description);
                    }
                }
            }
        }
    }

    private static void assertBytesEqual(byte[] actual, byte[] expected, String description) {
        if (!Arrays.equals(actual, expected)) {
            assertThat(actual).as(description).isEqualTo(expected);
        }
    }
}

package dev.cetera.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.index.KeyVersion;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tests the index with keys that are longer than its blocks, which have 512 bytes here.
final class LongKeysTest {
    private static final int[] PADDING_LENGTHS = {0, 1, 126, 127, 128, 400, 1500};
    private static final byte[] VALUE = {1};

    /// Returns one of a few hundred keys, which share prefixes of all lengths around the limits of the index.
    private static String randomKey(Random random) {
        return "p".repeat(PADDING_LENGTHS[random.nextInt(PADDING_LENGTHS.length)])
                + (char) ('n' + random.nextInt(5))
                + "p".repeat(PADDING_LENGTHS[random.nextInt(PADDING_LENGTHS.length)])
                + "az".substring(random.nextInt(3));
    }

    @Test
    void searchesCountsAndScansInBothDirectionsMatchASortedMap() {
        Seeds.forEach(6, seed -> {
            var random = new Random(seed);
            var fixture = new IndexFixture(new FakeDisk(1), 10_000, seed % 2 == 0 ? 0 : 1 << 20);
            var live = new TreeMap<String, Long>();
            var history = new TreeMap<Long, TreeMap<String, Long>>();
            var hotKey = randomKey(random);
            for (int i = 0; i < 400; i++) {
                var key = random.nextInt(4) == 0 ? hotKey : randomKey(random);
                if (random.nextInt(15) == 0) {
                    Operation.run(fixture.store, List.of(new Operation.Delete(bytes(key), bytes(key + "q"))));
                    live.subMap(key, key + "q").clear();
                } else {
                    Operation.run(fixture.store, List.of(new Operation.Put(bytes(key), VALUE, 0)));
                    live.put(key, fixture.store.view().revision());
                }
                history.put(fixture.store.view().revision(), new TreeMap<>(live));
                if (i % 20 == 0) {
                    fixture.commitAndMaintain();
                }
                long revision = random.nextBoolean()
                        ? history.lastKey()
                        : random.nextLong(history.firstKey(), history.lastKey() + 1);
                check(fixture.store.view(), revision, Objects.requireNonNull(history.get(revision)), random);
            }
        });
    }

    private static void check(View view, long revision, SortedMap<String, Long> live, Random random)
            throws IOException {
        var first = randomKey(random);
        var end = random.nextBoolean() ? "z" : Collections.max(List.of(first, randomKey(random)));
        var expected = live.subMap(first, end);

        var version = view.liveAt(bytes(first), revision);
        assertThat(version == null ? null : version.main()).isEqualTo(live.get(first));
        assertThat(view.count(bytes(first), bytes(end), revision))
                .isEqualTo(new RangeSize(
                        expected.size(),
                        expected.keySet().stream().mapToLong(String::length).sum()));

        var ascending = new ArrayList<String>();
        for (var cursor = view.liveKeys(bytes(first), bytes(end), revision); cursor.next(); ) {
            ascending.add(new String(cursor.key(), 1, cursor.keyLength() - 1, UTF_8));
        }
        assertThat(ascending).isEqualTo(List.copyOf(expected.keySet()));

        var descending = new ArrayList<KeyVersion>();
        var cursor = view.index()
                .liveKeysDescending(IndexKeys.of(bytes(first)), IndexKeys.of(bytes(end)), revision, Integer.MAX_VALUE);
        while (cursor.next()) {
            descending.addFirst(cursor.version());
        }
        assertThat(descending.stream().map(KeyVersion::main).toList()).isEqualTo(List.copyOf(expected.values()));
    }

    @Test
    void cursorsAndRunsHoldNoLongKey() throws Exception {
        int length = 50_000;
        var fixture = new IndexFixture();
        for (int i = 0; i < 45; i++) {
            // Groups with a long common prefix and long distinct suffixes need long separators.
            var key = (i / 3) + "p".repeat(length) + (i % 3) + "s".repeat(length);
            Operation.run(fixture.store, List.of(new Operation.Put(bytes(key), VALUE, 0)));
            fixture.commitAndMaintain();
        }
        var view = fixture.store.view();
        var ascending = view.liveKeys(new byte[0], null, view.revision());
        var descending = view.index()
                .liveKeysDescending(
                        IndexKeys.of(new byte[0]), IndexKeys.rangeEnd(null), view.revision(), Integer.MAX_VALUE);
        for (int i = 0; i < 45; i++) {
            assertThat(ascending.next() && descending.next()).isTrue();
            assertThat(ascending.key()).hasSizeGreaterThan(2 * length);
            assertThat(reachableBytes(ascending, descending)).isBetween(1L, length - 1L);
        }
    }

    @Test
    void aLongCommonPrefixIsStoredOncePerBlock() throws IOException {
        int length = 20_000;
        var fixture = new IndexFixture();
        var puts = new ArrayList<Operation>();
        for (int i = 0; i < 60; i++) {
            puts.add(new Operation.Put(bytes("p".repeat(length) + i), VALUE, 0));
        }
        Operation.run(fixture.store, puts);
        long storedBytes = 0;
        for (var file : fixture.commitAndMaintain().indexFiles()) {
            storedBytes += fixture.disk.bytes(file).length;
        }
        assertThat(storedBytes).isBetween((long) length, 15L * length);
    }

    /// Returns the size of the byte arrays that can be reached through objects of the index.
    private static long reachableBytes(Object... roots) throws IllegalAccessException {
        var visited = Collections.newSetFromMap(new IdentityHashMap<>());
        var queue = new ArrayDeque<>(List.of(roots));
        long bytes = 0;
        while (!queue.isEmpty()) {
            var next = queue.remove();
            if (!visited.add(next)) {
                continue;
            }
            switch (next) {
                case byte[] array -> bytes += array.length;
                case Object[] array ->
                    Arrays.stream(array).filter(Objects::nonNull).forEach(queue::add);
                case List<?> list -> queue.addAll(list);
                default -> queue.addAll(indexFields(next));
            }
        }
        return bytes;
    }

    private static List<Object> indexFields(Object object) throws IllegalAccessException {
        var values = new ArrayList<>();
        var indexPackage = KeyVersion.class.getPackageName();
        for (Class<?> type = object.getClass(); type.getPackageName().equals(indexPackage); ) {
            for (var field : type.getDeclaredFields()) {
                field.setAccessible(true);
                if (!Modifier.isStatic(field.getModifiers()) && field.get(object) != null) {
                    values.add(field.get(object));
                }
            }
            type = Objects.requireNonNull(type.getSuperclass());
        }
        return values;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}

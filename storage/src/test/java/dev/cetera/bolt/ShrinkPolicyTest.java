package dev.cetera.bolt;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that a file releases space, a little in each commit, after most of its contents are deleted.
class ShrinkPolicyTest {
    private static final Path FILE = Path.of("/d/db");
    private static final int PAGE_SIZE = 1024;
    private static final byte[] BUCKET = BoltModel.name("key");
    private static final int KEYS = 20_000;

    private static final ShrinkPolicy POLICY = new ShrinkPolicy(64 * PAGE_SIZE, 0.3, 32 * PAGE_SIZE, 256 * PAGE_SIZE);
    private static final BoltOptions OPTIONS =
            BoltOptions.DEFAULTS.withPageSize(PAGE_SIZE).withShrinkPolicy(POLICY);

    private final FakeDisk disk = new FakeDisk(1);

    ShrinkPolicyTest() {
        disk.put(FILE.resolveSibling("other"), new byte[0]);
    }

    private static byte[] key(int i) {
        return ByteBuffer.allocate(4).putInt(i).array();
    }

    private static byte[] value(int i, int bytes) {
        var value = new byte[bytes];
        new Random(i).nextBytes(value);
        return value;
    }

    /// Keys in rising order, of which every `keepOneIn`-th stays.
    private Bolt openFragmented(BoltOptions options, int keys, int keepOneIn, int valueBytes) throws IOException {
        var bolt = Bolt.open(disk, FILE, options.withShrinkPolicy(ShrinkPolicy.NEVER));
        for (int i = 0; i < keys; ) {
            try (var tx = bolt.write()) {
                var bucket = tx.createBucket(BUCKET);
                for (int end = Math.min(keys, i + 1000); i < end; i++) {
                    bucket.put(key(i), value(i, valueBytes));
                }
                tx.commit();
            }
        }
        // From the front, so that what remains is at the end of the file.
        for (int i = 0; i < keys; ) {
            try (var tx = bolt.write()) {
                var bucket = tx.createBucket(BUCKET);
                for (int end = Math.min(keys, i + 1000); i < end; i++) {
                    if (i % keys < keys - keys / keepOneIn) {
                        bucket.delete(key(i));
                    }
                }
                tx.commit();
            }
        }
        bolt.close();
        return Bolt.open(disk, FILE, options);
    }

    private static @Nullable String findProblem(Bolt bolt, int keys, int keepOneIn, int valueBytes) throws IOException {
        try (var tx = bolt.read()) {
            if (!tx.check().isEmpty()) {
                return tx.check().toString();
            }
            var cursor = requireNonNull(tx.bucket(BUCKET)).cursor();
            for (int i = keys - keys / keepOneIn; i < keys; i++) {
                if (!cursor.next()
                        || !Arrays.equals(cursor.key(), key(i))
                        || !Arrays.equals(cursor.value(), value(i, valueBytes))) {
                    return "key " + i;
                }
            }
            return cursor.next() ? "more keys" : null;
        }
    }

    @Test
    void idleFileShrinksToAboutItsSizeInUse() throws IOException {
        for (var form : FreelistForm.values()) {
            try (var bolt = openFragmented(OPTIONS.withFreelist(form), KEYS, 5, 60)) {
                long before = bolt.size();
                int commits = 0;
                for (int round = 0; round < 64; round++) {
                    while (bolt.shrink()) {
                        commits++;
                        assertThat(findProblem(bolt, KEYS, 5, 60)).isNull();
                    }
                }
                assertThat(before).isGreaterThan(4 * bolt.sizeInUse());
                assertThat(bolt.size()).isLessThan(bolt.sizeInUse() * 5 / 4);
                assertThat(disk.size(FILE)).isBetween(bolt.size(), 2 * bolt.size());
                // One page in five has moved, 32 of them at a time.
                assertThat(commits).isLessThan((int) (before / PAGE_SIZE / 5 / 32) + 40);
            }
            disk.delete(FILE);
        }
    }

    @Test
    void truncationContinuesInStepsUntilSizeIsPowerOfTwo() throws IOException {
        var slowPolicy = new ShrinkPolicy(64 * PAGE_SIZE, 0.3, 32 * PAGE_SIZE, 8 * PAGE_SIZE);
        try (var bolt = openFragmented(OPTIONS.withShrinkPolicy(slowPolicy), KEYS, 5, 60)) {
            for (long before = disk.size(FILE); bolt.shrink(); before = disk.size(FILE)) {
                assertThat(before - disk.size(FILE)).isBetween(0L, slowPolicy.truncateStepBytes());
            }
            assertThat(disk.size(FILE)).isEqualTo(2 * Long.highestOneBit(bolt.size()));
        }
    }

    @Test
    void shrinkWritesNothingWithoutFreeSpace() throws IOException {
        try (var bolt = openFragmented(OPTIONS, KEYS, 1, 60)) {
            long operations = disk.operations();
            for (int i = 0; i < 100; i++) {
                assertThat(bolt.shrink()).isFalse();
            }
            assertThat(disk.operations()).isEqualTo(operations);
        }
    }

    @Test
    void overflowPagesAreRelocated() throws IOException {
        try (var bolt = openFragmented(OPTIONS, 400, 4, 5_000)) {
            for (int round = 0; round < 5000; round++) {
                while (bolt.shrink()) {
                    assertThat(findProblem(bolt, 400, 4, 5_000)).isNull();
                }
            }
            assertThat(bolt.size()).isLessThan(bolt.sizeInUse() * 4 / 3);
        }
    }

    @Test
    void openReaderPreventsTruncationOfItsPages() throws IOException {
        try (var bolt = openFragmented(OPTIONS, KEYS, 5, 60)) {
            var reader = bolt.read();
            var firstCopy = new byte[(int) reader.size()];
            reader.readCopy(0, firstCopy, 0, firstCopy.length);
            shrink(bolt);
            assertThat(disk.size(FILE)).isGreaterThanOrEqualTo(reader.size());
            assertThat(reader.check()).isEmpty();
            var secondCopy = new byte[firstCopy.length];
            reader.readCopy(0, secondCopy, 0, secondCopy.length);
            reader.close();
            shrink(bolt);
            assertThat(disk.size(FILE)).isLessThan(firstCopy.length / 3);
            assertThat(bolt.size()).isLessThan(bolt.sizeInUse() * 5 / 4);
        }
    }

    @Test
    void fileGrowsAgainAfterTruncation() throws IOException {
        try (var bolt = openFragmented(OPTIONS, KEYS, 5, 60)) {
            var otherBucket = BoltModel.name("other");
            for (int round = 0; round < 3; round++) {
                shrink(bolt);
                long shrunkSize = disk.size(FILE);
                try (var tx = bolt.write()) {
                    for (int i = 0; i < KEYS; i++) {
                        tx.createBucket(otherBucket).put(key(i), value(i, 100));
                    }
                    tx.commit();
                }
                assertThat(disk.size(FILE)).isGreaterThan(2 * shrunkSize);
                try (var reader = bolt.read()) {
                    try (var tx = bolt.write()) {
                        for (int i = 0; i < KEYS; i++) {
                            tx.createBucket(otherBucket).delete(key(i));
                        }
                        tx.commit();
                    }
                    shrink(bolt);
                    assertThat(reader.check()).isEmpty();
                    assertThat(requireNonNull(reader.bucket(otherBucket)).get(key(KEYS - 1)))
                            .isEqualTo(value(KEYS - 1, 100));
                }
            }
            shrink(bolt);
            assertThat(findProblem(bolt, KEYS, 5, 60)).isNull();
            assertThat(bolt.size()).isLessThan(bolt.sizeInUse() * 5 / 4);
        }
    }

    private static void shrink(Bolt bolt) throws IOException {
        for (int i = 0; i < 500; i++) {
            bolt.shrink();
        }
    }

    /// The older meta page is the fallback if the newest one is corrupt.
    @Test
    void olderMetaPageStaysValidAfterEveryShrinkCommit() throws IOException {
        try (var bolt = openFragmented(OPTIONS, KEYS, 5, 60)) {
            // The older meta page of a newly opened file is unknown.
            bolt.write().commit();
            for (int i = 0; i < 200; i++) {
                if (!bolt.shrink()) {
                    continue;
                }
                long newestTxid;
                try (var tx = bolt.read()) {
                    newestTxid = tx.txid();
                }
                var copy = new FakeDisk(i);
                var bytes = disk.bytes(FILE);
                bytes[(int) (newestTxid % 2 * PAGE_SIZE) + 64] ^= 1;
                copy.put(FILE, bytes);
                try (var reopened = Bolt.open(copy, FILE, OPTIONS)) {
                    assertThat(findProblem(reopened, KEYS, 5, 60))
                            .as("commit " + newestTxid)
                            .isNull();
                }
            }
        }
    }
}

package dev.cetera.bolt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests that corrupt files cause no data loss and no unbounded use of time or memory.
final class CorruptFileTest {
    private static final Path FILE = Path.of("/d/db");
    private static final int PAGE_SIZE = 1024;

    /// Bucket `b` with keys enough for a branch, in a file that lists its free pages.
    private static byte[] validFile() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/d"));
        var options = BoltOptions.DEFAULTS.withPageSize(PAGE_SIZE).withFreelist(FreelistForm.STORED);
        try (var bolt = Bolt.open(disk, FILE, options)) {
            try (var tx = bolt.write()) {
                var bucket = tx.createBucket(new byte[] {'b'});
                for (int i = 0; i < 100; i++) {
                    bucket.put(new byte[] {'k', (byte) i}, new byte[30]);
                }
                tx.commit();
            }
        }
        return disk.bytes(FILE);
    }

    private static ByteBuffer buffer(byte[] file) {
        return ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static int findPageOffset(byte[] file, int flags) {
        for (int offset = 2 * PAGE_SIZE; offset < file.length; offset += PAGE_SIZE) {
            if (buffer(file).getShort(offset + 8) == flags && buffer(file).getShort(offset + 10) > 1) {
                return offset;
            }
        }
        throw new AssertionError("no such page");
    }

    private static Bolt open(byte[] file) throws IOException {
        var disk = new FakeDisk(1);
        disk.put(FILE, file);
        return Bolt.open(disk, FILE, BoltOptions.DEFAULTS);
    }

    private static List<String> findings(byte[] file) throws IOException {
        var disk = new FakeDisk(1);
        disk.put(FILE, file);
        try (var tx = Bolt.view(disk, FILE)) {
            return tx.check();
        }
    }

    @Test
    void openRejectsPageWithMultipleReferences() throws IOException {
        byte[] file = validFile();
        assertThat(findings(file)).isEmpty();
        int branch = findPageOffset(file, Page.BRANCH);
        var bytes = buffer(file);
        bytes.putLong(branch + 40, bytes.getLong(branch + 24));
        assertThatThrownBy(() -> open(file))
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining("multiple references");
    }

    @Test
    void checkReportsChildPageIdOutOfBounds() throws IOException {
        byte[] file = validFile();
        buffer(file).putLong(findPageOffset(file, Page.BRANCH) + 24, Long.MAX_VALUE);
        assertThat(findings(file)).anyMatch(finding -> finding.contains("page 9223372036854775807: out of bounds"));
    }

    @Test
    void checkReportsOverlappingElements() throws IOException {
        byte[] file = validFile();
        int leaf = findPageOffset(file, Page.LEAF);
        var bytes = buffer(file);
        bytes.putInt(leaf + 16 + 16 + 4, bytes.getInt(leaf + 16 + 4) - 16);
        assertThat(findings(file)).anyMatch(finding -> finding.contains("overlaps the previous element"));
    }

    @Test
    void freelistThatListsUsedPageCausesNoDataLoss() throws IOException {
        byte[] file = validFile();
        int freelistOffset = findPageOffset(file, Page.FREELIST);
        int usedPageId = findPageOffset(file, Page.BRANCH) / PAGE_SIZE;
        buffer(file).putLong(freelistOffset + 16, usedPageId);
        assertThat(findings(file)).contains("page " + usedPageId + ": reachable freed");
        try (var bolt = open(file)) {
            for (int round = 0; round < 3; round++) {
                try (var tx = bolt.write()) {
                    tx.createBucket(new byte[] {'c'}).put(new byte[] {1}, new byte[5000]);
                    tx.commit();
                }
            }
            try (var tx = bolt.read()) {
                assertThat(tx.check()).isEmpty();
                var cursor = Objects.requireNonNull(tx.bucket(new byte[] {'b'})).cursor();
                int keys = 0;
                while (cursor.next()) {
                    keys++;
                }
                assertThat(keys).isEqualTo(100);
            }
        }
    }

    @Test
    void rootEntryThatIsNotABucketIsRejected() throws IOException {
        byte[] file = validFile();
        // The one leaf of a single element is the root: its flag says that there is a bucket.
        for (int offset = 2 * PAGE_SIZE; offset < file.length; offset += PAGE_SIZE) {
            if (buffer(file).getShort(offset + 8) == Page.LEAF && buffer(file).getShort(offset + 10) == 1) {
                buffer(file).putInt(offset + 16, 0);
            }
        }
        try (var bolt = open(file);
                var tx = bolt.read()) {
            assertThatThrownBy(() -> tx.bucket(new byte[] {'b'}))
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining("found a value instead of bucket b");
        }
    }

    /// A corrupt first byte puts two bucket names out of order.
    @Test
    void outOfOrderBucketNamesAreRejected() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/d"));
        try (var bolt = Bolt.open(disk, FILE, BoltOptions.DEFAULTS.withPageSize(PAGE_SIZE));
                var tx = bolt.write()) {
            tx.createBucket("auth".getBytes(US_ASCII)).put(new byte[] {1}, new byte[30]);
            tx.createBucket("lease".getBytes(US_ASCII)).put(new byte[] {1}, new byte[30]);
            tx.commit();
        }
        byte[] file = disk.bytes(FILE);
        int nameOffset = new String(file, ISO_8859_1).lastIndexOf("auth");
        file[nameOffset] = 'q';
        try (var bolt = open(file);
                var reader = bolt.read()) {
            assertThatThrownBy(reader::buckets)
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining(FILE.toString())
                    .hasMessageContaining("bucket lease is out of order after bucket quth");
        }
    }

    /// A corrupt branch key directs the lookup of a bucket to the wrong leaf.
    @Test
    void listedBucketThatLookupMissesIsReportedAsCorruption() throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(Path.of("/d"));
        try (var bolt = Bolt.open(disk, FILE, BoltOptions.DEFAULTS.withPageSize(PAGE_SIZE));
                var tx = bolt.write()) {
            for (int i = 0; i < 50; i++) {
                tx.createBucket(("bucket" + (char) ('A' + i)).getBytes(US_ASCII))
                        .put(new byte[] {1}, new byte[30]);
            }
            tx.commit();
        }
        byte[] file = disk.bytes(FILE);
        int branch = findPageOffset(file, Page.BRANCH);
        int secondElement = branch + 16 + 16;
        int secondKey = secondElement + buffer(file).getInt(secondElement);
        byte missedSuffix = file[secondKey + 6];
        file[secondKey + 6]++;
        try (var bolt = open(file);
                var writer = bolt.write()) {
            byte[] name = ("bucket" + (char) missedSuffix).getBytes(US_ASCII);
            assertThat(writer.bucketNames()).contains(name);
            assertThatThrownBy(() -> writer.tree(name))
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining("is listed but cannot be found");
        }
    }
}

package dev.cetera.bolt;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import org.junit.jupiter.api.Test;

/// The page map across several leaves, and when it is damaged or outdated. [BoltModelTest], [BoltCrashTest] and
/// [ShrinkingCrashTest] cover it under random changes and power losses.
class PageMapTest {
    private static final Path FILE = Path.of("/d/db");
    private static final byte[] BUCKET = {'b'};
    private static final int PAGE_SIZE = 1024;
    private static final int PAGES_PER_LEAF = (PAGE_SIZE - Page.HEADER_BYTES) * Byte.SIZE;
    private static final BoltOptions OPTIONS =
            BoltOptions.DEFAULTS.withPageSize(PAGE_SIZE).withPageMapFrom(0);

    /// The number of rows of about one page each that need three leaves.
    private static final int MANY_ROWS = 2 * PAGES_PER_LEAF + 1_000;

    private static byte[] key(int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static FakeDisk diskWith(byte[] file) {
        var disk = new FakeDisk(1);
        disk.put(FILE, file);
        return disk;
    }

    private static void put(Bolt bolt, int from, int to) throws IOException {
        try (var tx = bolt.write()) {
            var bucket = tx.createBucket(BUCKET);
            for (int row = from; row < to; row++) {
                bucket.put(key(row), new byte[PAGE_SIZE - 100]);
            }
            tx.commit();
        }
    }

    private static byte[] file(BoltOptions options, int rows) throws IOException {
        var disk = diskWith(new byte[0]);
        try (var bolt = Bolt.open(disk, FILE, options)) {
            put(bolt, 0, rows);
            put(bolt, 0, 10);
        }
        return disk.bytes(FILE);
    }

    private static Meta meta(byte[] file) {
        var first = ((Meta.Decoded.Valid) Meta.decode(ByteBuffer.wrap(file), 0)).meta();
        var second = ((Meta.Decoded.Valid) Meta.decode(ByteBuffer.wrap(file), PAGE_SIZE)).meta();
        return first.txid() > second.txid() ? first : second;
    }

    private static Pages pages(byte[] file) {
        return new Pages(
                FILE, MemorySegment.ofArray(file), PAGE_SIZE, meta(file).highWater());
    }

    private static PageMap map(byte[] file) {
        return PageMap.read(pages(file), meta(file));
    }

    private static void assertConsistent(Bolt bolt) throws IOException {
        try (var writer = bolt.write();
                var reader = bolt.read()) {
            assertThat(writer.check()).isEmpty();
            assertThat(reader.check()).isEmpty();
        }
    }

    @Test
    void openReadsNoPageOfTheTrees() throws IOException {
        var file = file(OPTIONS, MANY_ROWS);
        var unreachable = ReachablePages.findUnreachable(pages(file), meta(file).root());
        for (int page = (int) Pages.FIRST_DATA_PAGE; page < meta(file).highWater(); page++) {
            if (!unreachable.get(page)) {
                Arrays.fill(file, page * PAGE_SIZE, (page + 1) * PAGE_SIZE, (byte) 0);
            }
        }
        assertThat(meta(file).freelist()).isEqualTo(Meta.NO_FREELIST);
        try (var bolt = Bolt.open(diskWith(file), FILE, OPTIONS)) {
            assertThat(bolt.freelistPageIds())
                    .isEqualTo(unreachable.stream().asLongStream().toArray());
        }
    }

    @Test
    void pageMapIsStoredOnceFileReachesThreshold() throws IOException {
        var options = OPTIONS.withPageMapFrom(100 * PAGE_SIZE);
        assertThat(map(file(options, 50)).exists()).isFalse();
        assertThat(map(file(options, 150)).exists()).isTrue();
    }

    @Test
    void commitRewritesOnlyChangedPageMapLeaves() throws IOException {
        var disk = diskWith(file(OPTIONS, MANY_ROWS));
        var unchangedPages = map(disk.bytes(FILE)).ownPages();
        assertThat(unchangedPages.cardinality())
                .as("three leaves and the directory")
                .isEqualTo(4);
        try (var bolt = Bolt.open(disk, FILE, OPTIONS)) {
            put(bolt, 0, 1);
            assertConsistent(bolt);
        }
        unchangedPages.and(map(disk.bytes(FILE)).ownPages());
        assertThat(unchangedPages.cardinality())
                .as("the leaf for the middle of the file")
                .isEqualTo(1);
    }

    @Test
    void aDirectoryOfSeveralPagesIsReadBack() throws IOException {
        int highWater = 300 * PAGES_PER_LEAF;
        var free = new BitSet();
        free.set((int) Pages.FIRST_DATA_PAGE, 400);
        free.set(highWater - 7);
        var spill = new Spill(new Freelist((BitSet) free.clone()), PAGE_SIZE, highWater);
        var written = PageMap.NONE.layOutNext(spill, new Pages(FILE, MemorySegment.NULL, PAGE_SIZE, highWater));
        var disk = diskWith(new byte[0]);
        try (var file = disk.open(FILE, OpenMode.WRITE)) {
            spill.writeTo(new PageWriter(file));
        }
        var meta = new Meta(PAGE_SIZE, 400, 0, Meta.NO_FREELIST, highWater, 1, Meta.NO_ANNOTATION, written.root());

        var read = PageMap.read(new Pages(FILE, MemorySegment.ofArray(disk.bytes(FILE)), PAGE_SIZE, highWater), meta);

        assertThat(read.ownPages().cardinality()).isEqualTo(303);
        assertThat(read.unreachable(meta)).isEqualTo(free);
    }

    @Test
    void aDamagedMapIsIgnoredAndReplaced() throws IOException {
        var intact = file(OPTIONS, 50);
        var offsets = new BitSet();
        map(intact).ownPages().stream().forEach(page -> offsets.set(page * PAGE_SIZE, page * PAGE_SIZE + 40));
        int metaPage = (int) (meta(intact).txid() % 2) * PAGE_SIZE;
        offsets.set(metaPage + 500, metaPage + Meta.SECTOR_BYTES);
        for (int offset : offsets.stream().toArray()) {
            var file = intact.clone();
            file[offset] ^= 4;
            assertThat(map(file).exists()).as("offset %d", offset).isFalse();
            var disk = diskWith(file);
            try (var bolt = Bolt.open(disk, FILE, OPTIONS)) {
                assertConsistent(bolt);
                put(bolt, 40, 60);
                assertConsistent(bolt);
            }
            assertThat(map(disk.bytes(FILE)).exists()).isTrue();
        }
    }

    @Test
    void pageMapLinkFromAnotherCommitIsIgnored() throws IOException {
        var file = file(OPTIONS, 50);
        int newerMetaOffset = (int) (meta(file).txid() % 2) * PAGE_SIZE;
        System.arraycopy(
                file,
                PAGE_SIZE - newerMetaOffset + Meta.END_OFFSET,
                file,
                newerMetaOffset + Meta.END_OFFSET,
                PAGE_SIZE - Meta.END_OFFSET);
        assertThat(map(file).exists()).isFalse();
    }

    @Test
    void snapshotCopyHasNoPageMap() throws IOException {
        try (var tx = Bolt.view(diskWith(file(OPTIONS, 50)), FILE)) {
            var copy = new byte[(int) tx.size()];
            assertThat(tx.readCopy(0, copy, 0, copy.length)).isEqualTo(copy.length);
            assertThat(ByteBuffer.wrap(copy, Meta.END_OFFSET, PAGE_SIZE - Meta.END_OFFSET))
                    .isEqualTo(ByteBuffer.allocate(PAGE_SIZE - Meta.END_OFFSET));
        }
    }

    @Test
    void aTreeThatRefersToAFreePageFailsTheCheckAndTheCommit() throws IOException {
        var file = file(OPTIONS, 20);
        var root = pages(file).page(meta(file).root()).bucket(0);
        // The first commit wrote the first rows to the first pages after the initial four. The second freed them.
        ByteBuffer.wrap(file)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong((int) root.pageId() * PAGE_SIZE + Page.HEADER_BYTES + 8, 4);
        try (var bolt = Bolt.open(diskWith(file), FILE, OPTIONS)) {
            try (var tx = bolt.read()) {
                assertThat(tx.check()).contains("page 4: reachable freed");
            }
            assertThatThrownBy(() -> put(bolt, 0, 1))
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining("page 4: already freed");
        }
    }

    @Test
    void anUnchangedLeafDoesNotKeepTheFileFromShrinking() throws IOException {
        // The leaf for the first rows is at the end of the file, and nothing in its range changes after this.
        int remaining = PAGES_PER_LEAF + 500;
        var disk = diskWith(new byte[0]);
        var options = OPTIONS.withShrinkPolicy(new ShrinkPolicy(16 * PAGE_SIZE, 0.1, 64 * PAGE_SIZE, 1 << 20));
        try (var bolt = Bolt.open(disk, FILE, options)) {
            put(bolt, 0, 2 * MANY_ROWS);
            long before = bolt.size();
            try (var tx = bolt.write()) {
                var bucket = requireNonNull(tx.bucket(BUCKET));
                for (int row = 2 * remaining; row < 2 * MANY_ROWS; row++) {
                    bucket.delete(key(row));
                }
                tx.commit();
            }
            for (int i = 0; i < 200; i++) {
                var _ = bolt.shrink();
            }
            assertThat(bolt.shrink()).isFalse();
            assertThat(bolt.size()).isLessThan(before * 2 / 3);
            assertConsistent(bolt);
        }
        assertThat(map(disk.bytes(FILE)).exists()).isTrue();
    }
}

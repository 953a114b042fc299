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
    private static final int PAGE = 1024;
    private static final int PAGES_PER_LEAF = (PAGE - Page.HEADER) * Byte.SIZE;
    private static final BoltOptions OPTIONS =
            BoltOptions.DEFAULTS.withPageSize(PAGE).withPageMapFrom(0);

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
                bucket.put(key(row), new byte[PAGE - 100]);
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
        var second = ((Meta.Decoded.Valid) Meta.decode(ByteBuffer.wrap(file), PAGE)).meta();
        return first.txid() > second.txid() ? first : second;
    }

    private static Pages pages(byte[] file) {
        return new Pages(FILE, MemorySegment.ofArray(file), PAGE, meta(file).highWater());
    }

    private static PageMap map(byte[] file) {
        return PageMap.read(pages(file), meta(file));
    }

    private static void assertSound(Bolt bolt) throws IOException {
        try (var writer = bolt.write();
                var reader = bolt.read()) {
            assertThat(writer.check()).isEmpty();
            assertThat(reader.check()).isEmpty();
        }
    }

    @Test
    void openReadsNoPageOfTheTrees() throws IOException {
        var file = file(OPTIONS, MANY_ROWS);
        var unreachable = ReachablePages.free(pages(file), meta(file).root());
        for (int page = (int) Pages.FIRST; page < meta(file).highWater(); page++) {
            if (!unreachable.get(page)) {
                Arrays.fill(file, page * PAGE, (page + 1) * PAGE, (byte) 0);
            }
        }
        assertThat(meta(file).freelist()).isEqualTo(Meta.NO_FREELIST);
        try (var bolt = Bolt.open(diskWith(file), FILE, OPTIONS)) {
            assertThat(bolt.listedPages())
                    .isEqualTo(unreachable.stream().asLongStream().toArray());
        }
    }

    @Test
    void aFileGetsAMapAtTheThreshold() throws IOException {
        var options = OPTIONS.withPageMapFrom(100 * PAGE);
        assertThat(map(file(options, 50)).exists()).isFalse();
        assertThat(map(file(options, 150)).exists()).isTrue();
    }

    @Test
    void aCommitWritesOnlyTheLeavesThatItChanges() throws IOException {
        var disk = diskWith(file(OPTIONS, MANY_ROWS));
        var kept = map(disk.bytes(FILE)).ownPages();
        assertThat(kept.cardinality()).as("three leaves and the directory").isEqualTo(4);
        try (var bolt = Bolt.open(disk, FILE, OPTIONS)) {
            put(bolt, 0, 1);
            assertSound(bolt);
        }
        kept.and(map(disk.bytes(FILE)).ownPages());
        assertThat(kept.cardinality()).as("the leaf for the middle of the file").isEqualTo(1);
    }

    @Test
    void aDirectoryOfSeveralPagesIsReadBack() throws IOException {
        int highWater = 300 * PAGES_PER_LEAF;
        var free = new BitSet();
        free.set((int) Pages.FIRST, 400);
        free.set(highWater - 7);
        var spill = new Spill(new Freelist((BitSet) free.clone()), PAGE, highWater);
        var written = PageMap.NONE.next(spill, new Pages(FILE, MemorySegment.NULL, PAGE, highWater));
        var disk = diskWith(new byte[0]);
        try (var file = disk.open(FILE, OpenMode.WRITE)) {
            spill.writeTo(new PageWriter(file));
        }
        var meta = new Meta(PAGE, 400, 0, Meta.NO_FREELIST, highWater, 1, Meta.NO_ANNOTATION, written.root());

        var read = PageMap.read(new Pages(FILE, MemorySegment.ofArray(disk.bytes(FILE)), PAGE, highWater), meta);

        assertThat(read.ownPages().cardinality()).isEqualTo(303);
        assertThat(read.unreachable(meta)).isEqualTo(free);
    }

    @Test
    void aDamagedMapIsIgnoredAndReplaced() throws IOException {
        var intact = file(OPTIONS, 50);
        var offsets = new BitSet();
        map(intact).ownPages().stream().forEach(page -> offsets.set(page * PAGE, page * PAGE + 40));
        int metaPage = (int) (meta(intact).txid() % 2) * PAGE;
        offsets.set(metaPage + 500, metaPage + Meta.SECTOR_BYTES);
        for (int offset : offsets.stream().toArray()) {
            var file = intact.clone();
            file[offset] ^= 4;
            assertThat(map(file).exists()).as("offset %d", offset).isFalse();
            var disk = diskWith(file);
            try (var bolt = Bolt.open(disk, FILE, OPTIONS)) {
                assertSound(bolt);
                put(bolt, 40, 60);
                assertSound(bolt);
            }
            assertThat(map(disk.bytes(FILE)).exists()).isTrue();
        }
    }

    @Test
    void theLinkOfAnotherCommitIsIgnored() throws IOException {
        var file = file(OPTIONS, 50);
        int newer = (int) (meta(file).txid() % 2) * PAGE;
        System.arraycopy(file, PAGE - newer + Meta.END, file, newer + Meta.END, PAGE - Meta.END);
        assertThat(map(file).exists()).isFalse();
    }

    @Test
    void aCopyHasNoMap() throws IOException {
        try (var tx = Bolt.view(diskWith(file(OPTIONS, 50)), FILE)) {
            var copy = new byte[(int) tx.size()];
            assertThat(tx.readCopy(0, copy, 0, copy.length)).isEqualTo(copy.length);
            assertThat(ByteBuffer.wrap(copy, Meta.END, PAGE - Meta.END))
                    .isEqualTo(ByteBuffer.allocate(PAGE - Meta.END));
        }
    }

    @Test
    void aTreeThatRefersToAFreePageFailsTheCheckAndTheCommit() throws IOException {
        var file = file(OPTIONS, 20);
        var root = pages(file).page(meta(file).root()).bucket(0);
        // The first commit wrote the first rows to the first pages after the initial four. The second freed them.
        ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN).putLong((int) root.number() * PAGE + Page.HEADER + 8, 4);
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
        var options = OPTIONS.withShrinking(new ShrinkPolicy(16 * PAGE, 0.1, 64 * PAGE, 1 << 20));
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
            assertSound(bolt);
        }
        assertThat(map(disk.bytes(FILE)).exists()).isTrue();
    }
}

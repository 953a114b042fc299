package dev.cetera.bolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.bolt.Freelist.PageRange;
import dev.cetera.disk.FakeDisk;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FreelistTest {
    /// The reference model: a page is free when no version has it.
    private static final class FreelistModel {
        final TreeSet<Long> free = new TreeSet<>();

        /// The pages of each version that is not released.
        final TreeMap<Long, List<PageRange>> versions = new TreeMap<>();

        long allocate(int pages) {
            for (long first : free) {
                var range = LongStream.range(first, first + pages).boxed().toList();
                if (free.containsAll(range)) {
                    range.forEach(free::remove);
                    return first;
                }
            }
            return -1;
        }

        void add(PageRange range) {
            for (long page = range.firstPageId(); page < range.firstPageId() + range.pageCount(); page++) {
                free.add(page);
            }
        }
    }

    @Test
    void allocationAndReleaseMatchSetModel() {
        for (long seed : Seeds.range(0, 200)) {
            var random = new Random(seed);
            var model = new FreelistModel();
            var bits = new BitSet();
            for (int i = random.nextInt(100); i > 0; i--) {
                int page = random.nextInt(2, 150);
                bits.set(page);
                model.free.add((long) page);
            }
            compare(random, model, new Freelist(bits), "seed " + seed);
        }
    }

    private static void compare(Random random, FreelistModel model, Freelist freelist, String description) {
        var used = new ArrayList<PageRange>();
        long txid = 1;
        var written = new ArrayList<PageRange>();
        for (int step = 0; step < 200; step++) {
            switch (random.nextInt(4)) {
                case 0, 1 -> {
                    int pages = random.nextInt(3) == 0 ? random.nextInt(1, 9) : 1;
                    long first = freelist.allocate(pages);
                    assertThat(first).as(description).isEqualTo(model.allocate(pages));
                    if (first >= 0) {
                        written.add(new PageRange(first, pages));
                    }
                }
                case 2 -> {
                    if (!written.isEmpty() && random.nextInt(4) == 0) {
                        model.add(written.getLast());
                        freelist.markFree(written.removeLast());
                    }
                    model.versions.put(txid, List.copyOf(used));
                    var freedPages = new PageSet();
                    for (int i = random.nextInt(4); i > 0 && !used.isEmpty(); i--) {
                        freedPages.add(used.remove(random.nextInt(used.size())));
                    }
                    var writtenPages = new PageSet();
                    written.forEach(writtenPages::add);
                    freelist.addPending(txid++, writtenPages, freedPages);
                    used.addAll(written);
                    written.clear();
                }
                default -> {
                    var version = model.versions.ceilingEntry(random.nextLong(txid));
                    if (version != null) {
                        freelist.release(version.getKey());
                        model.versions.remove(version.getKey());
                        var unseen = new ArrayList<>(version.getValue());
                        unseen.removeAll(used);
                        model.versions.values().forEach(unseen::removeAll);
                        unseen.forEach(model::add);
                    }
                }
            }
            assertThat(freelist.freePages()).as(description).isEqualTo(model.free.size());
            assertThat(freelist.freeAndPendingCount())
                    .as(description)
                    .isEqualTo(freelist.freeAndPending(List.of()).cardinality());
        }
    }

    @Test
    void freelistPageOfAnyLengthRoundTrips() throws IOException {
        for (int count : new int[] {0, 1, 510, 511, 0xfffd, 0xfffe, 0xffff, 0x10000, 75715}) {
            var pageIds = new BitSet();
            for (int i = 0; i < count; i++) {
                pageIds.set(3 + i * 2);
            }
            int pageCount = FreelistPage.pagesFor(count, 4096);
            var bytes = ByteBuffer.allocate((2 + pageCount) * 4096).order(ByteOrder.LITTLE_ENDIAN);
            FreelistPage.encode(
                    bytes.slice(2 * 4096, pageCount * 4096).order(ByteOrder.LITTLE_ENDIAN), 2, pageCount, pageIds);
            var pages = new Pages(Path.of("/d/db"), MemorySegment.ofArray(bytes.array()), 4096, 2L + pageCount);
            assertThat(FreelistPage.read(pages, 2))
                    .isEqualTo(pageIds.stream().mapToLong(page -> page).toArray());
        }
        // Like bbolt, count the IDs before the freelist allocates its own 149 pages.
        assertThat(FreelistPage.pagesFor(75715 + 149, 4096)).isEqualTo(149);
    }

    @Test
    void freelistWithOverflowCountSurvivesReopening() throws IOException {
        var disk = new FakeDisk(1);
        disk.put(Path.of("/d/other"), new byte[0]);
        var options = BoltOptions.DEFAULTS.withPageSize(1024).withFreelist(FreelistForm.STORED);
        var file = Path.of("/d/db");
        try (var bolt = Bolt.open(disk, file, options)) {
            for (int round = 0; round < 2; round++) {
                try (var tx = bolt.write()) {
                    var bucket = tx.createBucket(BoltModel.name("key"));
                    for (int i = 0; i < 70; i++) {
                        var key = new byte[] {(byte) i};
                        if (round == 0) {
                            bucket.put(key, new byte[1 << 20]);
                        } else {
                            bucket.delete(key);
                        }
                    }
                    tx.commit();
                }
            }
        }
        try (var bolt = Bolt.open(disk, file, options)) {
            assertThat(bolt.size() - bolt.sizeInUse()).isGreaterThan(0xffff * 1024L);
            for (int i = 0; i < 2; i++) {
                try (var tx = bolt.write()) {
                    assertThat(tx.check()).isEmpty();
                    tx.commit();
                }
            }
            try (var tx = bolt.read()) {
                assertThat(tx.check()).isEmpty();
            }
        }
    }
}

package dev.cetera.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.disk.FakeDisk;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/// A store on a fake disk whose index is written to a file about every 50 changes.
final class IndexFixture {
    static final Path DB = Path.of("/data/db");
    static final Path INDEX = Path.of("/data/index");
    static final RangeQuery ALL = RangeQuery.between(new byte[1], new byte[1]);

    final FakeDisk disk;
    final Backend backend;
    final Store store;
    final List<String> log = new ArrayList<>();

    IndexFixture() throws IOException {
        this(new FakeDisk(1));
    }

    IndexFixture(FakeDisk disk) throws IOException {
        this(disk, 10_000);
    }

    /// @param mergedEntries see [IndexLimits]
    IndexFixture(FakeDisk disk, int mergedEntries) throws IOException {
        this(disk, mergedEntries, 0);
    }

    /// @param cacheBytes see [IndexLimits]; without a cache, no run has a hash index
    IndexFixture(FakeDisk disk, int mergedEntries, long cacheBytes) throws IOException {
        this(disk, StoreLimits.DEFAULTS.withIndex(new IndexLimits(8, 8_000, 512, cacheBytes, mergedEntries, 4)));
    }

    IndexFixture(FakeDisk disk, StoreLimits limits) throws IOException {
        this.disk = disk;
        disk.createDirectories(Path.of("/data"));
        disk.syncDirectory(Path.of("/"));
        backend = Backend.open(disk, DB);
        store = Store.restore(backend, limits, new IndexSettings(INDEX, log::add))
                .store();
    }

    static byte[] key(int number) {
        return "key/%05d".formatted(number).getBytes(UTF_8);
    }

    static byte[] value(int number) {
        return "<value %05d>".formatted(number).getBytes(UTF_8);
    }

    /// Puts the keys in `[first, end)`, one per revision, and commits.
    IndexFixture put(int first, int end) throws IOException {
        for (int i = first; i < end; i++) {
            Operation.run(store, List.of(new Operation.Put(key(i), value(i), 0)));
            if (i % 50 == 0) {
                commitAndMaintain();
            }
        }
        return commitAndMaintain();
    }

    IndexFixture delete(int first, int end) throws IOException {
        Operation.run(store, List.of(new Operation.Delete(key(first), key(end))));
        return commitAndMaintain();
    }

    Compaction compact() throws IOException {
        var compaction =
                ((Outcome.Success<Compaction>) store.compact(store.view().revision())).value();
        commitAndMaintain();
        while (compaction.step()) {
            store.releaseObsolete();
        }
        commitAndMaintain();
        return compaction;
    }

    /// Commits, and finishes all work on the index.
    IndexFixture commitAndMaintain() throws IOException {
        backend.consistentIndex(backend.consistentIndex() + 1);
        backend.commit();
        while (store.maintain()) {
            store.releaseObsolete();
        }
        store.releaseObsolete();
        return this;
    }

    RangeResult range(RangeQuery query) throws IOException {
        return ((Outcome.Success<RangeResult>) store.range(query)).value();
    }

    List<Path> indexFiles() throws IOException {
        return disk.list(INDEX).stream().map(INDEX::resolve).toList();
    }

    /// Flips a bit in every copy of some bytes in the backend file, including those in free pages.
    static void flipBit(FakeDisk disk, byte[] pattern, int offset) throws IOException {
        var file = disk.bytes(DB);
        var positions = IntStream.rangeClosed(0, file.length - pattern.length)
                .filter(position ->
                        Arrays.equals(file, position, position + pattern.length, pattern, 0, pattern.length))
                .toArray();
        if (positions.length == 0) {
            throw new AssertionError("not in the file");
        }
        for (int position : positions) {
            disk.flipBit(DB, position + (long) offset, 0);
        }
    }
}

package dev.cetera.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.IndexLimits;
import dev.cetera.index.load.IndexKeys;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A rebuild gives the index that the applier has built, however often it is interrupted.
class IndexRebuildTest {
    private static final Path DB = Path.of("/data/db");
    private static final Path INDEX = Path.of("/data/index");
    private static final int KEY_COUNT = 300;
    private static final int REVISION_COUNT = 1_200;
    private static final int LEASE_COUNT = 4;

    /// Small enough for about 50 temporary runs, which is above the fan-in of 24.
    private static final IndexLimits SMALL_LIMITS = new IndexLimits(3, 1_000, 256, 0, 10, 4);

    private final List<String> log = new ArrayList<>();
    private final List<Double> progress = new ArrayList<>();
    private final List<String> expected;

    /// Holds a backend that another program has written last.
    private final FakeDisk initialDisk;

    IndexRebuildTest() throws IOException {
        var fixture = new IndexFixture();
        var random = new Random(1);
        for (int i = 0; i < REVISION_COUNT; i++) {
            int first = random.nextInt(KEY_COUNT);
            Operation.run(
                    fixture.store,
                    List.of(
                            random.nextInt(8) == 0
                                    ? new Operation.Delete(key(first), key(first + 1 + random.nextInt(6)))
                                    : new Operation.Put(key(first), key(i), random.nextInt(LEASE_COUNT))));
            if (i % 50 == 0) {
                fixture.commitAndMaintain();
            }
        }
        expected = entries(fixture.commitAndMaintain().store);
        initialDisk = fixture.disk.kill();
        commitAsAnotherProgram(initialDisk);
    }

    /// Some keys are longer than a block.
    private static byte[] key(int number) {
        return ("key/%05d".formatted(number) + "x".repeat(number % 37 == 0 ? 700 : 0)).getBytes(UTF_8);
    }

    private static void commitAsAnotherProgram(FakeDisk disk, byte[]... deletedKeys) throws IOException {
        try (var bolt = Bolt.open(disk, DB, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            for (var key : deletedKeys) {
                tx.createBucket(Bucket.KEY.bytes()).delete(key);
            }
            tx.commit();
        }
    }

    /// Returns the live entries of both key spaces and their number, at many revisions, and each key's lookup.
    private static List<String> entries(Store store) throws IOException {
        var entries = new ArrayList<String>();
        var index = store.index().peek();
        for (long revision = store.view().revision(); revision > 0; revision -= 97) {
            entries.add(revision + " has " + index.count(null, null, revision).keys());
            var cursor = index.liveKeys(new byte[0], new byte[] {-1}, revision);
            while (cursor.next()) {
                entries.add(Arrays.hashCode(cursor.key()) + " " + cursor.version());
            }
            for (int i = 0; i < KEY_COUNT; i++) {
                entries.add(String.valueOf(index.versionAsOf(IndexKeys.of(key(i)), revision)));
            }
        }
        return entries;
    }

    private Store start(FakeDisk disk, int threads, IndexLimits limits) throws IOException {
        var settings = new IndexSettings(INDEX, log::add, threads, progress::add);
        return Store.restore(Backend.open(disk, DB), StoreLimits.DEFAULTS.withIndex(limits), settings)
                .store();
    }

    /// Starts a store on a disk that fails after some operations. If the start needs fewer, checks its index.
    private boolean isInterrupted(FakeDisk disk, int operations, IndexLimits limits) throws IOException {
        disk.failAt(disk.operations() + operations, Fault.CRASH);
        try {
            assertThat(entries(start(disk, 1, limits))).isEqualTo(expected);
            return false;
        } catch (SimulatedCrash _) {
            return true;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void rebuiltIndexEqualsTheAppliedOne(int threads) throws IOException {
        var store = start(initialDisk, threads, SMALL_LIMITS);

        assertThat(entries(store)).isEqualTo(expected);
        assertThat(progress).isSorted().endsWith(1.0).doesNotHaveDuplicates();
        while (store.maintain()) {}
        assertThat(initialDisk.list(INDEX)).singleElement().asString().endsWith(".run");
        log.clear();
        assertThat(entries(start(initialDisk.crash(), 1, SMALL_LIMITS))).isEqualTo(expected);
        assertThat(log).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rebuildFinishesWhenEveryStartIsInterrupted(boolean powerLoss) throws IOException {
        var random = new Random(2);
        var disk = initialDisk;
        int starts = 0;
        // The block size may change between starts.
        while (isInterrupted(disk, 20 + random.nextInt(40), new IndexLimits(3, 1_000, 128 << starts % 3, 0, 10, 4))) {
            disk = powerLoss ? disk.crash() : disk.kill();
            assertThat(++starts).isLessThan(200);
        }
        assertThat(starts).isGreaterThan(10);
        assertThat(log).filteredOn(line -> line.startsWith("resuming")).hasSizeGreaterThan(10);
    }

    @Test
    void finishedRebuildIsKeptUntilItIsCommitted() throws IOException {
        start(initialDisk, 1, SMALL_LIMITS);
        var disk = initialDisk.kill();
        var files = disk.list(INDEX);

        assertThat(entries(start(disk, 1, SMALL_LIMITS))).isEqualTo(expected);
        assertThat(disk.list(INDEX)).isEqualTo(files);
    }

    @Test
    void commitOfAnotherProgramDiscardsTheProgress() throws IOException {
        assertThat(isInterrupted(initialDisk, 200, SMALL_LIMITS)).isTrue();
        var disk = initialDisk.kill();
        commitAsAnotherProgram(disk, Revision.putKey(2, 0));
        log.clear();

        var store = start(disk, 1, SMALL_LIMITS);

        assertThat(log.getFirst()).startsWith("rebuilding");
        assertThat(store.index().peek().count(null, null, 2).keys()).isZero();
        assertThat(disk.list(INDEX)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 600})
    void damagedOrMissingProgressIsDiscarded(int operations) throws IOException {
        assertThat(isInterrupted(initialDisk, operations, SMALL_LIMITS)).isTrue();
        var interrupted = initialDisk.kill();
        var names = interrupted.list(INDEX);
        for (var name :
                List.of(names.getFirst(), names.get(names.size() - 3), names.get(names.size() - 2), "rebuild")) {
            var damaged = interrupted.copy();
            damaged.flipBit(INDEX.resolve(name), damaged.size(INDEX.resolve(name)) / 2, 1);
            assertThat(entries(start(damaged, 1, SMALL_LIMITS))).as(name).isEqualTo(expected);
            var missing = interrupted.copy();
            missing.delete(INDEX.resolve(name));
            assertThat(entries(start(missing, 1, SMALL_LIMITS))).as(name).isEqualTo(expected);
        }
    }

    @Test
    void rebuildThatFillsTheDiskDeletesItsFiles() throws IOException {
        long usedBytes = 0;
        for (var file : initialDisk.files().keySet()) {
            usedBytes += file.startsWith(INDEX) ? 0 : initialDisk.size(file);
        }
        initialDisk.limitCapacity(usedBytes + 40_000);

        assertThatThrownBy(() -> start(initialDisk, 1, SMALL_LIMITS)).isInstanceOf(DiskFullException.class);
        assertThat(initialDisk.list(INDEX)).isEmpty();
    }

    @Test
    void smallStoreIsRebuiltWithoutFiles() throws IOException {
        assertThat(entries(start(initialDisk, 1, IndexLimits.DEFAULTS))).isEqualTo(expected);
        assertThat(initialDisk.list(INDEX)).isEmpty();
    }
}

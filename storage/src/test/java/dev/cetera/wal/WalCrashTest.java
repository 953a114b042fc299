package dev.cetera.wal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.testkit.Seeds;
import dev.cetera.wal.Wal.Metadata;
import dev.cetera.wal.Wal.SnapshotMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Crashes a random workload at every operation. The reference model is the list of all appended records. The replayed
/// WAL must be a prefix of that list that includes all synced records.
class WalCrashTest {
    private static final Path DIR = Path.of("/member/wal");
    private static final Metadata METADATA = new Metadata(7, 9);

    @Test
    void powerLossAtAnyOperationLeavesPrefixWithAllSyncedRecords() throws IOException {
        for (long seed : Seeds.range(0, 60)) {
            crashAtEveryOperation(seed, _ -> {});
        }
    }

    @Test
    void crashTestDetectsOneSkippedFsync() {
        // Each of the first syncs: those of the first segment, of its directories, of appends and of cuts.
        for (int skipped = 1; skipped <= 12; skipped++) {
            int n = skipped;
            assertThatThrownBy(() -> {
                        for (long seed = 0; seed < 40; seed++) {
                            crashAtEveryOperation(seed, disk -> disk.skipSync(n));
                        }
                    })
                    .as("sync %d left out", n)
                    .isInstanceOf(AssertionError.class);
        }
    }

    @FunctionalInterface
    private interface DiskSetup {
        void apply(FakeDisk disk);
    }

    private static void crashAtEveryOperation(long seed, DiskSetup setup) throws IOException {
        for (long operation = 1; ; operation++) {
            var workload = new Workload(seed, operation);
            setup.apply(workload.disk);
            try {
                if (!workload.runUntilCrash(operation)) {
                    return;
                }
                workload.recover();
                // The recovered WAL must accept further work.
                workload.runUntilCrash(workload.disk.operations() + 1 + workload.random.nextInt(60));
                workload.recover();
            } catch (IOException | AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ", operation " + operation, e);
            }
        }
    }

    /// A WAL under a random workload, with its model.
    private static final class Workload {
        private final Random random;
        private FakeDisk disk;
        private final WalOptions options;
        private @Nullable Wal wal;
        private boolean created;

        /// Entries, hard states and marks, in the order they were appended.
        private final List<Record> records = new ArrayList<>();

        /// How many of them must survive.
        private int durableRecords;

        private final TreeMap<Long, Entry> log = new TreeMap<>();
        private HardState state = HardState.NONE;
        private SnapshotMark mark = SnapshotMark.NONE;

        Workload(long seed, long operation) {
            random = new Random(seed);
            disk = new FakeDisk(seed * 1_000_003 + operation);
            disk.put(Path.of("/member/there"), new byte[0]);
            options = new WalOptions(512L << random.nextInt(4));
        }

        /// Runs until the disk crashes at that operation. Returns false if the workload ends first.
        boolean runUntilCrash(long operation) throws IOException {
            disk.failAt(operation, Fault.CRASH);
            try {
                if (!created) {
                    wal = Wal.create(disk, DIR, METADATA, options);
                    created = true;
                }
                for (int step = 0; step < 40; step++) {
                    randomOperation(requireNonNull(wal));
                }
                return disk.operations() >= operation;
            } catch (SimulatedCrash crash) {
                return true;
            }
        }

        private void randomOperation(Wal wal) throws IOException {
            switch (random.nextInt(10)) {
                case 0 -> wal.prepareNextSegment();
                case 1 -> {
                    if (state.commit() > mark.index()) {
                        var next = new SnapshotMark(
                                state.commit(), entryAt(state.commit()).term());
                        records.add(next);
                        wal.saveSnapshot(next);
                        durableRecords = records.size();
                        mark = next;
                    }
                }
                case 2 -> wal.release(mark.index());
                case 3 -> wal.purge(1 + random.nextInt(3));
                case 4 -> {
                    // Only the commit moves: nothing needs to be durable.
                    long last = log.isEmpty() ? 0 : log.lastKey();
                    long commit = Math.min(last, state.commit() + random.nextInt(3));
                    append(wal, new HardState(state.term(), state.vote(), commit), List.of());
                }
                default -> {
                    append(wal, new HardState(nextTerm(), random.nextInt(4), state.commit()), randomBatch());
                    if (random.nextInt(4) > 0) {
                        wal.sync();
                        durableRecords = records.size();
                    }
                }
            }
        }

        private Entry entryAt(long index) {
            return requireNonNull(log.get(index));
        }

        private long nextTerm() {
            return Math.max(1, state.term() + (random.nextInt(5) == 0 ? 1 : 0));
        }

        private List<Entry> randomBatch() {
            long last = log.isEmpty() ? 0 : log.lastKey();
            long first = last + 1;
            if (random.nextInt(6) == 0 && last > state.commit()) {
                first = state.commit() + 1 + random.nextInt((int) (last - state.commit()));
            }
            var batch = new ArrayList<Entry>();
            int count = random.nextInt(5);
            for (int i = 0; i < count; i++) {
                byte[] data = new byte[random.nextInt(random.nextInt(8) == 0 ? 2_000 : 200)];
                random.nextBytes(data);
                batch.add(new Entry(Math.max(1, state.term()), first + i, EntryType.NORMAL, data));
            }
            return batch;
        }

        private void append(Wal wal, HardState next, List<Entry> batch) throws IOException {
            records.addAll(batch);
            for (var entry : batch) {
                log.tailMap(entry.index(), true).clear();
                log.put(entry.index(), entry);
            }
            if (!next.equals(state)) {
                records.add(next);
                state = next;
            }
            wal.append(next, batch);
        }

        /// Recovers from a power loss or a kill, sometimes with another crash during recovery.
        void recover() throws IOException {
            disk = random.nextInt(4) == 0 ? disk.kill() : disk.crash();
            if (random.nextInt(3) == 0) {
                disk.failAt(disk.operations() + 1 + random.nextInt(8), Fault.CRASH);
                try {
                    open();
                } catch (SimulatedCrash crash) {
                    disk = disk.crash();
                    open();
                }
            } else {
                open();
            }
        }

        private void open() throws IOException {
            if (!Wal.exists(disk, DIR)) {
                assertThat(created).as("a log that was there is gone").isFalse();
                return;
            }
            var validSnapshots = Wal.validSnapshots(disk, DIR);
            assertThat(validSnapshots.getLast().index()).isGreaterThanOrEqualTo(mark.index());
            var opened = Wal.open(disk, DIR, validSnapshots.getLast(), (_, _) -> {}, options);
            var replay = opened.replay();
            assertThat(replay.metadata()).isEqualTo(METADATA);
            // Find the shortest matching prefix. Records without an effect may be lost.
            int keptRecords = durableRecords;
            while (keptRecords <= records.size()
                    && !replay.equals(replayModel(keptRecords, validSnapshots.getLast()))) {
                keptRecords++;
            }
            assertThat(keptRecords)
                    .as("of %d records, %d durable, no such beginning was read", records.size(), durableRecords)
                    .isLessThanOrEqualTo(records.size());
            wal = opened.wal();
            created = true;
            truncateModelTo(keptRecords);
        }

        private Wal.Replay replayModel(int count, SnapshotMark start) {
            var entries = new TreeMap<Long, Entry>();
            var last = HardState.NONE;
            for (var record : records.subList(0, count)) {
                if (record instanceof Entry entry && entry.index() > start.index()) {
                    entries.tailMap(entry.index(), true).clear();
                    entries.put(entry.index(), entry);
                } else if (record instanceof HardState hardState) {
                    last = hardState;
                }
            }
            return new Wal.Replay(METADATA, last, List.copyOf(entries.values()));
        }

        private void truncateModelTo(int count) {
            records.subList(count, records.size()).clear();
            durableRecords = count;
            var replay = replayModel(count, SnapshotMark.NONE);
            state = replay.hardState();
            log.clear();
            replay.entries().forEach(entry -> log.put(entry.index(), entry));
            for (var record : records) {
                if (record instanceof SnapshotMark snapshotMark) {
                    mark = snapshotMark;
                }
            }
        }
    }
}

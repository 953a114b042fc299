package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.disk.NoSyncDisk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/// Measures framing, checksumming and writing entries. An operation is one entry. Full segments are purged, so the WAL
/// does not grow.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class WalBench {
    /// The number of entries that accumulate during an fsync under load.
    static final int BATCH = 64;

    /// A put of an 8-byte key and a 256-byte value.
    private static final int ENTRY_BYTES = 300;

    /// The number of entries between two purges.
    private static final long PURGE_INTERVAL_ENTRIES = 1 << 16;

    private NoSyncDisk disk;
    private Wal wal;
    private Wal syncedWal;
    private final byte[] data = new byte[ENTRY_BYTES];
    private long lastIndex;
    private long lastSyncedIndex;

    @Setup
    public void open() throws IOException {
        disk = new NoSyncDisk();
        wal = Wal.create(disk, disk.directory().resolve("wal"), new Wal.Metadata(1, 2));
        syncedWal = Wal.create(Disk.real(), disk.directory().resolve("synced"), new Wal.Metadata(1, 2));
        new Random(1).nextBytes(data);
    }

    @TearDown
    public void close() throws IOException {
        wal.close();
        syncedWal.close();
        disk.close();
    }

    /// Each with a write to the file of its own, as when a single client puts; nothing is synced.
    @Benchmark
    public void append() throws IOException {
        append(wal, lastIndex, 1);
        lastIndex++;
        maybePurge(wal, lastIndex);
    }

    /// One write for the batch; nothing is synced.
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void appendInBatches() throws IOException {
        append(wal, lastIndex, BATCH);
        lastIndex += BATCH;
        maybePurge(wal, lastIndex);
    }

    /// With an fsync, so the result depends on the disk.
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void appendInBatchesAndSync() throws IOException {
        append(syncedWal, lastSyncedIndex, BATCH);
        lastSyncedIndex += BATCH;
        maybePurge(syncedWal, lastSyncedIndex);
    }

    private void append(Wal target, long prevIndex, int count) throws IOException {
        target.append(new HardState(1, 1, prevIndex), entries(prevIndex, count));
        target.sync();
    }

    private List<Entry> entries(long prevIndex, int count) {
        if (count == 1) {
            return List.of(new Entry(1, prevIndex + 1, EntryType.NORMAL, data));
        }
        var entries = new ArrayList<Entry>(count);
        for (int i = 1; i <= count; i++) {
            entries.add(new Entry(1, prevIndex + i, EntryType.NORMAL, data));
        }
        return Collections.unmodifiableList(entries);
    }

    private static void maybePurge(Wal wal, long lastIndex) throws IOException {
        if (lastIndex % PURGE_INTERVAL_ENTRIES == 0) {
            wal.release(lastIndex);
            if (wal.purge(1).size() > 2) {
                throw new IllegalStateException("segments have piled up");
            }
        }
    }
}

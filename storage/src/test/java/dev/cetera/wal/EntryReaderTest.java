package dev.cetera.wal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Fetch;
import dev.cetera.raft.HardState;
import dev.cetera.raft.LogOutline;
import dev.cetera.wal.Wal.SnapshotMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EntryReaderTest {
    private static final Path DIR = Path.of("/member/wal");
    private static final WalOptions SMALL_SEGMENTS = new WalOptions(1024);

    private final FakeDisk disk = new FakeDisk(1);
    private final Random random = new Random(1);

    /// The log as raft has it. The entry at index `i` is at position `i - 1`.
    private final List<Entry> log = new ArrayList<>();

    private Wal wal;

    EntryReaderTest() throws IOException {
        disk.put(DIR.resolveSibling("there"), new byte[0]);
        wal = Wal.create(disk, DIR, new Wal.Metadata(1, 2), SMALL_SEGMENTS);
    }

    /// Writes entries with random data from an index on.
    private void write(long term, int from, int count, long commit) throws IOException {
        log.subList(from - 1, log.size()).clear();
        for (int index = from; index < from + count; index++) {
            var data = new byte[1 + random.nextInt(100)];
            random.nextBytes(data);
            log.add(new Entry(term, index, index % 50 == 0 ? EntryType.CONF_CHANGE : EntryType.NORMAL, data));
            wal.append(new HardState(term, 0, Math.min(index, commit)), List.of(log.getLast()));
            wal.sync();
        }
    }

    /// Writes a log in which many entries were overwritten, some in the same term, as `--force-new-cluster` does.
    private void writeWithOverwrites() throws IOException {
        int commit = 0;
        for (int round = 0; round < 60; round++) {
            int from = commit + 1 + random.nextInt(log.size() - commit + 1);
            commit = from - 1;
            write(1 + round / 2, from, 1 + random.nextInt(25), commit);
        }
        write(40, log.size() + 1, 3, log.size() + 1);
    }

    private Wal.OpenResult reopen(SnapshotMark start, Wal.LoadPolicy loadPolicy) throws IOException {
        wal.close();
        var opened = Wal.open(disk, DIR, start, (_, _) -> {}, SMALL_SEGMENTS, loadPolicy);
        wal = opened.wal();
        return opened;
    }

    private SnapshotMark snapshotAt(int index) throws IOException {
        var mark = new SnapshotMark(index, log.get(index - 1).term());
        wal.saveSnapshot(mark);
        wal.release(index);
        return mark;
    }

    private @Nullable LogOutline restartAndScan(long floor, SnapshotMark start) throws IOException {
        reopen(start, Wal.LoadPolicy.ALL);
        var scan = wal.reader().scan(floor, start);
        while (scan.step()) {
            // one segment each
        }
        return scan.finish();
    }

    private void assertReadable(int first) throws IOException {
        for (int from = first; from <= log.size(); from++) {
            int to = Math.min(log.size(), from + random.nextInt(40));
            assertThat(wal.reader().read(from, to, Long.MAX_VALUE)).isEqualTo(log.subList(from - 1, to));
        }
    }

    @Test
    void overwrittenEntriesAreNeverReturned() throws IOException {
        writeWithOverwrites();
        assertReadable(1);
        reopen(SnapshotMark.NONE, Wal.LoadPolicy.ALL);
        assertReadable(1);
        snapshotAt(log.size() - 5);
        assertReadable(1);
    }

    @Test
    void readRespectsMaxBytesButReturnsAtLeastOneEntry() throws IOException {
        write(1, 1, 40, 40);
        long twentyEntriesBytes = log.subList(0, 20).stream()
                .mapToLong(entry -> entry.data().length + Fetch.ENTRY_OVERHEAD)
                .sum();
        assertThat(wal.reader().read(1, 40, 1)).hasSize(1);
        assertThat(wal.reader().read(1, 40, twentyEntriesBytes - 1)).hasSize(19);
        assertThat(wal.reader().read(1, 40, twentyEntriesBytes)).hasSize(20);
    }

    @Test
    void openingLoadsOnlyTheNewestAndTheUncommittedEntries() throws IOException {
        writeWithOverwrites();
        var opened = reopen(SnapshotMark.NONE, new Wal.LoadPolicy(0, entry -> entry.index() == 7));
        int committed = log.size() - 2;
        assertThat(opened.replay().entries()).isEqualTo(log.subList(committed, log.size()));
        assertThat(opened.selected()).containsExactly(log.get(6));
        assertThat(opened.evicted().lastIndex()).isEqualTo(committed);
        assertThat(opened.evicted().confChanges()).hasSize(committed / 50).isSubsetOf(log);
        for (var entry : log.subList(0, committed)) {
            assertThat(opened.evicted().termAt(entry.index())).isEqualTo(entry.term());
        }
        assertReadable(1);
    }

    @Test
    void aScanFindsTheEntriesBeforeTheStartSnapshot() throws IOException {
        writeWithOverwrites();
        var start = snapshotAt(log.size() - 10);
        var older = requireNonNull(restartAndScan(20, start));
        assertThat(older.base()).isEqualTo(20);
        assertThat(older.lastIndex()).isEqualTo(start.index());
        for (var entry : log.subList(19, (int) start.index())) {
            assertThat(older.termAt(entry.index())).isEqualTo(entry.term());
        }
        assertReadable(21);
    }

    @Test
    void aScanStopsAtAReceivedSnapshot() throws IOException {
        write(1, 1, 60, 10);
        // The leader's log differs from index 11 on.
        wal.resetToSnapshot(new SnapshotMark(40, 2), ConfState.NONE, new HardState(2, 0, 40));
        assertThatThrownBy(() -> wal.reader().read(30, 30, 1)).hasMessageContaining("entry 30 is no longer in");
        write(2, 41, 60, 100);
        assertThat(requireNonNull(restartAndScan(0, snapshotAt(90))).base()).isEqualTo(40);
        assertReadable(41);
    }

    @Test
    void aScanStopsAtASnapshotThatEtcdReceived() throws IOException {
        write(1, 1, 60, 10);
        wal.saveSnapshot(new SnapshotMark(40, 2)); // etcd starts no new segment
        write(2, 41, 60, 100);
        assertThat(requireNonNull(restartAndScan(0, snapshotAt(90))).base()).isEqualTo(40);
    }

    @Test
    void purgedEntriesAreReportedAndTheRestStaysReadable() throws IOException {
        write(1, 1, 200, 200);
        snapshotAt(190);
        var lastPurged = wal.releasedSegments().get(3);
        assertThat(wal.purge(1, lastPurged.sequence())).hasSize(4);
        assertThatThrownBy(() -> wal.reader().read(lastPurged.lastIndex(), 200, 1))
                .isInstanceOf(IOException.class);
        wal.dropPositionsThrough(lastPurged);
        assertReadable((int) lastPurged.lastIndex() + 1);
    }

    @Test
    void aBitFlipIsReportedWithItsFile() throws IOException {
        write(1, 1, 200, 200);
        var secondSegment = DIR.resolve(disk.list(DIR).get(1));
        disk.flipBit(secondSegment, 500, 0);
        assertThatThrownBy(() -> wal.reader().read(1, 200, Long.MAX_VALUE))
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining(secondSegment.toString());
    }
}

package dev.cetera.lab.sim.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class LogViewTest {
    private static final Path DIR = Path.of("/member/wal");

    private final FakeDisk disk = new FakeDisk(1);
    private final List<String> reportedEntries = new ArrayList<>();
    private final LogView view = new LogView(disk, DIR, new LogView.Listener() {
        @Override
        public void onAppended(Entry entry, long previousTerm) {
            reportedEntries.add(entry.index() + "/" + entry.term() + " behind term " + previousTerm);
        }

        @Override
        public void onHardState(HardState previous, HardState current) {}
    });

    private static Entry entry(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, new byte[10]);
    }

    private Wal createWal() throws Exception {
        disk.put(DIR.resolveSibling("there"), new byte[0]);
        return Wal.create(disk, DIR, new Wal.Metadata(1, 2));
    }

    @Test
    void entriesOverwrittenBeforeTheNewestSnapshotAreNotReported() throws Exception {
        try (var wal = createWal()) {
            wal.append(new HardState(4, 0, 1), List.of(entry(4, 1)));
            wal.append(new HardState(5, 0, 1), List.of(entry(5, 2), entry(5, 3), entry(5, 4)));
            wal.append(new HardState(6, 0, 3), List.of(entry(4, 2), entry(6, 3)));
            wal.saveSnapshot(new Wal.SnapshotMark(2, 4));
            wal.append(new HardState(6, 0, 3), List.of(entry(6, 4)));
            wal.sync();
            view.readNewRecords();
            assertThat(reportedEntries).containsExactly("3/6 behind term 4", "4/6 behind term 6");
            wal.append(new HardState(7, 0, 3), List.of(entry(7, 4)));
            wal.sync();
            view.readNewRecords();
        }
        assertThat(reportedEntries).last().isEqualTo("4/7 behind term 6");
    }

    @Test
    void walSegmentsBeforeASnapshotAreCountedUntilPurged() throws Exception {
        disk.put(DIR.resolveSibling("there"), new byte[0]);
        try (var wal = Wal.create(disk, DIR, new Wal.Metadata(1, 2), new WalOptions(100))) {
            view.readNewRecords();
            for (long index = 1; index <= 8; index++) {
                wal.append(new HardState(4, 0, index), List.of(entry(4, index)));
                wal.sync();
            }
            view.readNewRecords();
            assertThat(view.oldSegments()).as("without a snapshot").isZero();
            wal.saveSnapshot(new Wal.SnapshotMark(6, 4));
            view.readNewRecords();
            assertThat(view.oldSegments()).isGreaterThan(1);
            wal.release(6);
            var _ = wal.purge(1);
            assertThat(view.oldSegments()).isEqualTo(1);
        }
    }

    @Test
    void entriesThatConflictWithALaterSnapshotAreDropped() throws Exception {
        try (var wal = createWal()) {
            wal.append(new HardState(4, 0, 1), List.of(entry(4, 1), entry(4, 2), entry(4, 3)));
            wal.saveSnapshot(new Wal.SnapshotMark(2, 5));
            wal.sync();
        }
        view.readNewRecords();
        assertThat(reportedEntries).isEmpty();
        assertThat(view.baseIndex()).isEqualTo(2);
        assertThat(view.lastIndex()).isEqualTo(2);
    }
}

package dev.cetera.node.raft;

import dev.cetera.cluster.MemberId;
import dev.cetera.logs.Log;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.raft.Fetch;
import dev.cetera.wal.EntryReader;
import dev.cetera.wal.HistoryScan;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Reads the entries that raft has evicted, for peers that are behind and for the applier. A read error is reported
/// to the raft loop, which knows whether the entries are still needed.
///
/// Confined to the "wal-read" loop.
public final class WalReader implements Loop.Work<WalReader.Task> {
    public sealed interface Task {
        record Read(Fetch fetch) implements Task {}

        /// Looks for the entries before the snapshot from which the member started.
        record StartScan() implements Task {}

        /// Scans one segment, so that reads wait no longer than that.
        record ContinueScan(HistoryScan scan) implements Task {}
    }

    private static final Log LOG = Log.of("etcdserver");

    /// The pause after which a read for the same member is logged again.
    private static final long LOG_AFTER_NANOS = 30_000_000_000L;

    private final EntryReader reader;
    private final Wal.SnapshotMark start;
    private final long floor;
    private final Consumer<RaftLoop.Input> raft;
    private final Consumer<Task> self;
    private final TimeSource time;

    /// The time of the last read for each member that had one recently.
    private final Map<Long, Long> lastReadNanos = new HashMap<>();

    /// Creates a reader.
    ///
    /// @param start the snapshot from which the member started
    /// @param floor the index up to which entries must not be sent
    /// @param self enqueues a task for this loop
    public WalReader(
            EntryReader reader,
            Wal.SnapshotMark start,
            long floor,
            Consumer<RaftLoop.Input> raft,
            Consumer<Task> self,
            TimeSource time) {
        this.reader = reader;
        this.start = start;
        this.floor = floor;
        this.raft = raft;
        this.self = self;
        this.time = time;
    }

    @Override
    public void on(List<Task> batch) {
        for (var task : batch) {
            switch (task) {
                case Task.Read(var fetch) -> read(fetch);
                case Task.StartScan() -> startScan();
                case Task.ContinueScan(var scan) -> continueScan(scan);
            }
        }
    }

    private void read(Fetch fetch) {
        try {
            raft.accept(new RaftLoop.Input.Fetched(fetch, reader.read(fetch.from(), fetch.to(), fetch.maxBytes())));
            logFirstRead(fetch);
        } catch (IOException failed) {
            raft.accept(new RaftLoop.Input.FetchFailed(fetch, failed));
        }
    }

    private void logFirstRead(Fetch fetch) {
        long now = time.nanos();
        lastReadNanos.values().removeIf(last -> now - last > LOG_AFTER_NANOS);
        if (lastReadNanos.put(fetch.peer(), now) == null) {
            LOG.info(
                    fetch.peer() == Fetch.FOR_APPLY
                            ? "applying entries from the WAL, from index " + fetch.from()
                            : "sending entries from the WAL to member " + MemberId.text(fetch.peer()) + ", from index "
                                    + fetch.from());
        }
    }

    private void startScan() {
        try {
            continueScan(reader.scan(floor, start));
        } catch (IOException failed) {
            logScanFailure(failed);
            raft.accept(new RaftLoop.Input.Scanned(null));
        }
    }

    private void continueScan(HistoryScan scan) {
        try {
            if (!scan.step()) {
                raft.accept(new RaftLoop.Input.Scanned(scan.finish()));
                return;
            }
        } catch (IOException failed) {
            logScanFailure(failed);
        }
        self.accept(new Task.ContinueScan(scan));
    }

    private static void logScanFailure(IOException failed) {
        LOG.warning("failed to read old WAL entries (" + failed.getMessage()
                + "); a member that needs them gets a snapshot");
    }
}

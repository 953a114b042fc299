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
/// A read does not hold up a purge. If its segment is gone, it fails.
///
/// Confined to the "wal-read" loop.
public final class WalReader implements Loop.BatchHandler<WalReader.Task> {
    public sealed interface Task {
        record Read(Fetch fetch) implements Task {}

        /// Looks for the entries before the snapshot from which the member started.
        record StartScan() implements Task {}

        /// Scans one segment, so that reads wait no longer than that.
        record ContinueScan(HistoryScan scan) implements Task {}
    }

    private static final Log LOG = Log.of("etcdserver");

    /// The pause after which a read for the same member is logged again.
    private static final long LOG_INTERVAL_NANOS = 30_000_000_000L;

    private final EntryReader reader;
    private final Wal.SnapshotMark startSnapshot;
    private final long floorIndex;
    private final Consumer<RaftLoop.Input> raft;
    private final Consumer<Task> enqueue;
    private final TimeSource time;

    /// The time of the last read for each member that had one recently.
    private final Map<Long, Long> lastReadNanos = new HashMap<>();

    /// Creates a reader.
    ///
    /// @param startSnapshot the snapshot from which the member started
    /// @param floorIndex the index up to which entries must not be sent
    /// @param enqueue enqueues a task for this loop
    public WalReader(
            EntryReader reader,
            Wal.SnapshotMark startSnapshot,
            long floorIndex,
            Consumer<RaftLoop.Input> raft,
            Consumer<Task> enqueue,
            TimeSource time) {
        this.reader = reader;
        this.startSnapshot = startSnapshot;
        this.floorIndex = floorIndex;
        this.raft = raft;
        this.enqueue = enqueue;
        this.time = time;
    }

    @Override
    public void handle(List<Task> batch) {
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
        } catch (IOException e) {
            raft.accept(new RaftLoop.Input.FetchFailed(fetch, e));
        }
    }

    private void logFirstRead(Fetch fetch) {
        long now = time.nanos();
        lastReadNanos.values().removeIf(lastNanos -> now - lastNanos > LOG_INTERVAL_NANOS);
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
            continueScan(reader.scan(floorIndex, startSnapshot));
        } catch (IOException e) {
            logScanFailure(e);
            raft.accept(new RaftLoop.Input.Scanned(null));
        }
    }

    private void continueScan(HistoryScan scan) {
        try {
            if (!scan.step()) {
                raft.accept(new RaftLoop.Input.Scanned(scan.finish()));
                return;
            }
        } catch (IOException e) {
            logScanFailure(e);
        }
        enqueue.accept(new Task.ContinueScan(scan));
    }

    private static void logScanFailure(IOException e) {
        LOG.warning(
                "failed to read old WAL entries (" + e.getMessage() + "); a member that needs them gets a snapshot");
    }
}

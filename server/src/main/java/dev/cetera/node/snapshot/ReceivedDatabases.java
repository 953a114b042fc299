package dev.cetera.node.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.apply.ReceivedState;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.NodeMetrics;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.snap.IncomingDatabase;
import dev.cetera.snap.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/// Manages database snapshots from other members, from the first byte until they are installed or discarded.
///
/// The file is stored first; then its message goes to raft, which accepts or ignores it. Several messages may share one
/// file, if two leaders sent the same index or one leader sent it twice. A file is therefore deleted only when all its
/// messages are resolved and none awaits installation.
///
/// Guarded by its own lock, which is held while files are renamed or deleted, and never by the "raft" or "apply" loop.
public final class ReceivedDatabases {
    /// The outcome of a snapshot message.
    public enum Disposition {
        /// Raft accepted the snapshot; the file is needed until it is installed.
        TAKEN,
        /// Raft ignored the snapshot.
        IGNORED,
        /// The file has replaced the backend.
        INSTALLED
    }

    /// The maximum number of concurrent downloads. Two can overlap in a leader change, and each may fill the disk.
    static final int MAX_CONCURRENT = 2;

    private static final Log SNAP_LOG = Log.of("snap");

    private static final class Use {
        /// The number of messages that raft has not processed yet.
        int unsettled;
        /// The number of messages that raft accepted and whose snapshot is not yet installed.
        int taken;

        boolean isOver() {
            return unsettled <= 0 && taken <= 0;
        }
    }

    private final Disk disk;
    private final Snapshots snapshots;
    private final Predicate<Message.InstallSnapshot> raft;

    @GuardedBy("this")
    private final Map<Long, Use> uses = new HashMap<>();

    @GuardedBy("this")
    private int arriving;

    private final TimeSource time;
    private final NodeMetrics nodeMetrics;

    /// Creates the manager.
    ///
    /// @param raft passes a message to raft once its database is stored; returns false if raft cannot accept it
    public ReceivedDatabases(
            Disk disk,
            Snapshots snapshots,
            Predicate<Message.InstallSnapshot> raft,
            TimeSource time,
            NodeMetrics nodeMetrics) {
        this.time = time;
        this.nodeMetrics = nodeMetrics;
        this.disk = disk;
        this.snapshots = snapshots;
        this.raft = raft;
    }

    /// Starts receiving a database; see [RaftReceiver#receiveSnapshot].
    public RaftReceiver.SnapshotSink open(Message.InstallSnapshot message) throws IOException {
        begin();
        boolean begun = false;
        try {
            var fileSink = new FileSink(
                    message, snapshots.receive(message.snapshot().meta().index()));
            begun = true;
            return fileSink;
        } finally {
            if (!begun) {
                end();
            }
        }
    }

    private synchronized void begin() throws IOException {
        if (arriving >= MAX_CONCURRENT) {
            throw new IOException("too many database snapshots at once");
        }
        arriving++;
    }

    private synchronized void end() {
        arriving--;
    }

    /// Records a message's outcome and deletes its file, and after an installation all older files, unless another
    /// message needs them. May block on the disk.
    public synchronized void settled(long index, Disposition disposition) {
        var use = uses.computeIfAbsent(index, _ -> new Use());
        switch (disposition) {
            case TAKEN -> {
                use.unsettled--;
                use.taken++;
            }
            case IGNORED -> use.unsettled--;
            case INSTALLED -> releaseAcceptedUpTo(index);
        }
        uses.values().removeIf(Use::isOver);
        delete(other ->
                other == index || (disposition == Disposition.INSTALLED && Long.compareUnsigned(other, index) < 0));
    }

    /// Releases the accepted snapshots up to `index`. Raft may have accepted an older one just before, which is
    /// then never installed.
    @GuardedBy("this")
    private void releaseAcceptedUpTo(long index) {
        uses.forEach((other, use) -> use.taken = Long.compareUnsigned(other, index) <= 0 ? 0 : use.taken);
    }

    /// Deletes the databases older than a snapshot that is now on disk.
    public synchronized void supersede(long index) {
        delete(other -> Long.compareUnsigned(other, index) < 0);
    }

    @GuardedBy("this")
    private void delete(LongPredicate indexes) {
        try {
            snapshots.deleteDatabases(index -> indexes.test(index) && !isUsed(index));
        } catch (IOException failed) {
            // The file only wastes space, and the next start retries the deletion.
            SNAP_LOG.warning("failed to delete a database snapshot (" + failed.getMessage() + ")");
        }
    }

    private synchronized boolean isUsed(long index) {
        return uses.containsKey(index);
    }

    private synchronized void publish(long index, IncomingDatabase file) throws IOException {
        file.publish();
        uses.computeIfAbsent(index, _ -> new Use()).unsettled++;
    }

    private final class FileSink implements RaftReceiver.SnapshotSink {
        private final long startNanos = time.nanos();
        private final Message.InstallSnapshot message;
        private final IncomingDatabase file;
        private boolean open = true;

        FileSink(Message.InstallSnapshot message, IncomingDatabase file) {
            this.message = message;
            this.file = file;
        }

        @Override
        public void write(ByteBuffer piece) throws IOException {
            file.write(piece);
        }

        @Override
        public void finish() throws IOException {
            long index = message.snapshot().meta().index();
            long writtenNanos = time.nanos();
            file.complete(path -> {
                long now = time.nanos();
                nodeMetrics.databaseReceived(now - writtenNanos, now - startNanos);
                ReceivedState.check(disk, path, message.snapshot());
            });
            publish(index, file);
            SNAP_LOG.info("saved database snapshot to disk [total bytes: " + file.bytes() + "]");
            if (!raft.test(message)) {
                settled(index, Disposition.IGNORED);
                throw new IOException("the member is stopping");
            }
        }

        @Override
        public void close() throws IOException {
            if (open) {
                open = false;
                end();
                file.close();
            }
        }
    }
}

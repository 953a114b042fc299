package dev.cetera.node.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.apply.ReceivedState;
import dev.cetera.bolt.ReadTx;
import dev.cetera.disk.Disk;
import dev.cetera.index.IncomingRuns;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.node.spi.CatchUpProgress.Phase;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.snap.IncomingDatabase;
import dev.cetera.snap.IncomingTransfer;
import dev.cetera.snap.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
        ACCEPTED,
        /// Raft ignored the snapshot.
        IGNORED,
        /// The file has replaced the backend.
        INSTALLED
    }

    /// The maximum number of concurrent downloads. Two can overlap in a leader change, and each may fill the disk.
    static final int MAX_CONCURRENT = 2;

    private static final Log SNAP_LOG = Log.of("snap");

    private static final class RefCount {
        /// The number of messages that raft has not processed yet.
        int pendingMessages;
        /// The number of messages that raft accepted and whose snapshot is not yet installed.
        int acceptedMessages;

        boolean isUnreferenced() {
            return pendingMessages <= 0 && acceptedMessages <= 0;
        }
    }

    private record SentIndex(long snapshotIndex, ByteString checkpoint) {}

    private final Disk disk;
    private final Snapshots snapshots;
    private final Predicate<Message.InstallSnapshot> deliverToRaft;

    @GuardedBy("this")
    private final Map<Long, RefCount> refCounts = new HashMap<>();

    @GuardedBy("this")
    private int activeDownloads;

    /// The index files that came with the databases in `refCounts`.
    @GuardedBy("this")
    private final List<SentIndex> sentIndexes = new ArrayList<>();

    @GuardedBy("this")
    private boolean closed;

    private final IncomingRuns runs;
    private final ResumableTransfers resumable;
    private final TimeSource time;
    private final Metrics metrics;
    private final CatchUpProgress progress;

    /// Creates the manager.
    ///
    /// @param deliverToRaft passes a message to raft once its database is stored; returns false if raft cannot
    ///     accept it
    public ReceivedDatabases(
            Disk disk,
            Snapshots snapshots,
            IncomingRuns runs,
            Predicate<Message.InstallSnapshot> deliverToRaft,
            NodeEnvironment environment) {
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.progress = environment.catchUp();
        this.disk = disk;
        this.snapshots = snapshots;
        this.runs = runs;
        this.resumable = new ResumableTransfers(snapshots.partialTransfers(), time);
        this.deliverToRaft = deliverToRaft;
    }

    /// Starts receiving a database; see [RaftReceiver#receiveSnapshot].
    public RaftReceiver.SnapshotSink open(Message.InstallSnapshot message) throws IOException {
        return admit(() -> {
            resumable.deleteIdle(_ -> true);
            return new FileSink(message, snapshots.receive(indexOf(message)));
        });
    }

    /// Returns the number of leading bytes of a resumable transfer that are stored.
    public long offset(TransferManifest manifest) throws IOException {
        return resumable.offset(manifest);
    }

    /// Starts or continues receiving a database with its index; see [RaftReceiver#resumeSnapshot].
    public RaftReceiver.SnapshotSink resume(Message.InstallSnapshot message, TransferManifest manifest, long offset)
            throws IOException {
        if (manifest.index() != indexOf(message)) {
            throw new IOException("the transfer is of another snapshot than the message");
        }
        return admit(() -> new PartsSink(message, manifest, resumable.open(manifest, offset)));
    }

    private static long indexOf(Message.InstallSnapshot message) {
        return message.snapshot().meta().index();
    }

    @FunctionalInterface
    private interface FileOperation<T extends @Nullable Object> {
        T run() throws IOException;
    }

    private Sink admit(FileOperation<Sink> openSink) throws IOException {
        beginDownload();
        Sink sink = null;
        try {
            sink = openSink.run();
            return sink;
        } finally {
            if (sink == null) {
                endDownload();
            }
        }
    }

    private synchronized void beginDownload() throws IOException {
        if (activeDownloads >= MAX_CONCURRENT) {
            throw new IOException("too many database snapshots at once");
        }
        activeDownloads++;
    }

    private synchronized void endDownload() {
        if (--activeDownloads == 0) {
            progress.end(Phase.TRANSFER);
            progress.end(Phase.VERIFICATION);
        }
    }

    /// Records a message's outcome and deletes its file, and after an installation all older files, unless another
    /// message needs them. May block on the disk.
    public synchronized void recordDisposition(long index, Disposition disposition) {
        var refCount = refCounts.computeIfAbsent(index, _ -> new RefCount());
        switch (disposition) {
            case ACCEPTED -> {
                refCount.pendingMessages--;
                refCount.acceptedMessages++;
            }
            case IGNORED -> refCount.pendingMessages--;
            case INSTALLED -> releaseAcceptedUpTo(index);
        }
        refCounts.values().removeIf(RefCount::isUnreferenced);
        delete(otherIndex -> otherIndex == index
                || (disposition == Disposition.INSTALLED && Long.compareUnsigned(otherIndex, index) < 0));
    }

    /// Releases the accepted snapshots up to `index`. Raft may have accepted an older one just before, which is
    /// then never installed.
    @GuardedBy("this")
    private void releaseAcceptedUpTo(long index) {
        refCounts.forEach((otherIndex, refCount) -> refCount.acceptedMessages =
                Long.compareUnsigned(otherIndex, index) <= 0 ? 0 : refCount.acceptedMessages);
    }

    /// Deletes the databases older than a snapshot that is now on disk.
    public synchronized void deleteOlderThan(long index) {
        delete(otherIndex -> Long.compareUnsigned(otherIndex, index) < 0);
    }

    @GuardedBy("this")
    private void delete(LongPredicate indexFilter) {
        try {
            snapshots.deleteDatabases(index -> indexFilter.test(index) && !isUsed(index));
            discardUnusedIndexes();
        } catch (IOException e) {
            // The file only wastes space, and the next start retries the deletion.
            SNAP_LOG.warning("failed to delete a database snapshot (" + e.getMessage() + ")");
        }
    }

    @GuardedBy("this")
    private void discardUnusedIndexes() throws IOException {
        for (var sentIndex : List.copyOf(sentIndexes)) {
            if (!isUsed(sentIndex.snapshotIndex)) {
                sentIndexes.remove(sentIndex);
                runs.discard(sentIndex.checkpoint);
            }
        }
    }

    private synchronized boolean isUsed(long index) {
        return refCounts.containsKey(index);
    }

    /// Deletes the interrupted transfers that have expired, or that a backend at this index makes useless.
    public void purge(long consistentIndex) throws IOException {
        resumable.purge(consistentIndex);
    }

    /// Rejects the transfers that finish from now on, because another process may own the directory by then.
    public synchronized void close() {
        closed = true;
    }

    /// Gives a database its final name, unless an earlier transfer has.
    ///
    /// @param adoption fills `file` if it is empty, and returns the checkpoint of its index files, or null
    private synchronized void publish(long index, IncomingDatabase file, FileOperation<@Nullable ByteString> adoption)
            throws IOException {
        if (closed) {
            throw new IOException("the member is stopping");
        }
        try {
            var checkpoint = adoption.run();
            if (checkpoint != null) {
                sentIndexes.add(new SentIndex(index, checkpoint));
            }
            if (checkpoint != null && !isUsed(index)) {
                file.publishReplacing(); // a database from before a restart has lost its index files
            } else {
                file.publish();
            }
            refCounts.computeIfAbsent(index, _ -> new RefCount()).pendingMessages++;
        } catch (IOException e) {
            delete(_ -> false);
            throw e;
        }
    }

    /// The steps that both kinds of transfer share.
    private abstract class Sink implements RaftReceiver.SnapshotSink {
        private final long startNanos = time.nanos();
        final Message.InstallSnapshot message;
        private boolean open = true;

        Sink(Message.InstallSnapshot message) {
            this.message = message;
        }

        final void verify(Path path, long writtenNanos) throws IOException {
            long now = time.nanos();
            metrics.disk.receivedSnapshotSync.observeNanos(now - writtenNanos);
            metrics.disk.receivedSnapshotSave.observeNanos(now - startNanos);
            ReceivedState.check(
                    disk, path, message.snapshot(), fraction -> progress.update(Phase.VERIFICATION, fraction));
        }

        final void deliver(long bytes) throws IOException {
            SNAP_LOG.info("saved database snapshot to disk [total bytes: " + bytes + "]");
            if (!deliverToRaft.test(message)) {
                recordDisposition(indexOf(message), Disposition.IGNORED);
                throw new IOException("the member is stopping");
            }
        }

        abstract void closeFiles() throws IOException;

        @Override
        public final void close() throws IOException {
            if (open) {
                open = false;
                endDownload();
                closeFiles();
            }
        }
    }

    /// Receives a database in etcd's protocol.
    private final class FileSink extends Sink {
        private final IncomingDatabase file;

        /// The size in the meta page, or 0 if it is unknown.
        private long size;

        FileSink(Message.InstallSnapshot message, IncomingDatabase file) {
            super(message);
            this.file = file;
        }

        @Override
        public void write(ByteBuffer chunk) throws IOException {
            size = file.bytes() == 0 ? ReadTx.sizeOfCopy(chunk) : size;
            progress.update(Phase.TRANSFER, size <= 0 ? 0 : (double) file.bytes() / size);
            file.write(chunk);
        }

        @Override
        public void finish() throws IOException {
            long writtenNanos = time.nanos();
            file.complete(path -> verify(path, writtenNanos));
            publish(indexOf(message), file, () -> null);
            deliver(file.bytes());
        }

        @Override
        void closeFiles() throws IOException {
            file.close();
        }
    }

    /// Receives the parts of a resumable transfer.
    private final class PartsSink extends Sink {
        private final TransferManifest manifest;
        private final IncomingTransfer parts;

        /// False once an operation has failed or the transfer is finished.
        private boolean canResume = true;

        PartsSink(Message.InstallSnapshot message, TransferManifest manifest, IncomingTransfer parts) {
            super(message);
            this.manifest = manifest;
            this.parts = parts;
        }

        @Override
        public void write(ByteBuffer chunk) throws IOException {
            progress.update(Phase.TRANSFER, (double) parts.bytes() / manifest.totalBytes());
            canResume = false;
            parts.write(chunk);
            canResume = true;
        }

        @Override
        public void finish() throws IOException {
            canResume = false;
            long writtenNanos = time.nanos();
            var paths = parts.complete();
            verify(paths.getFirst(), writtenNanos);
            var database = new IndexedDatabase(disk, runs, paths);
            try (var file = snapshots.receive(indexOf(message))) {
                publish(indexOf(message), file, () -> database.adopt(file));
            }
            deliver(manifest.sizes().getFirst());
        }

        @Override
        void closeFiles() throws IOException {
            try {
                parts.close();
            } finally {
                resumable.release(manifest, canResume || isClosed());
            }
        }
    }

    private synchronized boolean isClosed() {
        return closed;
    }
}

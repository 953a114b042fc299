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

    private record SentIndex(long snapshotIndex, ByteString checkpoint) {}

    private final Disk disk;
    private final Snapshots snapshots;
    private final Predicate<Message.InstallSnapshot> raft;

    @GuardedBy("this")
    private final Map<Long, Use> uses = new HashMap<>();

    @GuardedBy("this")
    private int arriving;

    /// The index files that came with the databases in `uses`.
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
    /// @param raft passes a message to raft once its database is stored; returns false if raft cannot accept it
    public ReceivedDatabases(
            Disk disk,
            Snapshots snapshots,
            IncomingRuns runs,
            Predicate<Message.InstallSnapshot> raft,
            NodeEnvironment environment) {
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.progress = environment.catchUp();
        this.disk = disk;
        this.snapshots = snapshots;
        this.runs = runs;
        this.resumable = new ResumableTransfers(snapshots.partialTransfers(), time);
        this.raft = raft;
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

    private Sink admit(FileOperation<Sink> opening) throws IOException {
        begin();
        Sink sink = null;
        try {
            sink = opening.run();
            return sink;
        } finally {
            if (sink == null) {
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
        if (--arriving == 0) {
            progress.end(Phase.TRANSFER);
            progress.end(Phase.VERIFICATION);
        }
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
            discardUnusedIndexes();
        } catch (IOException failed) {
            // The file only wastes space, and the next start retries the deletion.
            SNAP_LOG.warning("failed to delete a database snapshot (" + failed.getMessage() + ")");
        }
    }

    @GuardedBy("this")
    private void discardUnusedIndexes() throws IOException {
        for (var sent : List.copyOf(sentIndexes)) {
            if (!isUsed(sent.snapshotIndex)) {
                sentIndexes.remove(sent);
                runs.discard(sent.checkpoint);
            }
        }
    }

    private synchronized boolean isUsed(long index) {
        return uses.containsKey(index);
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
                file.publishOver(); // a database from before a restart has lost its index files
            } else {
                file.publish();
            }
            uses.computeIfAbsent(index, _ -> new Use()).unsettled++;
        } catch (IOException failed) {
            delete(_ -> false);
            throw failed;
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

        final void check(Path path, long writtenNanos) throws IOException {
            long now = time.nanos();
            metrics.disk.receivedSnapshotSync.observeNanos(now - writtenNanos);
            metrics.disk.receivedSnapshotSave.observeNanos(now - startNanos);
            ReceivedState.check(disk, path, message.snapshot(), done -> progress.update(Phase.VERIFICATION, done));
        }

        final void deliver(long bytes) throws IOException {
            SNAP_LOG.info("saved database snapshot to disk [total bytes: " + bytes + "]");
            if (!raft.test(message)) {
                settled(indexOf(message), Disposition.IGNORED);
                throw new IOException("the member is stopping");
            }
        }

        abstract void closeFiles() throws IOException;

        @Override
        public final void close() throws IOException {
            if (open) {
                open = false;
                end();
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
        public void write(ByteBuffer piece) throws IOException {
            size = file.bytes() == 0 ? ReadTx.sizeOfCopy(piece) : size;
            progress.update(Phase.TRANSFER, size <= 0 ? 0 : (double) file.bytes() / size);
            file.write(piece);
        }

        @Override
        public void finish() throws IOException {
            long writtenNanos = time.nanos();
            file.complete(path -> check(path, writtenNanos));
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
        public void write(ByteBuffer piece) throws IOException {
            progress.update(Phase.TRANSFER, (double) parts.bytes() / manifest.bytes());
            canResume = false;
            parts.write(piece);
            canResume = true;
        }

        @Override
        public void finish() throws IOException {
            canResume = false;
            long writtenNanos = time.nanos();
            var paths = parts.complete();
            check(paths.getFirst(), writtenNanos);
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

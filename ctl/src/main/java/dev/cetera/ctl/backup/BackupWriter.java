package dev.cetera.ctl.backup;

import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.ctl.backup.store.StoreException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Appends to the log of a backup directory and holds the directory's lock. After a crash at any point, the log ends at
/// a commit and the next writer resumes there. After an exception the writer may only be closed. Confined to one
/// thread.
public final class BackupWriter implements LogWriter, Closeable {
    /// A segment ends with the first commit that takes it to this size.
    private static final long SEGMENT_BYTES = 64 << 20;

    private final Disk disk;
    private final Path directory;
    private final DiskFile lock;
    private @Nullable SegmentWriter segment;
    private @Nullable Gap gap = Gap.NONE;
    private int lastChain;
    private long highestRevision;
    private boolean rotationRequested;

    private BackupWriter(Disk disk, Path directory, DiskFile lock) {
        this.disk = disk;
        this.directory = directory;
        this.lock = lock;
    }

    /// Creates or opens a backup directory.
    ///
    /// @param warnings receives the damage that keeps the last chain from being continued
    /// @throws BackupException if another writer has it open, or it has another format version
    public static BackupWriter open(Disk disk, Path directory, Consumer<String> warnings) throws IOException {
        try {
            DirectoryStore.createDurably(disk, directory);
        } catch (StoreException e) {
            throw new BackupException(String.valueOf(e.getMessage()));
        }
        var lock = disk.open(directory.resolve(DirectoryStore.LOCK), OpenMode.CREATE);
        var writer = new BackupWriter(disk, directory, lock);
        try {
            if (!writer.lock.tryLock(LockKind.FLOCK)) {
                throw new BackupException("another `backup run` is writing to " + directory);
            }
            writer.recover(warnings);
            return writer;
        } catch (IOException e) {
            writer.close();
            throw e;
        }
    }

    private void recover(Consumer<String> warnings) throws IOException {
        var catalog = Catalog.read(disk, directory);
        for (var name : List.of(FileNames.SEGMENT_IN_PROGRESS, FileNames.SNAPSHOT_IN_PROGRESS)) {
            if (disk.exists(directory.resolve(name))) {
                disk.delete(directory.resolve(name));
            }
        }
        // A killed writer may have renamed a file without making that durable.
        disk.syncDirectory(directory);
        if (catalog.chains().isEmpty()) {
            return;
        }
        var chain = catalog.chains().getLast();
        lastChain = chain.number();
        highestRevision = catalog.highestRevision();
        try {
            long fromRevision = chain.segments().isEmpty()
                    ? chain.lastRevision()
                    : chain.segments().getLast().baseRevision();
            chain.read(disk, fromRevision, new LogVisitor() {});
        } catch (DamagedLogException e) {
            warnings.accept(String.valueOf(e.getMessage()));
            gap = Gap.DAMAGED_LOG;
            return;
        }
        var lastSegment = chain.segments().getLast();
        segment = SegmentWriter.resume(disk, lastSegment.path(), Objects.requireNonNull(lastSegment.header()));
        gap = null;
    }

    @Override
    public @Nullable Gap gap() {
        return gap;
    }

    @Override
    public void endChain(Gap reason) throws IOException {
        gap = reason;
        closeSegment();
    }

    @Override
    public void startChain(long clusterId, Position start) throws IOException {
        var header = new SegmentHeader(
                lastChain + 1,
                Objects.requireNonNull(gap),
                clusterId,
                start.revision(),
                SegmentHeader.BYTES,
                false,
                withHighestRevision(start));
        segment = SegmentWriter.create(disk, directory, header);
        lastChain++;
        gap = null;
    }

    @Override
    public SegmentHeader committed() {
        return segment().header();
    }

    @Override
    public void change(boolean delete, byte[] row) throws IOException {
        segment().change(delete, row);
    }

    @Override
    public void endRevision(long receivedMillis, long completeMillis) throws IOException {
        segment().endRevision(receivedMillis, completeMillis);
    }

    @Override
    public void lease(long id, long ttlSeconds) throws IOException {
        segment().lease(id, ttlSeconds);
    }

    @Override
    public void hash(RecordedHash hash) throws IOException {
        segment().hash(hash);
    }

    @Override
    public void rotateSoon() {
        rotationRequested = true;
    }

    @Override
    public boolean hasUncommitted() {
        return segment().hasUncommitted();
    }

    @Override
    public void commit(Position position) throws IOException {
        var end = withHighestRevision(position);
        var current = segment();
        current.commit(end, false);
        var header = current.header();
        if ((rotationRequested || header.length() >= SEGMENT_BYTES) && end.revision() > header.baseRevision()) {
            var next = new SegmentHeader(
                    header.chain(), header.gap(), header.clusterId(), end.revision(), SegmentHeader.BYTES, false, end);
            segment = SegmentWriter.create(disk, directory, next);
            try (current) {
                current.commit(end, true);
            }
        }
        rotationRequested = false;
    }

    @Override
    public void rollBack() throws IOException {
        segment().rollBack();
    }

    private Position withHighestRevision(Position position) {
        var raised = position.withHighestRevision(highestRevision);
        highestRevision = raised.highestRevision();
        return raised;
    }

    private SegmentWriter segment() {
        return Objects.requireNonNull(segment, "no chain is open");
    }

    private void closeSegment() throws IOException {
        var current = segment;
        segment = null;
        if (current != null) {
            current.close();
        }
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            closeSegment();
        }
    }
}

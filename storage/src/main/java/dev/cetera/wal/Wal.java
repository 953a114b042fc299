package dev.cetera.wal;

import dev.cetera.disk.Disk;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.HardState;
import dev.cetera.raft.LogOutline;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// A member's write-ahead log, open for writing.
///
/// Confined to the writing thread, except that one other thread may call [#prepareNextSegment], [#releasedSegments],
/// [#dropPositionsThrough] and [#purge], and any thread may use the [#reader]. After a failed write or sync the
/// on-disk state is unknown, so all later writes and syncs fail.
public final class Wal implements Closeable {
    /// The member and cluster that own the WAL. Every segment has the same metadata.
    public record Metadata(long nodeId, long clusterId) {}

    /// The log position of a snapshot.
    public record SnapshotMark(long index, long term) {
        /// The position at which a WAL without a snapshot starts.
        public static final SnapshotMark NONE = new SnapshotMark(0, 0);
    }

    /// The contents of the WAL after the start snapshot.
    ///
    /// @param entries consecutive entries, starting directly after the snapshot or the evicted entries
    public record Replay(Metadata metadata, HardState hardState, List<Entry> entries) {
        public Replay {
            entries = List.copyOf(entries);
        }
    }

    /// An opened WAL and its contents.
    ///
    /// @param evicted the entries between the snapshot and those of `replay`, which were left on disk
    /// @param selected those of the evicted entries that [LoadPolicy#selector] accepts
    public record OpenResult(Wal wal, Replay replay, LogOutline evicted, List<Entry> selected) {}

    /// Which entries are loaded into memory when a WAL is opened. The uncommitted ones always are.
    ///
    /// @param maxBytes the memory for the newest entries
    /// @param selector accepts the few older entries that the caller needs as well
    public record LoadPolicy(long maxBytes, Predicate<Entry> selector) {
        public static final LoadPolicy ALL = new LoadPolicy(Long.MAX_VALUE, _ -> false);
    }

    /// A segment that a restart no longer needs.
    ///
    /// @param lastIndex the index of the last entry when the next segment began
    /// @param newerSegments the number of segments that follow it
    public record ReleasedSegment(long sequence, long lastIndex, long bytes, int newerSegments) {}

    /// The maximum data size of an entry. Even with the longest header, its record stays within the readers' limit.
    public static final int MAX_ENTRY_BYTES = FrameBuffer.MAX_RECORD_BYTES - 64;

    /// The buffer size above which a batch is written out early, to bound memory use.
    private static final int FLUSH_BYTES = 1 << 20;

    private final Disk disk;
    private final Path dir;
    private final WalOptions options;
    private final byte[] metadata;
    private final SpareSegment spare;
    private final FrameBuffer frames;
    private final EntryPositions positions;
    private final EntryReader reader;

    /// The open and locked segments, oldest first. Records are appended to the last one.
    private final ArrayDeque<Segment> lockedSegments;

    /// The sequence number of the oldest locked segment. Only older segments are purged.
    private volatile long firstLockedSequence;

    /// The write offset in the last segment.
    private long position;

    private TailZeroer zeroer;

    /// The index of the last entry, or of a later snapshot.
    private long lastIndex;

    private HardState hardState;
    private boolean unsynced;
    private final AtomicLong bytesWritten = new AtomicLong();
    private @Nullable Throwable failure;

    /// The state from which appending resumes.
    record ResumeState(byte[] metadata, HardState hardState, long lastIndex, int crc, long position) {}

    Wal(
            Disk disk,
            Path dir,
            WalOptions options,
            List<Segment> lockedSegments,
            ResumeState resume,
            EntryPositions positions) {
        this.disk = disk;
        this.dir = dir;
        this.options = options;
        this.lockedSegments = new ArrayDeque<>(lockedSegments);
        this.firstLockedSequence = lockedSegments.getFirst().name().sequence();
        this.metadata = resume.metadata;
        this.hardState = resume.hardState;
        this.lastIndex = resume.lastIndex;
        this.position = resume.position;
        this.zeroer = new TailZeroer(options.segmentBytes(), position);
        this.frames = new FrameBuffer(resume.crc);
        this.spare = new SpareSegment(disk, dir, options.segmentBytes());
        this.positions = positions;
        this.reader = new EntryReader(disk, dir, options, positions);
        lockedSegments.forEach(reader::addLockedFile);
    }

    /// Returns whether the directory is readable and holds any file, as etcd 3.3 decides it. `lost+found` and the
    /// leftover of an interrupted [#create] do not count.
    public static boolean exists(Disk disk, Path dir) {
        return WalDirectory.exists(disk, dir);
    }

    /// Creates a WAL with [WalOptions#DEFAULTS].
    ///
    /// @throws IOException "file already exists" if the directory has a WAL
    public static Wal create(Disk disk, Path dir, Metadata metadata) throws IOException {
        return create(disk, dir, metadata, WalOptions.DEFAULTS);
    }

    /// Creates a WAL atomically: after a power loss, either it is complete or [#exists] returns false. The parent
    /// directory must be durable.
    ///
    /// @throws IOException "file already exists" if the directory has a WAL
    public static Wal create(Disk disk, Path dir, Metadata metadata, WalOptions options) throws IOException {
        return WalDirectory.create(disk, dir, metadata, options);
    }

    /// Moves a closed WAL of one segment to a directory without a WAL, which may be on another file system. After a
    /// power loss, `to` has the whole WAL, or it has none and `from` is unchanged.
    public static void move(Disk disk, Path from, Path to) throws IOException {
        WalDirectory.move(disk, from, to);
    }

    /// Opens a WAL with [WalOptions#DEFAULTS].
    public static OpenResult open(Disk disk, Path dir, SnapshotMark start, RepairLogger log) throws IOException {
        return open(disk, dir, start, log, WalOptions.DEFAULTS);
    }

    /// Opens a WAL for writing and reads all records after `start`. A torn tail is repaired once: the segment is
    /// copied to a `.broken` file and truncated. As in etcd, the WAL need not have a record for `start`.
    ///
    /// @throws dev.cetera.disk.CorruptionException if the WAL is corrupt
    /// @throws IOException "open wal error: ..." if another process has it open, or no segment covers `start`
    public static OpenResult open(Disk disk, Path dir, SnapshotMark start, RepairLogger log, WalOptions options)
            throws IOException {
        return open(disk, dir, start, log, options, LoadPolicy.ALL);
    }

    /// Like [#open(Disk, Path, SnapshotMark, RepairLogger, WalOptions)], but loads only some of the entries. The
    /// [#reader] returns the others.
    public static OpenResult open(
            Disk disk, Path dir, SnapshotMark start, RepairLogger log, WalOptions options, LoadPolicy loadPolicy)
            throws IOException {
        return WalDirectory.open(disk, dir, start, log, options, loadPolicy);
    }

    /// Reads the records after `start` without writing or locking, and ignores a torn tail. Must not be used on a
    /// WAL that this process has open for writing, because closing a file could drop its lock.
    public static Replay read(Disk disk, Path dir, SnapshotMark start) throws IOException {
        return read(disk, dir, start, UnaryOperator.identity());
    }

    /// Like [#read(Disk, Path, SnapshotMark)], but keeps what `entryMapper` returns for each entry, so that a caller
    /// can drop the data that it does not need. The result must have the entry's term, index and type.
    public static Replay read(Disk disk, Path dir, SnapshotMark start, UnaryOperator<Entry> entryMapper)
            throws IOException {
        return WalDirectory.read(disk, dir, start, entryMapper, LoadPolicy.ALL);
    }

    /// Like [#read(Disk, Path, SnapshotMark)], but returns only the uncommitted entries.
    public static Replay readUncommitted(Disk disk, Path dir, SnapshotMark start) throws IOException {
        return WalDirectory.read(disk, dir, start, UnaryOperator.identity(), new LoadPolicy(0, _ -> false));
    }

    /// Reads only the head of the newest segment, so another process may be writing the WAL. Must not be used on a WAL
    /// that this process has open for writing.
    public static Metadata readMetadata(Disk disk, Path dir) throws IOException {
        return WalDirectory.readMetadata(disk, dir);
    }

    /// Returns the reader of the entries after the snapshot from which this WAL was opened.
    public EntryReader reader() {
        return reader;
    }

    /// Returns the snapshot records up to the last recorded commit index, in write order, including the initial
    /// 0/0. A snapshot file is valid only if it matches one of them. Must not be used on a WAL that this process
    /// has open for writing.
    public static List<SnapshotMark> validSnapshots(Disk disk, Path dir) throws IOException {
        return WalDirectory.validSnapshots(disk, dir);
    }

    /// Returns whether [#validSnapshots] contains a mark. If it does, only the segments from that snapshot on are read.
    public static boolean isValidSnapshot(Disk disk, Path dir, SnapshotMark mark) throws IOException {
        return WalDirectory.isValidSnapshot(disk, dir, mark);
    }

    /// Appends the entries, followed by the hard state if it has changed. If the current segment is full, syncs it
    /// and cuts a new one. Otherwise nothing is durable before [#sync], which may be skipped if only the commit
    /// index changed.
    ///
    /// @throws IllegalStateException if an entry would leave a gap in the log
    public void append(HardState newState, List<Entry> entries) throws IOException {
        requireUsable();
        requireNoGap(entries);
        boolean stateChanged = !newState.equals(HardState.NONE) && !newState.equals(hardState);
        if (entries.isEmpty() && !stateChanged) {
            return;
        }
        try {
            unsynced = true;
            for (var entry : entries) {
                positions.add(entry.index(), lockedSegments.getLast().name(), position + frames.size(), frames.crc());
                frames.addEntry(entry);
                lastIndex = entry.index();
                flushIfOver(FLUSH_BYTES);
            }
            if (stateChanged) {
                frames.addHardState(newState);
                hardState = newState;
            }
            if (position >= options.segmentBytes()) {
                cut();
            }
        } catch (IOException e) {
            failure = e;
            throw withSegmentPath(e);
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
    }

    /// Rewrites an I/O error to report the segment's current path instead of the temporary one under which it was
    /// opened.
    private IOException withSegmentPath(IOException e) {
        var segment = lockedSegments.getLast();
        if (!(e instanceof FileSystemException fileError)
                || fileError.getReason() == null
                || !segment.file().path().toString().equals(fileError.getFile())) {
            return e;
        }
        var withPath =
                new FileSystemException(dir.resolve(segment.name().toString()).toString(), null, fileError.getReason());
        withPath.initCause(e);
        return withPath;
    }

    /// Makes all appended records durable with one fdatasync. Does nothing if they already are.
    public void sync() throws IOException {
        requireUsable();
        if (!unsynced) {
            return;
        }
        try {
            flushIfOver(0);
            zeroer.beforeSync(lockedSegments.getLast().file(), position);
            lockedSegments.getLast().file().sync();
            unsynced = false;
        } catch (IOException e) {
            failure = e;
            throw withSegmentPath(e);
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
    }

    /// Writes the buffered records without syncing them, so that the write can be timed apart from [#sync].
    public void flush() throws IOException {
        requireUsable();
        try {
            flushIfOver(0);
        } catch (IOException e) {
            failure = e;
            throw withSegmentPath(e);
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
    }

    /// Appends a record for a snapshot that is already on disk. The record is durable on return.
    public void saveSnapshot(SnapshotMark mark) throws IOException {
        requireUsable();
        frames.addSnapshotMark(mark);
        lastIndex = Math.max(lastIndex, mark.index());
        unsynced = true;
        sync();
    }

    /// Like [#saveSnapshot(SnapshotMark)], with the configuration that etcd 3.5 and later put in the record. Every
    /// release reads both forms.
    public void saveSnapshot(SnapshotMark mark, ConfState configuration) throws IOException {
        requireUsable();
        frames.addSnapshotMark(mark, configuration);
        lastIndex = Math.max(lastIndex, mark.index());
        unsynced = true;
        sync();
    }

    /// Continues the WAL from a snapshot that was received from another member and is on disk. Appends the snapshot
    /// record and then the hard state, because a reader accepts a snapshot record only if a later hard state
    /// commits it. Both must precede the following entries, which would otherwise leave a gap.
    ///
    /// If the WAL has entries beyond the snapshot, they are obsolete. A new segment is then cut, so that a reader
    /// that starts at the snapshot skips them. Durable on return.
    ///
    /// @param state the hard state, whose commit index must be the snapshot's index
    public void resetToSnapshot(SnapshotMark mark, ConfState configuration, HardState state) throws IOException {
        requireUsable();
        if (state.commit() != mark.index()) {
            throw new IllegalArgumentException(state + " is inconsistent with " + mark);
        }
        positions.clear();
        try {
            if (lastIndex > mark.index()) {
                lastIndex = mark.index() - 1;
                cut();
            }
            unsynced = true;
            frames.addSnapshotMark(mark, configuration);
            frames.addHardState(state);
            lastIndex = mark.index();
            hardState = state;
        } catch (IOException e) {
            failure = e;
            throw withSegmentPath(e);
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
        sync();
    }

    /// Unlocks the segments that are not needed to replay from `index`, so that [#purge] can delete them.
    public void release(long index) throws IOException {
        int olderSegments = 0;
        for (var segment : lockedSegments) {
            if (segment.name().index() >= index) {
                break;
            }
            olderSegments++;
        }
        // Keep the last segment that starts before the index, because it covers the index. The tail is always kept.
        for (int i = 0; i < olderSegments - 1; i++) {
            reader.removeLockedFile(lockedSegments.getFirst());
            lockedSegments.removeFirst().file().close();
        }
        firstLockedSequence = lockedSegments.getFirst().name().sequence();
    }

    /// Returns the released segments, oldest first.
    public List<ReleasedSegment> releasedSegments() throws IOException {
        long end = firstLockedSequence;
        var segments = SegmentName.list(disk, dir, (_, _) -> {});
        var released = new ArrayList<ReleasedSegment>();
        for (int i = 0; i + 1 < segments.size() && segments.get(i).sequence() < end; i++) {
            var segment = segments.get(i);
            long bytes = disk.size(dir.resolve(segment.toString()));
            released.add(new ReleasedSegment(
                    segment.sequence(), segments.get(i + 1).index() - 1, bytes, segments.size() - i - 1));
        }
        return released;
    }

    /// Makes the entries of a segment and of all earlier ones unreadable, which frees the memory of their positions.
    public void dropPositionsThrough(ReleasedSegment segment) {
        positions.dropBefore(segment.sequence() + 1);
    }

    /// Deletes the oldest released segments until at most `max` segments remain; 0 keeps all. Stops at a segment
    /// that another process has locked.
    ///
    /// @return the names of the deleted files
    public List<String> purge(int max) throws IOException {
        return purge(max, Long.MAX_VALUE);
    }

    /// Like [#purge(int)], but keeps the segments after the one with the given sequence number.
    public List<String> purge(int max, long lastSequence) throws IOException {
        var purged = new ArrayList<String>();
        if (max <= 0) {
            return purged;
        }
        var segments = SegmentName.list(disk, dir, (_, _) -> {});
        for (var segment : segments.subList(0, Math.max(0, segments.size() - max))) {
            if (segment.sequence() > lastSequence) {
                break;
            }
            // Never open a segment that this process has locked: closing it again could drop the lock.
            if (segment.sequence() >= firstLockedSequence || !WalDirectory.deleteUnlocked(disk, dir, segment)) {
                break;
            }
            purged.add(segment.toString());
        }
        return purged;
    }

    /// Preallocates the next segment file, so that the next cut does not have to. Does nothing if it already
    /// exists. A failure does not affect the WAL.
    public void prepareNextSegment() throws IOException {
        spare.prepare();
    }

    /// Returns the number of bytes written since the WAL was opened. Thread-safe.
    public long bytesWritten() {
        return bytesWritten.get();
    }

    /// Syncs and closes the WAL. The sync is skipped after an earlier failure.
    @Override
    public void close() throws IOException {
        try (spare;
                var _ = (Closeable) this::closeSegments) {
            if (failure == null) {
                sync();
                failure = new IOException("closed");
            }
        }
    }

    private void closeSegments() throws IOException {
        var files = lockedSegments.stream().map(Segment::file).toList();
        lockedSegments.clear();
        WalDirectory.closeAll(files);
    }

    /// Truncates the current segment after its last record and starts a new one. The files form a valid WAL at
    /// every point: the old segment and the new segment's header are both durable before the new segment is renamed
    /// into place.
    private void cut() throws IOException {
        var oldTail = lockedSegments.getLast();
        flushIfOver(0);
        oldTail.file().truncate(position);
        oldTail.file().sync();

        var next = spare.take();
        var name = new SegmentName(oldTail.name().sequence() + 1, lastIndex + 1);
        lockedSegments.addLast(new Segment(name, next.file()));
        reader.addLockedFile(lockedSegments.getLast());
        position = 0;
        zeroer = new TailZeroer(options.segmentBytes(), 0);
        frames.addSegmentHeader(metadata, hardState);
        flushIfOver(0);
        next.file().sync();
        disk.rename(next.path(), dir.resolve(name.toString()));
        disk.syncDirectory(dir);
        unsynced = false;
    }

    private void flushIfOver(int bytes) throws IOException {
        if (frames.size() > bytes) {
            int written = frames.drainTo(lockedSegments.getLast().file(), position);
            position += written;
            bytesWritten.addAndGet(written);
        }
    }

    private void requireUsable() throws IOException {
        if (failure != null) {
            throw new IOException("wal: unusable after " + failure.getMessage(), failure);
        }
    }

    /// Rejects entries that would leave a gap, because the WAL could not be replayed afterwards.
    private void requireNoGap(List<Entry> entries) {
        long last = lastIndex;
        for (var entry : entries) {
            if (entry.index() - 1 > last) {
                throw new IllegalStateException("entry " + entry.index() + " after " + last);
            }
            last = entry.index();
        }
    }
}

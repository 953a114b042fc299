package dev.cetera.bolt;

import dev.cetera.bolt.Mapping.OpenFile;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.LockedException;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// An open bolt database. Thread-safe: it allows one [WriteTx] and any number of [ReadTx] at a time. The write lock is
/// a semaphore, so that a transaction can move between threads. Readers obtain the latest version with a volatile read.
public final class Bolt implements Closeable {
    private final Path path;
    private final FreelistForm freelistForm;
    private final long pageMapFromBytes;
    private final OpenFile file;
    private final FileLength fileLength;
    private final PageWriter pageWriter;
    private final Semaphore writeLock = new Semaphore(1);
    private final AtomicLong syncs = new AtomicLong();

    private volatile CommitVersion newestVersion;
    private volatile boolean closed;
    private volatile long freeBytes;
    private volatile CommitPhases lastCommit = new CommitPhases(0, 0, 0);

    // Guarded by the write lock
    private final Freelist freelist;

    private final PageRelocator pageRelocator;

    /// The map of the newest commit. Its pages are neither free nor pending.
    private PageMap pageMap;

    /// Superseded versions that may still have readers, oldest first. May be read without the write lock.
    private final Deque<CommitVersion> olderVersions = new ConcurrentLinkedDeque<>();

    /// The error that left the file's state unknown. Written under the write lock, and read without it.
    private volatile @Nullable IOException failure;

    private Bolt(Path path, BoltOptions options, OpenFile file, CommitVersion newest, PageMap pageMap)
            throws IOException {
        this.path = path;
        this.freelistForm = options.freelist();
        this.pageMapFromBytes = options.pageMapFromBytes();
        this.file = file;
        this.fileLength = new FileLength(file.file(), options.shrinkPolicy());
        this.pageRelocator = new PageRelocator(options.shrinkPolicy());
        this.pageWriter = new PageWriter(file.file());
        this.newestVersion = newest;
        this.pageMap = pageMap;
        this.freelist = new Freelist(findFreePages(newest.pages(), newest.meta(), pageMap));
        updateFreeBytes();
    }

    /// Opens and locks the file, creating it if it does not exist.
    ///
    /// @throws LockedException if another process or [Bolt] has it open
    /// @throws CorruptionException if it is not a valid bolt file
    public static Bolt open(Disk disk, Path path, BoltOptions options) throws IOException {
        var openFile = new OpenFile(disk.open(path, OpenMode.CREATE));
        Mapping mapping = null;
        boolean succeeded = false;
        try {
            if (!openFile.file().tryLock(LockKind.FLOCK)) {
                throw new LockedException(path);
            }
            NewFile.createUnlessUsed(openFile.file(), options.pageSize());
            var meta = readValidMeta(openFile, path);
            mapping = Mapping.of(openFile, openFile.file().size());
            var newest = new CommitVersion(path, meta, mapping);
            var bolt = new Bolt(path, options, openFile, newest, PageMap.read(newest.pages(), meta));
            // After a kill or a failed sync, the meta page just read may exist only in the page cache. Rewrite and sync
            // it before the pages that its commit freed are reused. Also sync the directory entry, in case the file is
            // new.
            bolt.writeMeta(meta);
            openFile.file().sync();
            syncParentDirectory(disk, openFile.file());
            succeeded = true;
            return bolt;
        } finally {
            if (!succeeded) {
                if (mapping != null) {
                    mapping.release();
                }
                openFile.release();
            }
        }
    }

    private static void syncParentDirectory(Disk disk, DiskFile file) throws IOException {
        var directory = file.path().toAbsolutePath().getParent();
        if (directory != null) {
            disk.syncDirectory(directory);
        }
    }

    /// Returns the unreachable pages. A stored freelist is not trusted, because it has no checksum: if it listed a
    /// page in use, that page's data would be overwritten.
    private static BitSet findFreePages(Pages pages, Meta meta, PageMap map) throws CorruptionException {
        if (map.exists()) {
            var unreachable = map.unreachable(meta);
            unreachable.andNot(map.ownPages());
            return unreachable;
        }
        var free = ReachablePages.findUnreachable(pages, meta.root());
        if (meta.freelist() != Meta.NO_FREELIST) {
            // The freelist's own pages are in use until the next commit frees them.
            int freelistStart = (int) FreelistPage.requireFreelist(pages, meta.freelist());
            int end = freelistStart + Math.toIntExact(pages.sizeWithOverflow(freelistStart) / pages.pageSize());
            int firstUsedPage = free.nextClearBit(freelistStart);
            if (firstUsedPage < end) {
                throw pages.corrupt(pages.offset(firstUsedPage), "page " + firstUsedPage + ": multiple references");
            }
            free.clear(freelistStart, end);
        }
        return free;
    }

    /// Opens a read-only view of a file that is not open for writing. Neither locks nor modifies the file.
    ///
    /// @throws CorruptionException if neither meta page is valid, or the file is truncated
    public static ReadTx view(Disk disk, Path path) throws IOException {
        var openFile = new OpenFile(disk.open(path, OpenMode.READ));
        try {
            var meta = readValidMeta(openFile, path);
            return new ReadTx(new CommitVersion(path, meta, Mapping.of(openFile, meta.bytes())));
        } finally {
            // The mapping holds its own reference to the file.
            openFile.release();
        }
    }

    /// Returns whether a file has this format, even if it is damaged.
    public static boolean isBoltFile(Disk disk, Path path) throws IOException {
        try (var file = disk.open(path, OpenMode.READ)) {
            return MetaPages.exist(file);
        }
    }

    private static Meta readValidMeta(OpenFile openFile, Path path) throws IOException {
        var meta = MetaPages.read(openFile.file());
        long size = openFile.file().size();
        if (meta.highWater() < Pages.FIRST_DATA_PAGE || meta.highWater() > Freelist.MAX_PAGES || meta.bytes() > size) {
            throw new CorruptionException(
                    path, -1, "file of " + size + " bytes is shorter than its " + meta.highWater() + " pages");
        }
        return meta;
    }

    /// Begins a read transaction on the last commit, without locking. The caller must close it.
    public ReadTx read() {
        while (true) {
            checkOpen();
            var version = newestVersion;
            if (version.retain()) {
                return new ReadTx(version);
            }
        }
    }

    /// Stores a page map if a large file lacks one, so that the next [#open] need not walk the file. The commit
    /// changes no bucket and no annotation.
    public void storePageMap() throws IOException {
        try (var tx = write()) {
            if (!pageMap.exists() && newestVersion.meta().bytes() >= pageMapFromBytes) {
                tx.annotate(newestVersion.meta().annotation().duplicate());
                tx.commit();
            }
        }
    }

    /// The number of open read transactions; approximate while a commit is in progress.
    public int openReadTransactions() {
        int references = newestVersion.refCount();
        for (var version : olderVersions) {
            references += version.refCount();
        }
        // Exclude the newest version's own reference, and the writer's reference to its base version.
        return Math.max(0, references - 1 - (writeLock.availablePermits() == 0 ? 1 : 0));
    }

    /// Returns whether a write transaction can begin. Returns false once the database is closed or a failed commit
    /// has left the file's state unknown. A commit that fails earlier, for example on a full disk, has no effect.
    public boolean isWritable() {
        return failure == null && !closed;
    }

    /// Begins a write transaction, after waiting for the current one to end.
    ///
    /// @throws IOException if an earlier commit has left the file's state unknown
    public WriteTx write() throws IOException {
        writeLock.acquireUninterruptibly();
        boolean started = false;
        try {
            checkOpen();
            if (failure != null) {
                throw new IOException("an earlier commit failed: " + path, failure);
            }
            releasePendingPages();
            newestVersion.retain();
            started = true;
            var meta = newestVersion.meta();
            return new WriteTx(this, newestVersion, new Spill(freelist, meta.pageSize(), meta.highWater()));
        } finally {
            if (!started) {
                writeLock.release();
            }
        }
    }

    /// Performs one shrinking step in an empty commit, for use when the database is idle. Waits for the write lock.
    ///
    /// @return false if there was nothing to do and nothing was written
    public boolean shrink() throws IOException {
        try (var tx = write()) {
            if (!canShrink()) {
                return false;
            }
            tx.annotate(tx.base().meta().annotation());
            tx.commit();
            return true;
        }
    }

    /// Returns whether an empty commit would make progress on shrinking the file.
    private boolean canShrink() throws IOException {
        var meta = newestVersion.meta();
        long highWater = meta.highWater();
        return pageRelocator.mayTruncate()
                && (highWater - freelist.freeTailStart(highWater) >= pageRelocator.minTruncatedPages(meta.pageSize())
                        || fileLength.isOversized(visibleBytes())
                        || pageRelocator.isDue(meta, freelist.freePages()));
    }

    /// Returns the highest high-water mark of all live versions, in bytes. Free pages count too, because a snapshot
    /// copy reads them.
    private long visibleBytes() {
        long visible = newestVersion.meta().bytes();
        for (var version : olderVersions) {
            if (version.isAlive()) {
                visible = Math.max(visible, version.meta().bytes());
            }
        }
        return visible;
    }

    /// Frees the pending pages that are no longer visible to any reader. The newest commit is durable and refers to
    /// none of them, so a crash while they are overwritten loses nothing.
    private void releasePendingPages() {
        for (var versions = olderVersions.iterator(); versions.hasNext(); ) {
            var version = versions.next();
            if (!version.isAlive()) {
                versions.remove();
                freelist.release(version.meta().txid());
            }
        }
        for (var version : olderVersions) {
            version.setHeldPages(freelist.pendingPages(version.meta().txid()));
        }
        updateFreeBytes();
    }

    private void updateFreeBytes() {
        freeBytes = freelist.freePages() * newestVersion.meta().pageSize();
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("closed: " + path);
        }
    }

    /// Returns the free and pending pages and those of the page map, all of which bbolt considers free. Requires the
    /// write lock.
    long[] freelistPageIds() {
        var listed = freelist.freeAndPending(List.of());
        listed.or(pageMap.ownPages());
        return listed.stream().mapToLong(page -> page).toArray();
    }

    /// Writes the modified pages of the open [WriteTx], but no meta page. They are synced, because one long sync at the
    /// commit would delay those of other files.
    ///
    /// @return a version with these pages, which only that transaction may read
    CommitVersion writeAhead(WriteTx tx, Spill spill) throws IOException {
        long root = tx.layOut();
        var meta = tx.base().meta().withTrees(root, spill.highWater());
        var uncommitted = new CommitVersion(path, meta, mappingFor(meta, tx.current()));
        var stage = CommitStage.NOTHING_SYNCED;
        try {
            spill.writeAhead(pageWriter);
            stage = CommitStage.UNKNOWN;
            sync();
            stage = CommitStage.DONE;
            return uncommitted;
        } catch (IOException e) {
            if (stage == CommitStage.UNKNOWN) {
                failure = e;
            }
            throw e;
        } finally {
            if (stage != CommitStage.DONE) {
                uncommitted.release();
            }
        }
    }

    /// Commits the open [WriteTx]. The write lock stays held until [#endWrite].
    void commit(WriteTx tx, Spill spill) throws IOException {
        var base = tx.base();
        Mapping mapping = null;
        var stage = CommitStage.NOTHING_SYNCED;
        try {
            Runnable advanceRelocation = () -> {};
            // Shrinking knows only the pages of commits, so it would cut off those that were written ahead.
            if (!tx.hasWrittenAhead()) {
                fileLength.truncateExcess(visibleBytes());
                if (pageRelocator.isDue(base.meta(), freelist.freePages())) {
                    advanceRelocation = pageRelocator.move(tx, freelist);
                }
            }
            long spillStart = System.nanoTime();
            long root = layOutTrees(tx, spill);
            var nextMap = storesPageMap(spill) ? pageMap.layOutNext(spill, base.pages()) : pageMap.drop(spill);
            var meta = finishLayout(tx, spill, root, nextMap);
            long writeStart = System.nanoTime();
            mapping = mappingFor(meta, tx.current());
            spill.writeTo(pageWriter);
            stage = CommitStage.UNKNOWN;
            sync();
            writeMeta(meta);
            sync();
            spill.commit(base.meta().txid());
            pageMap = nextMap;
            advanceRelocation.run();
            long rebalanceNanos = spill.rebalanceNanos();
            lastCommit = new CommitPhases(
                    rebalanceNanos, writeStart - spillStart - rebalanceNanos, System.nanoTime() - writeStart);
            fileLength.onCommitted(base.meta());
            publish(new CommitVersion(path, meta, mapping));
            stage = CommitStage.DONE;
        } catch (IOException e) {
            if (stage == CommitStage.UNKNOWN) {
                failure = e;
            }
            throw e;
        } finally {
            rollBackUnlessDone(stage, spill, mapping);
        }
    }

    /// Returns the durations of the last successful commit.
    public CommitPhases lastCommit() {
        return lastCommit;
    }

    /// The stage that a commit has reached.
    private enum CommitStage {
        NOTHING_SYNCED,
        UNKNOWN,
        DONE
    }

    private void rollBackUnlessDone(CommitStage stage, Spill spill, @Nullable Mapping mapping) {
        if (stage == CommitStage.DONE) {
            return;
        }
        rollBack(spill);
        if (mapping != null) {
            mapping.release();
        }
        if (stage == CommitStage.UNKNOWN && failure == null) {
            failure = new IOException("a commit was aborted");
        }
    }

    /// Returns the pages of a transaction that will not commit to the freelist.
    void rollBack(Spill spill) {
        pageWriter.reset();
        spill.rollback();
    }

    private static long layOutTrees(WriteTx tx, Spill spill) throws CorruptionException {
        var baseMeta = tx.base().meta();
        long root = tx.layOut();
        if (baseMeta.freelist() != Meta.NO_FREELIST) {
            var pages = tx.base().pages();
            spill.free(new Freelist.PageRange(
                    baseMeta.freelist(),
                    Math.toIntExact(pages.sizeWithOverflow(baseMeta.freelist()) / pages.pageSize())));
        }
        return root;
    }

    private boolean storesPageMap(Spill spill) {
        return freelistForm == FreelistForm.NOT_STORED
                && (pageMap.exists() || spill.highWater() * newestVersion.meta().pageSize() >= pageMapFromBytes);
    }

    private Meta finishLayout(WriteTx tx, Spill spill, long root, PageMap map) {
        var baseMeta = tx.base().meta();
        long freelistPageId = switch (freelistForm) {
            case STORED -> spill.writeFreelist();
            case NOT_STORED -> Meta.NO_FREELIST;
        };
        if (pageRelocator.mayTruncate()) {
            spill.lowerHighWater(pageRelocator.minTruncatedPages(baseMeta.pageSize()));
        }
        return new Meta(
                baseMeta.pageSize(),
                root,
                baseMeta.sequence(),
                freelistPageId,
                spill.highWater(),
                tx.txid(),
                tx.annotation(),
                map.root());
    }

    /// Grows the file to the commit's high-water mark if necessary, and returns a retained mapping that covers it.
    private Mapping mappingFor(Meta meta, CommitVersion previous) throws IOException {
        long size = fileLength.growTo(meta.bytes());
        // The mapping may be longer than the file if the excess is never read. It covers the file as that grows again.
        return meta.bytes() <= previous.pages().map().byteSize()
                ? previous.mapping().retain()
                : Mapping.of(file, size);
    }

    private void writeMeta(Meta meta) throws IOException {
        var page = ByteBuffer.allocateDirect(meta.pageSize());
        meta.encode(page, meta.txid() % 2);
        file.file().write(page, meta.txid() % 2 * meta.pageSize());
    }

    private void publish(CommitVersion version) {
        var replaced = newestVersion;
        newestVersion = version;
        olderVersions.addLast(replaced);
        replaced.release();
        updateFreeBytes();
    }

    /// Releases the base version and the write lock of a finished [WriteTx].
    void endWrite(CommitVersion base) {
        base.release();
        writeLock.release();
    }

    public Path path() {
        return path;
    }

    /// Returns the size up to the high-water mark of the last commit, in bytes.
    public long size() {
        return newestVersion.meta().bytes();
    }

    /// Returns the number of open transactions. The result is approximate while transactions begin or end.
    public int transactions() {
        int openCount = newestVersion.refCount() - 1; // the newest version holds a reference to itself
        for (var version : olderVersions) {
            openCount += version.refCount();
        }
        return openCount;
    }

    /// Returns [#size] minus the free pages.
    public long sizeInUse() {
        return size() - freeBytes;
    }

    /// Waits for the writer and rejects new transactions. The file is closed and unlocked as soon as no [ReadTx] is
    /// open.
    @Override
    public void close() throws IOException {
        writeLock.acquireUninterruptibly();
        try {
            if (!closed) {
                closed = true;
                olderVersions.forEach(version -> version.setHeldPages(0));
                newestVersion.release();
                file.markDatabaseClosed();
                file.release();
            }
        } finally {
            writeLock.release();
        }
    }

    private void sync() throws IOException {
        file.file().sync();
        syncs.incrementAndGet();
    }

    /// Returns the number of syncs that write transactions have completed. Thread-safe.
    public long syncCount() {
        return syncs.get();
    }
}

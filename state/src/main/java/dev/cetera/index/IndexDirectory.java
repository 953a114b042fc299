package dev.cetera.index;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The directory of the index's files, and their cache. It is created with the first file. While a received snapshot is
/// installed, two indexes share it. Thread-safe.
public final class IndexDirectory {
    /// The number that stands for the file of the [LoadState]. No run has it.
    static final long LOAD_STATE = 0;

    private static final String STATE_NAME = "rebuild";
    private static final String SUFFIX = ".run";
    private static final Pattern RUN_NAME_PATTERN = Pattern.compile("[0-7][0-9a-f]{15}\\.run");

    private final Disk disk;
    private final Path path;
    private final IndexLimits limits;
    private final BlockCache cache;
    private final AtomicLong usedHashIndexBytes = new AtomicLong();
    private final AtomicLong nextNumber = new AtomicLong(1);
    private final Set<Path> damagedFiles = ConcurrentHashMap.newKeySet();
    private volatile @Nullable CorruptionException damage;
    private volatile boolean durable;

    /// Reads and writes nothing.
    public IndexDirectory(Disk disk, Path path, IndexLimits limits) {
        this.disk = disk;
        this.path = path;
        this.limits = limits;
        this.cache = new BlockCache(limits.cacheBytes(), limits.blockBytes());
    }

    IndexLimits limits() {
        return limits;
    }

    BlockCache cache() {
        return cache;
    }

    private Path file(long number) {
        return path.resolve(number == LOAD_STATE ? STATE_NAME : HexFormat.of().toHexDigits(number) + SUFFIX);
    }

    /// Opens a run, or returns null if its file is missing, damaged at its end, or not the one named.
    @Nullable
    Run open(Checkpoint.RunId id, OpenMode mode) throws IOException {
        return disk.exists(file(id.number())) ? open(file(id.number()), id, mode) : null;
    }

    /// Like [#open(Checkpoint.RunId,OpenMode)], for an existing file anywhere.
    @Nullable
    Run open(Path location, Checkpoint.RunId id, OpenMode mode) throws IOException {
        var file = disk.open(location, mode);
        Run run = null;
        try {
            var bytes = new byte[Footer.BYTES];
            boolean isComplete = Run.readFully(file, bytes, Math.max(0, file.size() - Footer.BYTES));
            var footer = isComplete ? Footer.decode(bytes) : null;
            var root = footer == null || footer.checksum() != id.checksum() ? null : Run.read(file, footer.root());
            run = footer == null || root == null ? null : new Run(this, id.number(), file, footer, root, null);
            return run;
        } finally {
            if (run == null) {
                file.close();
            }
        }
    }

    /// Reopens a run that [NewRun#checkpoint] has returned, and drops what was appended since. Returns null as [#open]
    /// does.
    @Nullable
    NewRun reopen(Checkpoint.RunId id, long fileBytes) throws IOException {
        if (!disk.exists(file(id.number())) || disk.size(file(id.number())) < fileBytes) {
            return null;
        }
        try (var file = disk.open(file(id.number()), OpenMode.WRITE)) {
            file.truncate(fileBytes);
        }
        var run = open(id, OpenMode.WRITE);
        NewRun reopened = null;
        try {
            reopened = run != null && run.isAppendable() ? new NewRun(run) : null;
            return reopened;
        } finally {
            if (run != null && reopened == null) {
                run.release();
            }
        }
    }

    /// Returns null if there is none, or it is damaged or of another format version.
    @Nullable
    LoadState readLoadState() throws IOException {
        if (!disk.exists(file(LOAD_STATE))) {
            return null;
        }
        try (var file = disk.open(file(LOAD_STATE), OpenMode.READ)) {
            var bytes = new byte[(int) Math.min(file.size(), LoadState.MAX_BYTES)];
            return Run.readFully(file, bytes, 0) ? LoadState.decode(bytes) : null;
        }
    }

    /// Replaces the state atomically and durably.
    void writeLoadState(LoadState state) throws IOException {
        disk.replace(file(LOAD_STATE), state.encode());
    }

    /// Deletes all files except those with the given numbers. The caller must hold the lock on the backend.
    void deleteAllExcept(Collection<Long> keptNumbers) throws IOException {
        for (var name : disk.exists(path) ? disk.list(path) : Set.<String>of()) {
            if (RUN_NAME_PATTERN.matcher(name).matches()) {
                long number = HexFormat.fromHexDigitsToLong(name, 0, name.length() - SUFFIX.length());
                nextNumber.accumulateAndGet(number + 1, Math::max);
                if (!keptNumbers.contains(number)) {
                    disk.delete(path.resolve(name));
                }
            }
        }
        if (!keptNumbers.contains(LOAD_STATE)) {
            delete(LOAD_STATE);
        }
    }

    void delete(long number) throws IOException {
        var replacement = Disk.replacementOf(file(number));
        if (number == LOAD_STATE && disk.exists(replacement)) {
            disk.delete(replacement);
        }
        if (disk.exists(file(number))) {
            disk.delete(file(number));
        }
    }

    /// Records that a block is unreadable or has a wrong checksum, and returns the exception to throw.
    CorruptionException markDamaged(Path file, long offset) {
        var corruption = new CorruptionException(
                file, offset, "read error or checksum mismatch in the key index; the next start rebuilds it");
        damage = corruption;
        if (damagedFiles.add(file)) {
            try {
                disk.delete(file);
            } catch (IOException e) {
                corruption.addSuppressed(e);
            }
        }
        return corruption;
    }

    /// Like [#markDamaged(Path,long)], for a run that cannot be opened.
    CorruptionException markDamaged(long number) {
        return markDamaged(file(number), -1);
    }

    /// Throws if any thread has found a damaged block.
    void requireIntact() throws CorruptionException {
        var corruption = damage;
        if (corruption != null) {
            throw corruption;
        }
    }

    /// Returns an unused number for a file, and creates the directory if necessary.
    long nextNumber() throws IOException {
        // The directory may exist without being durable, after a full disk or a kill.
        if (!durable) {
            disk.createDirectories(path);
            disk.syncDirectory(path.resolveSibling(""));
            durable = true;
        }
        return nextNumber.getAndIncrement();
    }

    /// Makes a synced file the run with an unused number, durably.
    void moveIn(Path from, long number) throws IOException {
        disk.rename(from, file(number));
        disk.syncDirectory(path);
    }

    NewRun create() throws IOException {
        long number = nextNumber();
        return new NewRun(number, disk.open(file(number), OpenMode.CREATE_NEW), null);
    }

    /// Creates a run with a [HashIndex], if that takes at most half of the memory that is left for those. The small
    /// runs that follow, which a lookup meets first, then get one too. [NewRun#checkpoint] must not be used.
    NewRun createHashed(long maxKeys) throws IOException {
        long number = nextNumber();
        var file = disk.open(file(number), OpenMode.CREATE_NEW);
        long bytes = HashIndex.bytesFor(maxKeys);
        if (2 * bytes > limits.hashIndexBytes() - usedHashIndexBytes.get()) {
            return new NewRun(number, file, null);
        }
        addHashIndexBytes(bytes);
        return new NewRun(number, file, new HashIndex(maxKeys));
    }

    void releaseHashIndex(@Nullable HashIndex hashIndex) {
        if (hashIndex != null) {
            addHashIndexBytes(-hashIndex.bytes());
        }
    }

    private synchronized void addHashIndexBytes(long bytes) {
        cache.setReservedBytes(usedHashIndexBytes.addAndGet(bytes));
    }

    /// A run that is being written. Closing it deletes the file unless [#finish] has returned a run.
    final class NewRun implements Closeable {
        private final long number;
        private final DiskFile file;
        private final @Nullable HashIndex hashIndex;
        private RunWriter writer;
        private boolean closed;

        private NewRun(long number, DiskFile file, @Nullable HashIndex hashIndex) {
            this.hashIndex = hashIndex;
            this.number = number;
            this.file = file;
            this.writer = new RunWriter(file, limits.blockBytes(), hashIndex);
        }

        private NewRun(Run existing) throws IOException {
            this.number = existing.number();
            this.file = existing.file();
            this.hashIndex = null;
            this.writer = RunWriter.appendingTo(existing, file, limits.blockBytes());
        }

        long number() {
            return number;
        }

        /// Returns the last entry that was added, or null.
        RunWriter.@Nullable Position last() {
            return writer.last();
        }

        /// Makes the entries so far durable as a complete run, to which [#add] and [IndexDirectory#reopen] append. The
        /// result borrows the file and must not be released. There must be an entry.
        Run checkpoint() throws IOException {
            var run = Objects.requireNonNull(complete(true));
            writer = RunWriter.appendingTo(run, file, limits.blockBytes());
            return run;
        }

        void add(EntryKey key, KeyVersion version) throws IOException {
            writer.add(key, version);
        }

        /// Makes the run durable and returns it, or null if it has no entry.
        @Nullable
        Run finish() throws IOException {
            return finish(true);
        }

        /// @param sync false for a run that no checkpoint will name
        @Nullable
        Run finish(boolean sync) throws IOException {
            var run = complete(sync);
            closed = run != null;
            return run;
        }

        private @Nullable Run complete(boolean sync) throws IOException {
            var footer = writer.finish();
            if (footer == null) {
                return null;
            }
            if (sync) {
                file.sync();
                disk.syncDirectory(path);
            }
            var root = Run.read(file, footer.root());
            if (root == null) {
                throw markDamaged(file.path(), footer.root().offset());
            }
            return new Run(IndexDirectory.this, number, file, footer, root, hashIndex);
        }

        /// Closes the file but leaves it for the next start to delete, because a failed member writes nothing.
        void abandon() throws IOException {
            if (!closed) {
                closed = true;
                releaseHashIndex(hashIndex);
                file.close();
            }
        }

        @Override
        public void close() throws IOException {
            if (!closed) {
                closed = true;
                releaseHashIndex(hashIndex);
                try (file) {
                    delete(number);
                }
            }
        }
    }
}

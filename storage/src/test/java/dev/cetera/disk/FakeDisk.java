package dev.cetera.disk;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A file system in memory that is as unkind as a real one may be, and the same each time for one seed. What
/// was not synced is lost in any combination when the power goes: each 512-byte sector by itself (in any of
/// the versions it had since the last sync), each file's size, each change to a directory that was not synced
/// itself.
///
/// Operations that change something are numbered from 1, over all files; [#failAt] names one of them.
/// Guarded by `this`.
public final class FakeDisk implements Disk {
    /// A change to directories that no [#syncDirectory] has confirmed. Creating has no `from`, deleting no
    /// `to`.
    private record DirectoryChange(
            @Nullable FakeDirectory fromDirectory,
            @Nullable String from,
            @Nullable FakeDirectory toDirectory,
            @Nullable String to,
            FakeNode node) {
        boolean touches(FakeDirectory directory) {
            return fromDirectory == directory || toDirectory == directory;
        }

        void applyTo(Function<FakeDirectory, Map<String, FakeNode>> entriesOf) {
            if (fromDirectory != null && from != null) {
                entriesOf.apply(fromDirectory).remove(from, node);
            }
            if (toDirectory != null && to != null) {
                entriesOf.apply(toDirectory).put(to, node);
            }
        }
    }

    private final Random random;
    private FakeDirectory root = new FakeDirectory();
    private final List<DirectoryChange> unsyncedChanges = new ArrayList<>();
    private final IdentityHashMap<FakeNode, EnumMap<LockKind, FakeFile>> locks = new IdentityHashMap<>();
    private final Map<Long, Fault> faults = new HashMap<>();
    private final Map<Path, String> modes = new HashMap<>();
    private final List<Predicate<Path>> skippedSyncs = new ArrayList<>();
    private final List<Predicate<Path>> unreadablePaths = new ArrayList<>();
    private final List<Predicate<Path>> failingSyncs = new ArrayList<>();
    private final List<Path> failedSyncs = new ArrayList<>();
    private long skippedSyncNumber;
    private long operations;
    private long syncs;
    private long reads;
    private long capacityBytes = Long.MAX_VALUE;
    private boolean poweredOff;

    public FakeDisk(long seed) {
        random = new Random(seed);
    }

    // ---- test controls ----

    /// Sets a directory's permissions.
    public synchronized void mode(Path directory, String mode) {
        modes.put(directory, mode);
    }

    /// Returns the disk after a power loss, and powers this one off. Each call returns another possible outcome.
    public synchronized FakeDisk crash() {
        poweredOff = true;
        var newDisk = new FakeDisk(random.nextLong());
        var lossMode = FakeContent.LossMode.pick(random);
        var survivingEntries = new IdentityHashMap<FakeDirectory, Map<String, FakeNode>>();
        for (var change : unsyncedChanges) {
            if (lossMode.pick(random, 1) == 1) {
                change.applyTo(directory -> survivingEntries.computeIfAbsent(directory, d -> new TreeMap<>(d.durable)));
            }
        }
        newDisk.root = (FakeDirectory) survivor(root, lossMode, survivingEntries, new IdentityHashMap<>());
        return newDisk;
    }

    private FakeNode survivor(
            FakeNode node,
            FakeContent.LossMode lossMode,
            IdentityHashMap<FakeDirectory, Map<String, FakeNode>> survivingEntries,
            IdentityHashMap<FakeNode, FakeNode> copies) {
        var existing = copies.get(node);
        if (existing != null) {
            return existing;
        }
        return switch (node) {
            case FakeContent content -> {
                var survivingNode = content.afterPowerLoss(random, lossMode);
                copies.put(node, survivingNode);
                yield survivingNode;
            }
            case FakeDirectory directory -> {
                var survivingNode = new FakeDirectory();
                copies.put(node, survivingNode);
                survivingEntries
                        .getOrDefault(directory, directory.durable)
                        .forEach((name, child) ->
                                survivingNode.entries.put(name, survivor(child, lossMode, survivingEntries, copies)));
                survivingNode.durable.putAll(survivingNode.entries);
                yield survivingNode;
            }
        };
    }

    /// Returns the disk after kill -9: all writes are visible, but unsynced ones stay unsynced. Powers this one
    /// off.
    public synchronized FakeDisk kill() {
        poweredOff = true;
        return copy();
    }

    /// Returns a copy with the same contents and the same unsynced state.
    public synchronized FakeDisk copy() {
        var newDisk = new FakeDisk(random.nextLong());
        var copies = new IdentityHashMap<FakeNode, FakeNode>();
        newDisk.root = (FakeDirectory) copy(root, copies);
        for (var change : unsyncedChanges) {
            newDisk.unsyncedChanges.add(new DirectoryChange(
                    change.fromDirectory == null ? null : (FakeDirectory) copy(change.fromDirectory, copies),
                    change.from,
                    change.toDirectory == null ? null : (FakeDirectory) copy(change.toDirectory, copies),
                    change.to,
                    copy(change.node, copies)));
        }
        newDisk.capacityBytes = capacityBytes;
        return newDisk;
    }

    private static FakeNode copy(FakeNode node, IdentityHashMap<FakeNode, FakeNode> copies) {
        var existing = copies.get(node);
        if (existing != null) {
            return existing;
        }
        return switch (node) {
            case FakeContent content -> {
                var copy = content.copy();
                copies.put(node, copy);
                yield copy;
            }
            case FakeDirectory directory -> {
                var copy = new FakeDirectory();
                copies.put(node, copy);
                directory.entries.forEach((name, child) -> copy.entries.put(name, copy(child, copies)));
                directory.durable.forEach((name, child) -> copy.durable.put(name, copy(child, copies)));
                yield copy;
            }
        };
    }

    /// How many changing operations there were: opens that create, writes, truncations, allocations, syncs,
    /// renames, deletions, new directories, directory syncs.
    public synchronized long operations() {
        return operations;
    }

    /// Lets the operation of that number fail, counted as [#operations] does; the next one is `operations() +
    /// 1`.
    public synchronized void failAt(long operationNumber, Fault fault) {
        faults.put(operationNumber, fault);
    }

    /// How many syncs there were, of files and directories.
    public synchronized long syncs() {
        return syncs;
    }

    /// Returns the number of reads of files, other than through mapped memory.
    public synchronized long reads() {
        return reads;
    }

    /// Makes the n-th sync from now (1 is the next) report success without syncing.
    public synchronized void skipSync(long n) {
        skippedSyncNumber = syncs + n;
    }

    /// Makes the syncs of these paths report success without syncing.
    public synchronized void skipSyncs(Predicate<Path> paths) {
        skippedSyncs.add(paths);
    }

    /// The next sync of one of these files fails, as by [Fault#IO_ERROR].
    public synchronized void failNextSync(Predicate<Path> paths) {
        failingSyncs.add(paths);
    }

    /// Files of which a sync failed.
    public synchronized List<Path> failedSyncs() {
        return List.copyOf(failedSyncs);
    }

    /// Reads of these paths fail from now on. Mapped memory is not concerned.
    public synchronized void failReads(Predicate<Path> paths) {
        unreadablePaths.add(paths);
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        return capacityBytes == Long.MAX_VALUE ? capacityBytes : Math.max(0, capacityBytes - usedBytesOf(root));
    }

    /// The disk is full when its files fill that many bytes, counted in blocks of 4096.
    public synchronized void limitCapacity(long bytes) {
        capacityBytes = bytes;
    }

    /// Flips one bit of a file. The flip survives a power loss unless its sector is unsynced.
    public synchronized void flipBit(Path path, long position, int bit) throws IOException {
        content(path).flipBit(position, bit);
    }

    /// Puts a file there, durable, with the directories above it. Not counted as an operation.
    public synchronized void put(Path path, byte[] bytes) {
        var directory = root;
        for (var name : requireNonNull(path.getParent())) {
            var child = directory.entries.computeIfAbsent(name.toString(), _ -> new FakeDirectory());
            directory.durable.put(name.toString(), child);
            directory = (FakeDirectory) child;
        }
        var content = new FakeContent();
        content.write(ByteBuffer.wrap(bytes), 0);
        content.sync();
        directory.entries.put(path.getFileName().toString(), content);
        directory.durable.put(path.getFileName().toString(), content);
    }

    /// All bytes of a file as the process sees them.
    public synchronized byte[] bytes(Path path) throws IOException {
        var content = content(path);
        var bytes = new byte[Math.toIntExact(content.size())];
        content.read(ByteBuffer.wrap(bytes), 0);
        return bytes;
    }

    /// All files as the process sees them, also after its end.
    public synchronized SortedMap<Path, byte[]> files() {
        var files = new TreeMap<Path, byte[]>();
        collectFiles(Path.of("/"), root, files);
        return files;
    }

    private static void collectFiles(Path path, FakeNode node, SortedMap<Path, byte[]> files) {
        switch (node) {
            case FakeContent content -> {
                var bytes = new byte[Math.toIntExact(content.size())];
                content.read(ByteBuffer.wrap(bytes), 0);
                files.put(path, bytes);
            }
            case FakeDirectory directory ->
                directory.entries.forEach((name, child) -> collectFiles(path.resolve(name), child, files));
        }
    }

    /// Bytes that files fill, counted in blocks of 4096.
    public synchronized long usedBytes() {
        return usedBytesOf(root);
    }

    // ---- faults ----

    /// Counts an operation and lets it fail if it must. `partialEffect` is what a crash in its middle may have
    /// done.
    private void beginOperation(Path path, Runnable partialEffect) throws IOException {
        checkPoweredOn();
        operations++;
        var fault = faults.remove(operations);
        switch (fault) {
            case null -> {}
            case CRASH -> {
                partialEffect.run();
                poweredOff = true;
                throw new SimulatedCrash("operation " + operations + " on " + path);
            }
            case IO_ERROR -> throw ioError(path);
            case SHORT_WRITE -> {
                partialEffect.run();
                throw ioError(path);
            }
            case NO_SPACE -> throw diskFullError(path);
        }
    }

    private void maybeRun(Runnable change) {
        if (random.nextBoolean()) {
            change.run();
        }
    }

    private void checkPoweredOn() {
        if (poweredOff) {
            throw new SimulatedCrash("the disk is off");
        }
    }

    private void failSyncIfInjected(Path path) throws FileSystemException {
        if (failingSyncs.removeIf(matcher -> matcher.test(path))) {
            throw ioError(path);
        }
    }

    private static FileSystemException ioError(Path path) {
        return new FileSystemException(path.toString(), null, "Input/output error");
    }

    public static FileSystemException diskFullError(Path path) {
        return new DiskFullException(path, "No space left on device");
    }

    private boolean skipsSync(Path path) {
        syncs++;
        return syncs == skippedSyncNumber || skippedSyncs.stream().anyMatch(matcher -> matcher.test(path));
    }

    private void requireSpace(Path path, long growth) throws FileSystemException {
        if (capacityBytes != Long.MAX_VALUE && growth > 0 && usedBytesOf(root) + growth > capacityBytes) {
            throw diskFullError(path);
        }
    }

    private static long usedBytesOf(FakeNode node) {
        return switch (node) {
            case FakeContent content -> content.blockBytes();
            case FakeDirectory directory ->
                directory.entries.values().stream()
                        .mapToLong(FakeDisk::usedBytesOf)
                        .sum();
        };
    }

    // ---- names ----

    private @Nullable FakeNode find(@Nullable Path path) {
        FakeNode node = root;
        if (path == null) {
            return node;
        }
        for (var name : path) {
            if (!(node instanceof FakeDirectory directory)) {
                return null;
            }
            var child = directory.entries.get(name.toString());
            if (child == null) {
                return null;
            }
            node = child;
        }
        return node;
    }

    private FakeNode require(Path path) throws NoSuchFileException {
        var node = find(path);
        if (node == null) {
            throw new NoSuchFileException(path.toString());
        }
        return node;
    }

    private FakeContent content(Path path) throws IOException {
        if (require(path) instanceof FakeContent content) {
            return content;
        }
        throw new FileSystemException(path.toString(), null, "Is a directory");
    }

    private FakeDirectory directory(@Nullable Path path) throws IOException {
        var node = find(path);
        if (node == null) {
            throw new NoSuchFileException(String.valueOf(path));
        }
        if (node instanceof FakeDirectory directory) {
            return directory;
        }
        throw new NotDirectoryException(String.valueOf(path));
    }

    private static String name(Path path) {
        return path.getFileName().toString();
    }

    private void applyChange(DirectoryChange change) {
        change.applyTo(directory -> directory.entries);
        unsyncedChanges.add(change);
    }

    @Override
    public synchronized DiskFile open(Path path, OpenMode mode) throws IOException {
        checkPoweredOn();
        var node = find(path);
        switch (mode) {
            case READ, WRITE -> require(path);
            case CREATE, CREATE_NEW -> {
                if (node != null && mode == OpenMode.CREATE_NEW) {
                    throw new FileAlreadyExistsException(path.toString());
                }
                if (node == null) {
                    var directory = directory(path.getParent());
                    var create = new DirectoryChange(null, null, directory, name(path), new FakeContent());
                    beginOperation(path, () -> maybeRun(() -> applyChange(create)));
                    applyChange(create);
                }
            }
        }
        return new FakeFile(path, content(path), mode);
    }

    @Override
    public synchronized List<String> list(Path directory) throws IOException {
        checkPoweredOn();
        return List.copyOf(directory(directory).entries.keySet());
    }

    @Override
    public synchronized boolean exists(Path path) {
        checkPoweredOn();
        return find(path) != null;
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        checkPoweredOn();
        return find(path) instanceof FakeDirectory;
    }

    @Override
    public synchronized long size(Path path) throws IOException {
        checkPoweredOn();
        return content(path).size();
    }

    @Override
    public synchronized void createDirectories(Path path) throws IOException {
        checkPoweredOn();
        var directory = root;
        for (var name : path) {
            var child = directory.entries.get(name.toString());
            if (child == null) {
                child = new FakeDirectory();
                var create = new DirectoryChange(null, null, directory, name.toString(), child);
                beginOperation(path, () -> maybeRun(() -> applyChange(create)));
                applyChange(create);
            }
            if (!(child instanceof FakeDirectory subdirectory)) {
                throw new FileAlreadyExistsException(path.toString());
            }
            directory = subdirectory;
        }
    }

    @Override
    public synchronized String mode(Path directory) {
        return modes.getOrDefault(directory, OWNER_ONLY_MODE);
    }

    @Override
    public synchronized boolean isWritable(Path directory) {
        return mode(directory).startsWith("drw");
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        checkPoweredOn();
        var node = require(from);
        var target = directory(to.getParent());
        if (target.entries.get(name(to)) instanceof FakeDirectory existingDirectory
                && (!(node instanceof FakeDirectory) || !existingDirectory.entries.isEmpty())) {
            throw new DirectoryNotEmptyException(to.toString());
        }
        var rename = new DirectoryChange(directory(from.getParent()), name(from), target, name(to), node);
        beginOperation(from, () -> maybeRun(() -> applyChange(rename)));
        applyChange(rename);
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        checkPoweredOn();
        var node = require(path);
        if (node instanceof FakeDirectory directory && !directory.entries.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        var delete = new DirectoryChange(directory(path.getParent()), name(path), null, null, node);
        beginOperation(path, () -> maybeRun(() -> applyChange(delete)));
        applyChange(delete);
    }

    @Override
    public synchronized void syncDirectory(Path path) throws IOException {
        checkPoweredOn();
        var directory = directory(path);
        if (!isWritable(path)) {
            throw new FileSystemException(path.toString(), null, "Invalid argument");
        }
        beginOperation(path, () -> {});
        if (skipsSync(path)) {
            return;
        }
        for (var change : unsyncedChanges) {
            if (change.touches(directory)) {
                change.applyTo(changedDirectory -> changedDirectory.durable);
            }
        }
        unsyncedChanges.removeIf(change -> change.touches(directory));
    }

    /// An open file. It keeps its content when the path is renamed or deleted.
    private final class FakeFile implements DiskFile {
        private final Path path;
        private final FakeContent content;
        private final OpenMode mode;
        private boolean closed;

        FakeFile(Path path, FakeContent content, OpenMode mode) {
            this.path = path;
            this.content = content;
            this.mode = mode;
        }

        private void checkOpen() throws IOException {
            checkPoweredOn();
            if (closed) {
                throw new ClosedChannelException();
            }
        }

        private void checkWritable() throws IOException {
            checkOpen();
            if (mode == OpenMode.READ) {
                throw new FileSystemException(path.toString(), null, "Bad file descriptor");
            }
        }

        @Override
        public Path path() {
            return path;
        }

        @Override
        public long size() throws IOException {
            synchronized (FakeDisk.this) {
                checkOpen();
                return content.size();
            }
        }

        @Override
        public int read(ByteBuffer dst, long position) throws IOException {
            synchronized (FakeDisk.this) {
                checkOpen();
                if (unreadablePaths.stream().anyMatch(matcher -> matcher.test(path))) {
                    throw ioError(path);
                }
                reads++;
                return content.read(dst, position);
            }
        }

        @Override
        public void write(ByteBuffer src, long position) throws IOException {
            synchronized (FakeDisk.this) {
                checkWritable();
                beginOperation(path, () -> {
                    // Whole sectors, as a page of the cache is never written back in the middle of a change.
                    long end = position + random.nextInt(src.remaining() + 1);
                    int partialLength = (int) Math.max(0, end - end % FakeContent.SECTOR_BYTES - position);
                    content.write(src.slice(src.position(), partialLength), position);
                });
                requireSpace(path, content.additionalBytes(position, position + src.remaining()));
                content.write(src, position);
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (FakeDisk.this) {
                checkWritable();
                beginOperation(path, () -> maybeRun(() -> content.truncate(size)));
                content.truncate(size);
            }
        }

        @Override
        public void allocate(long size) throws IOException {
            synchronized (FakeDisk.this) {
                checkWritable();
                beginOperation(path, () -> maybeRun(() -> content.allocate(size)));
                requireSpace(path, content.additionalBytes(0, size));
                content.allocate(size);
            }
        }

        @Override
        public void sync() throws IOException {
            synchronized (FakeDisk.this) {
                checkOpen();
                try {
                    beginOperation(path, () -> {});
                    failSyncIfInjected(path);
                } catch (IOException e) {
                    content.failSync();
                    failedSyncs.add(path);
                    throw e;
                }
                if (!skipsSync(path)) {
                    content.sync();
                }
            }
        }

        @Override
        public boolean tryLock(LockKind kind) throws IOException {
            synchronized (FakeDisk.this) {
                checkOpen();
                var holders = locks.computeIfAbsent(content, _ -> new EnumMap<>(LockKind.class));
                return holders.computeIfAbsent(kind, _ -> this) == this;
            }
        }

        @Override
        public MemorySegment map(long length, Arena arena) throws IOException {
            synchronized (FakeDisk.this) {
                checkOpen();
                if (length > content.size()) {
                    throw new FileSystemException(path.toString(), null, "mapped beyond its end");
                }
                return content.map(length, arena);
            }
        }

        @Override
        public void close() {
            synchronized (FakeDisk.this) {
                closed = true;
                var holders = locks.get(content);
                if (holders != null) {
                    holders.values().removeIf(holder -> holder == this);
                    if (holders.isEmpty()) {
                        locks.remove(content);
                    }
                }
            }
        }
    }
}

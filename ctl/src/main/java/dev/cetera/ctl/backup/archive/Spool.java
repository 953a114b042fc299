package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.LockKind;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The log objects that wait for their upload, as durable files with their final names and bytes. The newest uploaded
/// one stays too: it tells a restarted recorder where the log ends and that it was the active one, even while the
/// store is down. One thread adds objects and another uploads them. Guarded by `this`.
final class Spool implements Closeable {
    /// The least size that an object counts as, which bounds the number of objects.
    private static final long MIN_OBJECT_BYTES = 64 << 10;

    private static final String TEMPORARY_NAME = "object.part";

    /// A spooled object.
    record Entry(LogName name, Envelope envelope) {}

    private final Disk disk;
    private final Path directory;
    private final DiskFile lock;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    /// The last object that is known to be in the store.
    private Envelope lastStored = Envelope.NONE;

    /// The counted size of the entries after `lastStored`. Volatile, so that reading it never waits for the disk.
    private volatile long pendingBytes;

    private Spool(Disk disk, Path directory, DiskFile lock) {
        this.disk = disk;
        this.directory = directory;
        this.lock = lock;
    }

    /// Opens the first of the directories `NAME-1`, `NAME-2`, ... below `root` that no other recorder has locked.
    static Spool open(Disk disk, Path root, SpoolName name) throws IOException {
        for (int number = 1; ; number++) {
            var directory = root.resolve(name.directory(number));
            DirectoryStore.createDurably(disk, directory);
            var spool = tryOpen(disk, directory);
            if (spool != null) {
                return spool;
            }
        }
    }

    /// Opens a directory, or returns null if another recorder has locked it.
    static @Nullable Spool tryOpen(Disk disk, Path directory) throws IOException {
        var spool = new Spool(disk, directory, disk.open(directory.resolve(DirectoryStore.LOCK), OpenMode.CREATE));
        try {
            if (spool.lock.tryLock(LockKind.FLOCK)) {
                spool.load();
                return spool;
            }
        } catch (IOException e) {
            spool.close();
            throw e;
        }
        spool.close();
        return null;
    }

    /// Keeps the objects up to the first that is damaged or does not follow the one before it.
    private synchronized void load() throws IOException {
        var files = new DirectoryStore(disk, directory);
        boolean intact = true;
        for (var name : LogName.list(files, 0)) {
            var envelope = Envelope.read(files, name);
            intact &= !envelope.damaged()
                    && (entries.isEmpty() || entries.getLast().envelope.id() == envelope.previousId());
            if (intact) {
                entries.add(new Entry(name, envelope));
            } else {
                files.delete(name.text());
            }
        }
        // This also makes a killed recorder's last rename durable.
        files.delete(TEMPORARY_NAME);
        updatePendingBytes();
    }

    Path directory() {
        return directory;
    }

    /// Writes an object's body at [Envelope#BYTES], and returns its envelope.
    interface Body {
        Envelope writeTo(DiskFile file) throws IOException;
    }

    /// Adds the next object and returns its envelope.
    Envelope add(LogName name, Body body) throws IOException {
        var temporary = directory.resolve(TEMPORARY_NAME);
        Envelope envelope;
        try (var file = disk.open(temporary, OpenMode.CREATE)) {
            file.truncate(0);
            envelope = body.writeTo(file);
            file.write(envelope.encode(), 0);
            file.sync();
        }
        disk.rename(temporary, directory.resolve(name.text()));
        disk.syncDirectory(directory);
        synchronized (this) {
            entries.add(new Entry(name, envelope));
            updatePendingBytes();
        }
        return envelope;
    }

    /// Moves the objects of another spool here, and empties it. Unless this spool is empty, the other must
    /// [continue][#continues] its last object. The oldest object goes first, so that this still holds after a
    /// crash.
    synchronized void takeOver(Spool other) throws IOException {
        for (var entry : other.entries()) {
            if (entries.isEmpty()
                    || entry.envelope.sequence() > entries.getLast().envelope.sequence()) {
                disk.rename(other.directory.resolve(entry.name.text()), directory.resolve(entry.name.text()));
                disk.syncDirectory(directory);
                disk.syncDirectory(other.directory);
                entries.add(entry);
            }
        }
        updatePendingBytes();
        other.clear();
    }

    private synchronized List<Entry> entries() {
        return List.copyOf(entries);
    }

    DiskFile read(Entry entry) throws IOException {
        return disk.open(directory.resolve(entry.name.text()), OpenMode.READ);
    }

    synchronized Optional<Envelope> first() {
        return Optional.ofNullable(entries.peekFirst()).map(Entry::envelope);
    }

    synchronized Optional<Envelope> last() {
        return Optional.ofNullable(entries.peekLast()).map(Entry::envelope);
    }

    /// Whether an object is one of the spool's, or the one that they follow.
    synchronized boolean continues(Envelope other) {
        return entries.stream()
                .map(Entry::envelope)
                .anyMatch(spooled -> (spooled.sequence() == other.sequence() && spooled.id() == other.id())
                        || (spooled.sequence() == other.sequence() + 1 && spooled.previousId() == other.id()));
    }

    /// Returns the oldest object that is not known to be in the store.
    synchronized Optional<Entry> nextPending() {
        return pending().findFirst();
    }

    long pendingBytes() {
        return pendingBytes;
    }

    private synchronized void updatePendingBytes() {
        pendingBytes = pending()
                .mapToLong(entry -> Math.max(MIN_OBJECT_BYTES, Envelope.BYTES + entry.envelope.bodyBytes()))
                .sum();
        notifyAll();
    }

    private Stream<Entry> pending() {
        return entries.stream().filter(entry -> entry.envelope.sequence() > lastStored.sequence());
    }

    synchronized Envelope lastStored() {
        return lastStored;
    }

    /// Records the store's last object, which the spool [continues][#continues], and deletes those before it.
    synchronized void markStored(Envelope last) throws IOException {
        lastStored = last;
        updatePendingBytes();
        while (!entries.isEmpty() && entries.getFirst().envelope.sequence() < last.sequence()) {
            delete(entries.getFirst());
            entries.removeFirst();
        }
    }

    /// Waits for at most `timeout` until a condition on the spool holds.
    synchronized void await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean() && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
    }

    synchronized void clear() throws IOException {
        lastStored = Envelope.NONE;
        while (!entries.isEmpty()) {
            delete(entries.getLast());
            entries.removeLast();
        }
        updatePendingBytes();
    }

    /// Syncs each deletion, so that the files are consecutive after any crash.
    private void delete(Entry entry) throws IOException {
        new DirectoryStore(disk, directory).delete(entry.name.text());
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}

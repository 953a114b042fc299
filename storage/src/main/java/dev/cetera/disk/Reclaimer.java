package dev.cetera.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Gives the space of large deleted files back little by little. A file system frees all of a file when it is closed
/// for the last time, and where it tells the device of that (`discard`, as in most clouds) every sync waits meanwhile:
/// half a second for a gigabyte. So such a file is kept open, and cut shorter in small steps.
///
/// A file is cut only if nobody else has it open, and it has no name, nor can get one back by a loss of power: nothing
/// is touched that could still be read. The end of the process frees what is left. Whatever goes wrong here, and on
/// other systems than Linux, a file is simply closed. Shared: guarded by its own lock, which is not held while the disk
/// works.
public final class Reclaimer implements Closeable {
    /// Up to here a file is freed at once.
    static final long SMALL_BYTES = 16 << 20;

    /// 16 MiB a second. Syncs beside it waited some 25 ms on a virtual disk; 50 ms at 40 MiB, over 100 at 80.
    static final long STEP_BYTES = 4 << 20;

    private static final long PAUSE_NANOS = 250_000_000;

    /// A step is at least this part of all that is held, so that it keeps up with any rate of deletion.
    private static final int MOST_STEPS = 256;

    /// Files are held only while this many times their size is free, or their size plus [#RESERVE_BYTES].
    static final int ROOM_FACTOR = 8;

    /// More than a member writes between two steps. By the factor alone, a backend of 8 GB would need 64 GB of free
    /// space, or else be freed at once, which stalls the disk for seconds.
    static final long RESERVE_BYTES = 4L << 30;

    /// A deleted file and its remaining length.
    ///
    /// @param forGood whether its directory has been synced since the deletion
    private record DeletedFile(int fd, Path path, long bytes, boolean forGood) {}

    private final Executor afterPause;
    private final ToLongFunction<Path> freeBytesIn;
    private final Consumer<IOException> failed;

    @GuardedBy("this")
    private final ArrayDeque<DeletedFile> waiting = new ArrayDeque<>();

    /// Whether a step is due or under way.
    @GuardedBy("this")
    private boolean working;

    @GuardedBy("this")
    private boolean closed;

    /// It has a thread only while it holds something.
    ///
    /// @param failed told when a file could not be cut or closed, by which nothing is lost
    public Reclaimer(Consumer<IOException> failed) {
        this(Reclaimer::afterPause, directory -> directory.toFile().getUsableSpace(), failed);
    }

    Reclaimer(Executor afterPause, ToLongFunction<Path> freeBytesIn, Consumer<IOException> failed) {
        this.afterPause = afterPause;
        this.freeBytesIn = freeBytesIn;
        this.failed = failed;
    }

    private static void afterPause(Runnable step) {
        Thread.ofPlatform().name("reclaim").daemon().start(() -> {
            LockSupport.parkNanos(PAUSE_NANOS);
            step.run();
        });
    }

    /// The machine's own file system, on which a file that is deleted or replaced while it is open for writing comes
    /// here when it is closed.
    public Disk disk() {
        return new RealDisk(Posix.AVAILABLE, this::closeOrHold);
    }

    private void closeOrHold(int fd, Path path) throws IOException {
        boolean held = false;
        try {
            var file = new DeletedFile(fd, path, Posix.size(fd, path), false);
            held = file.bytes > SMALL_BYTES
                    && hasRoomFor(file)
                    && Posix.isNameless(fd)
                    && Posix.isOnlyOpenAs(fd)
                    && hold(file);
        } catch (IOException e) {
            failed.accept(e);
        } finally {
            if (!held) {
                Posix.close(fd, path);
            }
        }
    }

    /// Beside those that wait.
    private boolean hasRoomFor(DeletedFile file) {
        long held = file.bytes + waitingBytes();
        long free = freeBytesIn.applyAsLong(directoryOf(file));
        return held <= Math.max(free / ROOM_FACTOR, free - RESERVE_BYTES);
    }

    private static Path directoryOf(DeletedFile file) {
        return file.path.toAbsolutePath().resolveSibling("");
    }

    private synchronized long waitingBytes() {
        return waiting.stream().mapToLong(DeletedFile::bytes).sum();
    }

    private synchronized boolean hold(DeletedFile file) {
        if (closed || !(working || stepLater())) {
            return false;
        }
        waiting.add(file);
        return true;
    }

    /// @return false when the system gives no thread for it
    private synchronized boolean stepLater() {
        try {
            afterPause.execute(this::step);
            working = true;
        } catch (OutOfMemoryError _) {
            working = false;
        }
        return working;
    }

    private synchronized @Nullable DeletedFile next() {
        return waiting.poll();
    }

    /// One piece; before it all files that there is no room for any more.
    private void step() {
        try {
            var file = next();
            while (file != null && !hasRoomFor(file)) {
                free(file);
                file = next();
            }
            if (file != null) {
                cut(file);
            }
        } finally {
            if (!goOn()) {
                freeAll();
            }
        }
    }

    private void cut(DeletedFile file) {
        long left = file.bytes - Math.max(STEP_BYTES, (file.bytes + waitingBytes()) / MOST_STEPS);
        try {
            if (left > 0) {
                if (!file.forGood) {
                    Posix.syncDirectory(directoryOf(file));
                }
                Posix.truncate(file.fd, left, file.path);
                if (putBack(new DeletedFile(file.fd, file.path, left, true))) {
                    return;
                }
            }
        } catch (IOException e) {
            failed.accept(e);
        }
        free(file);
    }

    private synchronized boolean putBack(DeletedFile file) {
        if (!closed) {
            waiting.addFirst(file);
        }
        return !closed;
    }

    /// @return false when files wait, and no step will come
    private synchronized boolean goOn() {
        working = false;
        return waiting.isEmpty() || stepLater();
    }

    private void freeAll() {
        for (var file = next(); file != null; file = next()) {
            free(file);
        }
    }

    private void free(DeletedFile file) {
        try {
            Posix.close(file.fd, file.path);
        } catch (IOException e) {
            failed.accept(e);
        }
    }

    /// Frees what is held, and from now on every file at once. A step that is due or under way is not waited for.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        freeAll();
    }
}

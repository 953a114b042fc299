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

/// Frees the space of large deleted files gradually. A file system frees a whole file on its last close. With the
/// `discard` mount option, which most clouds use, this blocks every sync for about half a second per gigabyte. This
/// class therefore keeps such a file open and truncates it in small steps.
///
/// A file is truncated only if it is not open elsewhere and its deletion is durable, so no readable data is affected.
/// Process exit frees whatever remains. After any error, and on systems other than Linux, the file is simply closed.
///
/// Thread-safe: guarded by `this`, which is not held during I/O.
public final class Reclaimer implements Closeable {
    /// Files up to this size are freed immediately.
    static final long MAX_IMMEDIATE_BYTES = 16 << 20;

    /// The minimum step, which yields 16 MiB/s. On a virtual disk, concurrent syncs took about 25 ms at this rate,
    /// 50 ms at 40 MiB/s, and over 100 ms at 80 MiB/s.
    static final long STEP_BYTES = 4 << 20;

    private static final long PAUSE_NANOS = 250_000_000;

    /// A step frees at least the size of the files queued behind the current one, divided by this number. It thus
    /// keeps up with any rate of deletion, while a single file of any size is freed at the minimum rate.
    private static final int MAX_STEPS = 256;

    /// Files are held only while the free space is at least this multiple of their size, or [#RESERVE_BYTES].
    static final int FREE_SPACE_FACTOR = 8;

    /// More than a member writes between two steps. By the factor alone, a backend of 8 GB would need 64 GB of free
    /// space, or else be freed at once, which stalls the disk for seconds.
    static final long RESERVE_BYTES = 4L << 30;

    /// A deleted file and its remaining length.
    ///
    /// @param isDeletionDurable whether its directory has been synced since the deletion
    private record DeletedFile(int fd, Path path, long bytes, boolean isDeletionDurable) {}

    private final Executor stepExecutor;
    private final ToLongFunction<Path> freeSpaceOf;
    private final Consumer<IOException> errorHandler;

    @GuardedBy("this")
    private final ArrayDeque<DeletedFile> queue = new ArrayDeque<>();

    /// Whether a step is scheduled or running.
    @GuardedBy("this")
    private boolean scheduled;

    @GuardedBy("this")
    private boolean closed;

    /// Creates a reclaimer, which uses a thread only while it holds files.
    ///
    /// @param errorHandler called when a file cannot be truncated or closed; no data is lost in that case
    public Reclaimer(Consumer<IOException> errorHandler) {
        this(Reclaimer::runAfterPause, directory -> directory.toFile().getUsableSpace(), errorHandler);
    }

    Reclaimer(Executor stepExecutor, ToLongFunction<Path> freeSpaceOf, Consumer<IOException> errorHandler) {
        this.stepExecutor = stepExecutor;
        this.freeSpaceOf = freeSpaceOf;
        this.errorHandler = errorHandler;
    }

    private static void runAfterPause(Runnable step) {
        Thread.ofPlatform().name("reclaim").daemon().start(() -> {
            LockSupport.parkNanos(PAUSE_NANOS);
            step.run();
        });
    }

    /// Returns the real file system, with this reclaimer attached. A file that is deleted or replaced while open
    /// for writing is passed to the reclaimer when it is closed.
    public Disk disk() {
        return new RealDisk(Posix.AVAILABLE, this::closeOrHold);
    }

    private void closeOrHold(int fd, Path path) throws IOException {
        boolean held = false;
        try {
            var file = new DeletedFile(fd, path, Posix.size(fd, path), false);
            held = file.bytes > MAX_IMMEDIATE_BYTES
                    && hasSpaceFor(file)
                    && Posix.isUnlinked(fd)
                    && Posix.isSoleReference(fd)
                    && hold(file);
        } catch (IOException e) {
            errorHandler.accept(e);
        } finally {
            if (!held) {
                Posix.close(fd, path);
            }
        }
    }

    /// Returns whether there is enough free disk space to hold this file in addition to the queued ones.
    private boolean hasSpaceFor(DeletedFile file) {
        long heldBytes = file.bytes + queuedBytes();
        long free = freeSpaceOf.applyAsLong(directoryOf(file));
        return free >= RESERVE_BYTES || heldBytes <= free / FREE_SPACE_FACTOR;
    }

    private static Path directoryOf(DeletedFile file) {
        return file.path.toAbsolutePath().resolveSibling("");
    }

    private synchronized long queuedBytes() {
        return queue.stream().mapToLong(DeletedFile::bytes).sum();
    }

    private synchronized boolean hold(DeletedFile file) {
        if (closed || !(scheduled || scheduleStep())) {
            return false;
        }
        queue.add(file);
        return true;
    }

    /// Schedules the next step. Returns false if no thread can be started.
    private synchronized boolean scheduleStep() {
        try {
            stepExecutor.execute(this::step);
            scheduled = true;
        } catch (OutOfMemoryError _) {
            scheduled = false;
        }
        return scheduled;
    }

    private synchronized @Nullable DeletedFile pollQueue() {
        return queue.poll();
    }

    /// Truncates the first queued file by one step, after closing the files that can no longer be held for lack of
    /// space.
    private void step() {
        try {
            var file = pollQueue();
            while (file != null && !hasSpaceFor(file)) {
                free(file);
                file = pollQueue();
            }
            if (file != null) {
                truncateStep(file);
            }
        } finally {
            if (!rescheduleIfNeeded()) {
                freeAll();
            }
        }
    }

    private void truncateStep(DeletedFile file) {
        long remaining = file.bytes - Math.max(STEP_BYTES, queuedBytes() / MAX_STEPS);
        try {
            if (remaining > 0) {
                if (!file.isDeletionDurable) {
                    Posix.syncDirectory(directoryOf(file));
                }
                Posix.truncate(file.fd, remaining, file.path);
                if (requeue(new DeletedFile(file.fd, file.path, remaining, true))) {
                    return;
                }
            }
        } catch (IOException e) {
            errorHandler.accept(e);
        }
        free(file);
    }

    private synchronized boolean requeue(DeletedFile file) {
        if (!closed) {
            queue.addFirst(file);
        }
        return !closed;
    }

    /// Schedules another step if files remain. Returns false if that fails.
    private synchronized boolean rescheduleIfNeeded() {
        scheduled = false;
        return queue.isEmpty() || scheduleStep();
    }

    private void freeAll() {
        for (var file = pollQueue(); file != null; file = pollQueue()) {
            free(file);
        }
    }

    private void free(DeletedFile file) {
        try {
            Posix.close(file.fd, file.path);
        } catch (IOException e) {
            errorHandler.accept(e);
        }
    }

    /// Frees all held files, and from now on frees every file immediately. Does not wait for a scheduled or running
    /// step.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        freeAll();
    }
}

package dev.cetera.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A blocking iterator over the batches of a watch. [#next] blocks; an interrupt ends the wait but not the watch. Any
/// thread may close the iterator, which ends the iteration.
///
/// ```java
/// try (var batches = client.watch().open(KeyRange.prefix("jobs/"), WatchOption.DEFAULTS)) {
///     for (var batch : (Iterable<WatchBatch>) () -> batches) {
///         batch.events().forEach(event -> start(event.key()));
///     }
/// }
/// ```
public final class WatchIterator implements Iterator<WatchBatch>, AutoCloseable {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Watcher watcher;
    private @Nullable WatchBatch buffered;

    WatchIterator(Function<Runnable, Watcher> factory) {
        this.watcher = factory.apply(this::signal);
    }

    Watching watcher() {
        return watcher;
    }

    /// Returns the first revision that the client has not received for this watch; 0 if the watch has no start
    /// revision and has not been created. Once the iterator has thrown the cause of its end, it has returned all
    /// earlier events.
    public long resumeRevision() {
        return watcher.nextRevision();
    }

    private void signal() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// Blocks until the next batch arrives. Returns false if the iterator was closed.
    ///
    /// @throws EtcdException if the watch terminated on its own or the thread was interrupted
    @Override
    public boolean hasNext() {
        lock.lock();
        try {
            while (buffered == null) {
                var batch = pollOrThrow();
                if (batch == null && watcher.isReleased()) {
                    return false;
                }
                buffered = batch;
                if (buffered == null) {
                    changed.await();
                }
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public WatchBatch next() {
        lock.lock();
        try {
            if (!hasNext() || buffered == null) {
                throw new NoSuchElementException("the watch is closed");
            }
            var batch = buffered;
            buffered = null;
            return batch;
        } finally {
            lock.unlock();
        }
    }

    /// Waits up to the timeout for the next batch. Returns empty on timeout or if the iterator was closed.
    public Optional<WatchBatch> poll(Duration timeout) {
        long remainingNanos = timeout.toNanos();
        lock.lock();
        try {
            while (buffered == null) {
                buffered = pollOrThrow();
                if (buffered == null) {
                    if (remainingNanos <= 0 || watcher.isReleased()) {
                        return Optional.empty();
                    }
                    remainingNanos = changed.awaitNanos(remainingNanos);
                }
            }
            var batch = buffered;
            buffered = null;
            return Optional.of(batch);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CanceledException(EtcdException.Fate.NOT_APPLIED);
        } finally {
            lock.unlock();
        }
    }

    /// Returns the next batch without blocking, or null. Throws if the watch has terminated and no batch remains.
    private @Nullable WatchBatch pollOrThrow() {
        var batch = watcher.poll();
        if (batch == null) {
            var endCause = watcher.end();
            // A last batch may have arrived between the poll and the check for the end.
            batch = endCause == null ? null : watcher.poll();
            if (endCause != null && batch == null && !watcher.isReleased()) {
                throw endCause;
            }
        }
        return batch;
    }

    @Override
    public void close() {
        watcher.close();
        signal();
    }
}

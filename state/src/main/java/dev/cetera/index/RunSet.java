package dev.cetera.index;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// The runs that make up the index on disk at one time. It keeps their files open until its reference count drops to
/// zero, even if a merge has deleted them. Thread-safe.
final class RunSet {
    private final List<Run> runs;
    private final long revision;
    private final long purgedRevision;
    private final AtomicInteger refCount = new AtomicInteger(1);

    /// Retains the runs. The set starts with a reference count of one.
    ///
    /// @param runs newest first
    /// @param revision see [Checkpoint]
    /// @param purgedRevision see [Checkpoint]
    RunSet(List<Run> runs, long revision, long purgedRevision) {
        this.runs = List.copyOf(runs);
        this.revision = revision;
        this.purgedRevision = purgedRevision;
        runs.forEach(Run::retain);
    }

    List<Run> runs() {
        return runs;
    }

    long revision() {
        return revision;
    }

    long purgedRevision() {
        return purgedRevision;
    }

    long entries() {
        return runs.stream().mapToLong(run -> run.footer().entries()).sum();
    }

    long fileBytes() {
        return runs.stream().mapToLong(Run::fileBytes).sum();
    }

    /// Increments the reference count. Returns false if it has already dropped to zero.
    boolean retain() {
        for (int count = refCount.get(); count > 0; count = refCount.get()) {
            if (refCount.compareAndSet(count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    void release() {
        if (refCount.decrementAndGet() == 0) {
            runs.forEach(Run::release);
        }
    }

    boolean isReleased() {
        return refCount.get() == 0;
    }
}

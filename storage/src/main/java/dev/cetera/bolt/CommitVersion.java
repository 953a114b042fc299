package dev.cetera.bolt;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;

/// One commit as seen by readers. It stays alive while it is the newest commit or a transaction uses it. Thread-safe
/// through an atomic reference count.
final class CommitVersion {
    private final Meta meta;
    private final Pages pages;
    private final Pages lookupPages;
    private final Mapping mapping;
    private final AtomicInteger refCount = new AtomicInteger(1);
    private volatile long heldPages;

    /// Takes ownership of one reference to the mapping. The version starts with a reference count of one.
    CommitVersion(Path path, Meta meta, Mapping mapping) {
        this.meta = meta;
        this.pages = new Pages(path, mapping.segment(), meta.pageSize(), meta.highWater());
        this.lookupPages = new Pages(path, mapping.lookupSegment(), meta.pageSize(), meta.highWater());
        this.mapping = mapping;
    }

    Meta meta() {
        return meta;
    }

    Pages pages() {
        return pages;
    }

    /// Returns the same pages as [#pages], for scattered reads.
    Pages lookupPages() {
        return lookupPages;
    }

    Mapping mapping() {
        return mapping;
    }

    /// Increments the reference count. Returns false if it has already dropped to zero.
    boolean retain() {
        while (true) {
            int current = refCount.get();
            if (current == 0) {
                return false;
            }
            if (refCount.compareAndSet(current, current + 1)) {
                return true;
            }
        }
    }

    void release() {
        int remaining = refCount.decrementAndGet();
        if (remaining == 0) {
            mapping.release();
        } else if (remaining < 0) {
            throw new IllegalStateException("closed twice");
        }
    }

    boolean isAlive() {
        return refCount.get() > 0;
    }

    int refCount() {
        return refCount.get();
    }

    void setHeldPages(long pageCount) {
        heldPages = pageCount;
    }

    /// See [ReadTx#heldBytes].
    long heldBytes() {
        return heldPages * meta.pageSize();
    }
}

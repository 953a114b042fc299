package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicInteger;

/// A memory mapping of the file, unmapped when the last version that uses it is released. Thread-safe through an atomic
/// reference count.
///
/// From 1 GiB on, the backend is mapped twice: with readahead for scans, and without for lookups. A page that both have
/// touched counts twice in the resident size, but is in memory once.
final class Mapping {
    /// From this size on, the file is mapped a second time for lookups. Readahead speeds up a scan, but makes a lookup
    /// read a hundred pages, which evict others when the file is larger than the page cache.
    private static final long LARGE_BYTES = 1L << 30;

    private final OpenFile file;
    private final Arena arena;
    private final MemorySegment segment;
    private final MemorySegment lookupSegment;
    private final AtomicInteger refCount = new AtomicInteger(1);

    private Mapping(OpenFile file, Arena arena, MemorySegment segment, MemorySegment lookupSegment) {
        this.file = file;
        this.arena = arena;
        this.segment = segment;
        this.lookupSegment = lookupSegment;
    }

    /// Maps the file. The mapping starts with a reference count of one.
    @SuppressWarnings("MustBeClosedChecker") // closed by the last release
    static Mapping of(OpenFile file, long bytes) throws IOException {
        var arena = Arena.ofShared();
        Mapping mapping = null;
        try {
            var segment = file.file().map(bytes, arena);
            var lookupSegment = bytes < LARGE_BYTES ? segment : file.file().mapWithoutReadahead(bytes, arena);
            mapping = new Mapping(file, arena, segment, lookupSegment);
        } finally {
            if (mapping == null) {
                arena.close();
            }
        }
        file.retain();
        return mapping;
    }

    /// Returns the same bytes as [#segment], for scattered reads.
    MemorySegment lookupSegment() {
        return lookupSegment;
    }

    MemorySegment segment() {
        return segment;
    }

    boolean isDatabaseClosed() {
        return file.databaseClosed;
    }

    Mapping retain() {
        refCount.incrementAndGet();
        return this;
    }

    void release() {
        if (refCount.decrementAndGet() == 0) {
            arena.close();
            file.release();
        }
    }

    /// The file, kept open while the [Bolt] or a mapping references it. Thread-safe through an atomic reference count.
    static final class OpenFile {
        private final DiskFile file;
        private final AtomicInteger refCount = new AtomicInteger(1);
        private volatile boolean databaseClosed;

        OpenFile(DiskFile file) {
            this.file = file;
        }

        void markDatabaseClosed() {
            databaseClosed = true;
        }

        DiskFile file() {
            return file;
        }

        private void retain() {
            refCount.incrementAndGet();
        }

        void release() {
            if (refCount.decrementAndGet() == 0) {
                try {
                    file.close();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }
}

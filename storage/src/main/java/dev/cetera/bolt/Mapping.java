package dev.cetera.bolt;

import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicInteger;

/// A memory mapping of the file, unmapped when the last version that uses it is released. Thread-safe through an atomic
/// reference count.
final class Mapping {
    private final OpenFile file;
    private final Arena arena;
    private final MemorySegment segment;
    private final AtomicInteger refCount = new AtomicInteger(1);

    private Mapping(OpenFile file, Arena arena, MemorySegment segment) {
        this.file = file;
        this.arena = arena;
        this.segment = segment;
    }

    /// Maps the file. The mapping starts with a reference count of one.
    @SuppressWarnings("MustBeClosedChecker") // closed by the last release
    static Mapping of(OpenFile file, long bytes) throws IOException {
        var arena = Arena.ofShared();
        MemorySegment segment = null;
        try {
            segment = file.file().map(bytes, arena);
        } finally {
            if (segment == null) {
                arena.close();
            }
        }
        file.retain();
        return new Mapping(file, arena, segment);
    }

    MemorySegment segment() {
        return segment;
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

        OpenFile(DiskFile file) {
            this.file = file;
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

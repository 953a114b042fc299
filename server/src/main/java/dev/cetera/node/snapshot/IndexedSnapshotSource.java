package dev.cetera.node.snapshot;

import dev.cetera.index.OutgoingRuns;
import dev.cetera.node.spi.ResumableSource;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/// One commit of the backend, and the index files that it names. A receiver that cannot resume gets only the
/// [BackendSnapshotSource]. Confined to one thread at a time.
public final class IndexedSnapshotSource implements ResumableSource {
    private final Snapshot file;
    private final OutgoingRuns runs;
    private final BackendSnapshotSource plain;
    private final Consumer<Throwable> fatal;

    /// Creates a source that owns `file` and `runs`. See [BackendSnapshotSource] for the callbacks.
    public IndexedSnapshotSource(Snapshot file, OutgoingRuns runs, LongConsumer whenRead, Consumer<Throwable> fatal) {
        this.file = file;
        this.runs = runs;
        this.plain = new BackendSnapshotSource(file, whenRead, fatal);
        this.fatal = fatal;
    }

    @Override
    public long size() {
        return plain.size();
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        return plain.read(into);
    }

    @Override
    public List<Long> partSizes() {
        return Stream.concat(Stream.of(size()), runs.sizes().stream()).toList();
    }

    @Override
    public int readParts(long position, ByteBuffer into) throws IOException {
        if (position >= size()) {
            return runs.read(position - size(), into);
        }
        try {
            return file.readCopy(position, into, true);
        } catch (RuntimeException | Error failure) {
            fatal.accept(failure);
            throw failure;
        }
    }

    @Override
    public void close() {
        try (runs) {
            plain.close();
        }
    }
}

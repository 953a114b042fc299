package dev.cetera.node.snapshot;

import dev.cetera.index.OutgoingRuns;
import dev.cetera.mvcc.ReadPin;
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
    private final BackendSnapshotSource backendSource;

    /// Creates a source that owns `pin` and `runs`. See [BackendSnapshotSource] for the callbacks.
    public IndexedSnapshotSource(
            Snapshot file, ReadPin pin, OutgoingRuns runs, LongConsumer onComplete, Consumer<Throwable> onFatalError) {
        this.file = file;
        this.runs = runs;
        this.backendSource = new BackendSnapshotSource(file, pin, onComplete, onFatalError);
    }

    @Override
    public long size() {
        return backendSource.size();
    }

    @Override
    public int read(ByteBuffer buffer) throws IOException {
        return backendSource.read(buffer);
    }

    @Override
    public List<Long> partSizes() {
        return Stream.concat(Stream.of(size()), runs.sizes().stream()).toList();
    }

    @Override
    public int readParts(long position, ByteBuffer buffer) throws IOException {
        if (position >= size()) {
            return runs.read(position - size(), buffer);
        }
        return backendSource.readPinned(() -> file.readCopy(position, buffer, true));
    }

    @Override
    public void close() {
        try (runs) {
            backendSource.close();
        }
    }
}

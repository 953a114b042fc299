package dev.cetera.index.load;

import dev.cetera.schema.Backend;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;

/// Where a store keeps its key index, and how it rebuilds it. Immutable.
///
/// @param log receives the start and the end of a rebuild
/// @param threads the number of threads that a rebuild may use; with 1 it stays on the calling thread
/// @param progress receives the finished fraction of a rebuild several times a second, on the calling thread. The first
///     value is above 0 if the rebuild was resumed, and the last is 1. A rebuild that fits in memory reports nothing.
public record IndexSettings(Path directory, Consumer<String> log, int threads, DoubleConsumer progress) {
    /// Creates the settings for a rebuild on one thread that reports no progress.
    public IndexSettings(Path directory, Consumer<String> log) {
        this(directory, log, 1, _ -> {});
    }

    /// Returns the settings for a backend outside a member's directory: a sibling of the file, and no log.
    public static IndexSettings besideBackend(Backend backend) {
        return new IndexSettings(backend.path().resolveSibling(backend.path().getFileName() + ".index"), _ -> {});
    }
}

package dev.cetera.mvcc;

import dev.cetera.schema.Backend;
import java.nio.file.Path;
import java.util.function.Consumer;

/// Where a store keeps its key index, and where it reports a rebuild. Immutable.
public record IndexSettings(Path directory, Consumer<String> log) {
    /// Returns the settings for a backend outside a member's directory: a sibling of the file, and no log.
    public static IndexSettings beside(Backend backend) {
        return new IndexSettings(backend.path().resolveSibling(backend.path().getFileName() + ".index"), _ -> {});
    }
}

package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// An iteration over versions of keys. Confined to one thread at a time.
@FunctionalInterface
interface Versions {
    /// Returns the next version, or null at the end.
    @Nullable
    KeyVersion next() throws IOException;

    /// Returns the index key of the last version, or null if only its record has the key.
    default byte @Nullable [] indexKey() throws IOException {
        return null;
    }
}

package dev.cetera.node;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/// A consistent image of the backend file, read once from start to end. Confined to its receiver. [#read] may block on
/// the disk, so call it only on a thread that may block.
public interface SnapshotSource extends Closeable {
    /// Returns the size of the image in bytes, which never changes.
    long size();

    /// Reads bytes and returns their number, or -1 at the end. Reads at least one byte if any remain and `buffer` has
    /// space.
    int read(ByteBuffer buffer) throws IOException;

    /// Returns the storage version that the image holds; empty if it has none.
    default String storageVersion() throws IOException {
        return "";
    }

    /// Releases the image. Idempotent.
    @Override
    void close() throws IOException;
}

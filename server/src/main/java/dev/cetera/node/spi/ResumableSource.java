package dev.cetera.node.spi;

import dev.cetera.node.SnapshotSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// A database snapshot that also has a form for Cetera members: the database with its checksums, followed by the files
/// of its key index. That form can be read from any position, and the receiver verifies it.
public interface ResumableSource extends SnapshotSource {
    /// Returns the sizes of the database and of each index file.
    List<Long> partSizes();

    /// Reads from the concatenation of the parts, like [#read(ByteBuffer)].
    int readParts(long position, ByteBuffer destination) throws IOException;
}

package dev.cetera.index;

import java.io.IOException;

/// Iterates over the entries of one [Layer], or backward over its keys. A cursor changes its direction only by a seek.
abstract class LayerCursor extends EntryCursor {
    /// Returns whether the layer is a memtable.
    abstract boolean isInMemory();

    /// Moves to the newest entry of the next key.
    ///
    /// @return whether that took a search, because the versions of the key fill the rest of a block
    abstract boolean nextKey() throws IOException;

    /// Moves to the newest entry of the last key before `end`.
    abstract void seekBefore(byte[] end) throws IOException;

    /// Moves to the newest entry of the previous key.
    abstract void previousKey() throws IOException;
}

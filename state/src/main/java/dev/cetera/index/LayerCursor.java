package dev.cetera.index;

import java.io.IOException;

/// Iterates over the entries of one [Layer], or backward over its keys. A cursor changes its direction only by a seek.
abstract class LayerCursor extends EntryCursor {
    /// Moves to the newest entry of the next key.
    abstract void nextKey() throws IOException;

    /// Moves to the newest entry of the last key before `end`.
    abstract void seekBefore(byte[] end) throws IOException;

    /// Moves to the newest entry of the previous key.
    abstract void previousKey() throws IOException;
}

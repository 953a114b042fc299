package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The changes that one revision made to a range of keys, read in steps and as often as needed. Until it is closed,
/// neither a compaction nor a replacement of the backend changes what it returns. Confined to one thread at a time.
///
/// Reads throw [dev.cetera.scan.ScanAbortedException] once the store has evicted this reader.
public interface RevisionChanges extends AutoCloseable {
    /// The position after the last change. The first position is 0.
    long END = Long.MAX_VALUE;

    /// Receives the changes, in order of execution.
    @FunctionalInterface
    interface Visitor {
        /// Returns false to stop the scan before this change.
        boolean visit(long position, Event event) throws IOException;
    }

    /// Visits the changes from a position on, until the visitor stops or `maxSteps` keys and records have been
    /// examined.
    ///
    /// @return the position at which to continue, or [#END]
    long scan(long position, int maxSteps, Visitor visitor) throws IOException;

    /// Returns the number of keys and records that all scans have examined.
    long examinedCount();

    /// Returns the version that a key had before the revision; null if there was none, or if it was compacted when
    /// this object was opened.
    @Nullable
    KeyValue previous(byte[] key) throws IOException;

    /// Returns the encoded size of [#previous] without reading it; 0 if that is null.
    int previousBytes(byte[] key) throws IOException;

    @Override
    void close();
}

package dev.cetera.mvcc;

import dev.cetera.index.KeyIndex;
import dev.cetera.schema.Backend;
import dev.cetera.schema.WriteThrough;
import java.io.IOException;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/// The files of a [WriteTxn] that is too large for memory: pages that are written ahead in the backend, and staged runs
/// of the index. The backend's commit is the only step that a reader or a restart can observe. Until then the
/// transaction can be rolled back. Confined to the applier.
///
/// It holds the store's maintenance lock and the backend's commit lock until it is closed, so commits, compactions and
/// merges wait. Readers take neither lock.
final class TxnSpill implements AutoCloseable {
    private final Backend backend;
    private final KeyIndex index;
    private final Lock maintenanceLock;

    /// Null until the first step has committed the earlier entries.
    private @Nullable WriteThrough writeThrough;

    TxnSpill(Backend backend, KeyIndex index, Lock maintenanceLock) {
        this.backend = backend;
        this.index = index;
        this.maintenanceLock = maintenanceLock;
        maintenanceLock.lock();
    }

    /// Moves the transaction's changes so far out of memory.
    void write() throws IOException {
        if (writeThrough == null) {
            // In this order: the index flushes only committed records, and its merges commit the backend.
            backend.commit();
            index.beginStaging();
            writeThrough = backend.writeThrough();
        }
        writeThrough.writeAhead();
        index.stage();
    }

    @Nullable
    WriteThrough writeThrough() {
        return writeThrough;
    }

    /// Commits the transaction together with the index of its entry. If the member stops before a later commit names
    /// the new run, the next start stages the revision again from the backend.
    ///
    /// @param publish makes the revision visible
    void commit(long entryIndex, long revision, Runnable publish) throws IOException {
        if (writeThrough == null) {
            throw new IllegalStateException("the transaction has written nothing");
        }
        index.finishStaging();
        writeThrough.commit(entryIndex, revision);
        index.adoptStaged(publish);
    }

    /// Releases the locks, and rolls the backend back unless it has committed.
    @Override
    public void close() {
        try {
            if (writeThrough != null) {
                writeThrough.close();
            }
        } finally {
            maintenanceLock.unlock();
        }
    }
}

package dev.cetera.schema;

import dev.cetera.bolt.WriteTx;
import java.io.IOException;

/// The bolt transaction of one entry whose changes do not fit in memory. The applier adds changes to the [Backend] as
/// usual, and moves them to the file in steps. No reader and no restart sees any of them before [#commit], because only
/// that writes a meta page. Confined to the applier.
public final class WriteThrough implements AutoCloseable {
    private final Backend backend;
    private final WriteTx tx;
    private final PendingChanges pending;

    /// Describes the file with the changes written so far.
    private Annotation annotation;

    WriteThrough(Backend backend, WriteTx tx, PendingChanges pending, Annotation annotation) {
        this.backend = backend;
        this.tx = tx;
        this.pending = pending;
        this.annotation = annotation;
    }

    /// Moves the changes of the open entry from memory to the file.
    public void writeAhead() throws IOException {
        annotation = Backend.write(tx, pending.takeOpen(), backend.committedIndex(), annotation);
        tx.writeAhead();
    }

    /// Returns the file as of the last [#writeAhead]. The caller must close it before it closes this object.
    public Snapshot snapshot() {
        return new Snapshot(tx.readUncommitted(), backend.generation());
    }

    /// Ends the entry, and makes all its changes durable together with its index.
    ///
    /// @param revision the main revision of the entry
    public void commit(long index, long revision) throws IOException {
        backend.commitWriteThrough(tx, Backend.write(tx, pending.takeOpen(), index, annotation), index, revision);
    }

    /// Rolls back unless committed.
    @Override
    public void close() {
        try {
            tx.rollback();
        } finally {
            backend.endWriteThrough();
        }
    }
}

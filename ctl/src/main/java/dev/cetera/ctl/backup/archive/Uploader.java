package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.StoreException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Copies the spool's objects to the store in order.
///
/// No lock is held. An object is created only if its name is free, and the name follows from the object before it. So
/// of two recorders that continue the same log one succeeds, and the other is [superseded][SupersededException].
/// Confined to one thread at a time.
final class Uploader {
    private final ObjectStore store;
    private final Spool spool;
    private final boolean encrypted;
    private boolean markerChecked;
    private boolean unfinishedRemoved;

    /// Whether the spool knows which of its objects are stored. Any failure leaves that open.
    private boolean reconciled;

    Uploader(ObjectStore store, Spool spool, boolean encrypted) {
        this.store = store;
        this.spool = spool;
        this.encrypted = encrypted;
    }

    /// Checks the store's format, and finds out how much of the spool it has.
    ///
    /// @throws SupersededException if the spool does not continue the store's last object
    void reconcile() throws IOException {
        if (!markerChecked) {
            FormatMarker.ensure(store, encrypted);
            markerChecked = true;
        }
        var first = spool.first();
        if (first.isEmpty()) {
            return;
        }
        var names = LogName.list(store, first.get().sequence() - 1);
        var last = names.isEmpty() ? Envelope.NONE : Envelope.read(store, names.getLast());
        if (!spool.continues(last)) {
            throw supersededError();
        }
        spool.markStored(last);
        reconciled = true;
    }

    /// Uploads one object. Returns false if there is none.
    boolean uploadNext() throws IOException {
        if (!reconciled) {
            reconcile();
        }
        if (!unfinishedRemoved) {
            unfinishedRemoved = true;
            removeUnfinished();
        }
        var next = spool.nextPending().orElse(null);
        if (next == null || !reconciled) {
            return next != null;
        }
        reconciled = false;
        if (!create(next)) {
            reconcile();
            if (spool.nextPending().equals(Optional.of(next))) {
                throw new StoreException(
                        store.location() + "/" + next.name().text() + " exists but is not listed", true);
            }
            return true;
        }
        // The name is also free if retention has deleted it during a long pause, or if the store was emptied.
        long sequence = next.name().sequence();
        var sequences = LogName.list(store, sequence - 1).stream()
                .map(LogName::sequence)
                .toList();
        if (!sequences.equals(sequence == 1 ? List.of(sequence) : List.of(sequence - 1, sequence))) {
            throw supersededError();
        }
        spool.markStored(next.envelope());
        reconciled = true;
        return true;
    }

    private void removeUnfinished() throws IOException {
        try {
            store.removeUnfinished(LogName.PREFIX);
        } catch (StoreException _) {
            // Only a directory keeps parts of log objects, and S3 may forbid the request.
        }
    }

    private boolean create(Spool.Entry entry) throws IOException {
        try (var file = spool.read(entry)) {
            long size = file.size();
            var source = new ObjectStore.Source(size, () -> FileStreams.input(file, 0, size));
            if (!entry.envelope().matchesBody(source.stream().get())) {
                throw new SupersededException(file.path() + " is damaged");
            }
            return store.create(entry.name().text(), source);
        }
    }

    /// Empties the spool, after which the recorder starts over from the store.
    void discard() throws IOException {
        markerChecked = false;
        reconciled = false;
        spool.clear();
    }

    private SupersededException supersededError() {
        return new SupersededException("the log in " + store.location()
                + " does not end with this recorder's; another one has taken over, or objects were deleted");
    }
}

package dev.cetera.rpc.concurrency;

import java.util.concurrent.atomic.AtomicLongArray;

/// The revisions at which recent successful calls of this member wrote their keys. Such a call never deletes its key.
/// A forgotten revision costs a repeated call one write. Thread-safe.
final class ReportedWrites {
    private final AtomicLongArray revisions = new AtomicLongArray(1024);

    void add(long revision) {
        revisions.set(Math.floorMod(revision, revisions.length()), revision);
    }

    boolean contains(long revision) {
        return revision > 0 && revisions.get(Math.floorMod(revision, revisions.length())) == revision;
    }
}

package dev.cetera.schema;

import dev.cetera.bolt.Bolt;
import java.io.IOException;

/// The consistent index, the latest revision and the annotation of a backend file. Immutable.
///
/// @param index the index of the last entry that it contains, or 0
/// @param revision the main revision up to which it contains all revisions, or 0
record BackendPosition(long index, long revision, Annotation annotation) {
    static BackendPosition of(Bolt bolt) throws IOException {
        try (var snapshot = new Snapshot(bolt.read(), Snapshot.NO_GENERATION)) {
            return new BackendPosition(snapshot.consistentIndex(), snapshot.lastRevision(), snapshot.verifyRows());
        }
    }
}

package dev.cetera.schema;

import dev.cetera.bolt.Bolt;
import java.io.IOException;

/// The consistent index, the latest revision and the annotation of a backend file. Immutable.
///
/// @param index the index of the last entry that it contains, or 0
/// @param revision the main revision up to which it contains all revisions, or 0
record Position(long index, long revision, Annotation annotation) {
    static Position of(Bolt bolt) throws IOException {
        try (var file = new Snapshot(bolt.read(), Snapshot.NO_GENERATION)) {
            return new Position(file.consistentIndex(), file.lastRevision(), file.verifyRows());
        }
    }
}

package dev.cetera.schema;

import dev.cetera.bolt.Bolt;
import dev.cetera.disk.CorruptionException;
import java.io.IOException;

/// The consistent index, the latest revision and the annotation of a backend file. Immutable.
///
/// @param index the index of the last entry that it contains, or 0
/// @param revision the main revision up to which it contains all revisions, or 0
record Position(long index, long revision, Annotation annotation) {
    static Position of(Bolt bolt) throws IOException {
        try (var file = new Snapshot(bolt.read(), Snapshot.NO_GENERATION)) {
            var cursor = file.cursor(Bucket.KEY);
            long revision = 0;
            if (cursor.last()) {
                if (!Revision.isKey(cursor.key())) {
                    throw new CorruptionException(bolt.path(), -1, "invalid revision in bucket key");
                }
                revision = Revision.mainOf(cursor.key());
            }
            return new Position(file.consistentIndex(), revision, file.verifyRows());
        }
    }
}

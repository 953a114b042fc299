package dev.cetera.node.snapshot;

import com.google.protobuf.ByteString;
import dev.cetera.disk.Disk;
import dev.cetera.index.IncomingRuns;
import dev.cetera.logs.Log;
import dev.cetera.schema.Annotation;
import dev.cetera.schema.Replacement;
import dev.cetera.schema.Snapshot;
import dev.cetera.snap.IncomingDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A validated database from a resumable transfer, and the index files that came with it. Its annotation names them by
/// the sender's numbers, so [#adopt] commits one with this member's numbers. From then on it is like any backend that
/// Cetera wrote, and a start after a crash finds its index. Confined to one thread.
///
/// The receiver:
///
/// 1. Validates the database, including the checksum over all records. If that fails, the sender falls back to etcd's
///    protocol, in which it stops if its own file is damaged.
/// 2. Reads every block of every run. If one is damaged or of another format, it drops the annotation, and the
///    installation rebuilds the index.
/// 3. Renames the database, so that no transfer resumes on a file that is about to change.
/// 4. Moves the runs to `member/index` under unused numbers, and commits an annotation with these numbers to the
///    database.
/// 5. Renames the database to `INDEX.snap.db`, and passes the message to raft.
///
/// A start that does not finish the installation deletes the runs, because its backend does not name them.
final class IndexedDatabase {
    private static final Log LOG = Log.of("snap");

    private final Disk disk;
    private final IncomingRuns runs;
    private final Path database;
    private final List<Path> indexFiles;
    private final Annotation annotation;
    private final boolean intact;

    /// Verifies the index files, which may take seconds.
    ///
    /// @param parts the database, followed by the index files
    /// @throws IOException if the database has no checksums, without which no member has verified its records
    IndexedDatabase(Disk disk, IncomingRuns runs, List<Path> parts) throws IOException {
        this.disk = disk;
        this.runs = runs;
        this.database = parts.getFirst();
        this.indexFiles = parts.subList(1, parts.size());
        try (var file = Snapshot.of(disk, database)) {
            var storedAnnotation = file.annotation();
            if (storedAnnotation == null || !storedAnnotation.hasRecordSums()) {
                throw file.corruptionError("the database has no checksums");
            }
            this.annotation = storedAnnotation;
        }
        this.intact = runs.verify(annotation.checkpoint(), indexFiles);
    }

    /// Moves the database into `target`, and the index files into the index directory.
    ///
    /// @return the checkpoint of the moved files, or null if the index must be rebuilt
    @Nullable
    ByteString adopt(IncomingDatabase target) throws IOException {
        var path = target.adopt(database);
        var checkpoint = addRuns();
        boolean annotated = false;
        try {
            Replacement.annotate(
                    disk,
                    path,
                    checkpoint == null ? null : annotation.withCheckpoint(checkpoint, annotation.unindexedSums()));
            annotated = true;
            return checkpoint;
        } finally {
            if (!annotated && checkpoint != null) {
                runs.discard(checkpoint);
            }
        }
    }

    private @Nullable ByteString addRuns() {
        String reason = "its files are damaged or of another format";
        try {
            if (intact) {
                return runs.add(annotation.checkpoint(), indexFiles);
            }
        } catch (IOException e) {
            reason = String.valueOf(e.getMessage());
        }
        LOG.warning("discarded the key index that came with the database snapshot (" + reason + ")");
        return null;
    }
}

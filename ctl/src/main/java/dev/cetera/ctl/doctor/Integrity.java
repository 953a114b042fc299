package dev.cetera.ctl.doctor;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.index.load.OfflineCheck;
import dev.cetera.schema.RecordCheck;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;

/// The state of the checksums and the key index of a backend in which no damage was found.
enum Integrity {
    VERIFIED,
    NO_CHECKSUMS,
    UNUSABLE_INDEX;

    private static final int MAX_LISTED_REVISIONS = 5;

    /// Verifies all checksums of a backend and of its key index.
    ///
    /// @throws IOException if the backend is damaged
    static Integrity verify(Snapshot file, Path indexDirectory) throws IOException {
        var check = new OfflineCheck(Disk.real(), file, indexDirectory);
        try {
            RecordCheck.verify(file);
        } catch (CorruptionException mismatch) {
            var revisions = check.damagedRevisions(MAX_LISTED_REVISIONS).stream()
                    .map(revision -> revision.main() + "_" + revision.sub())
                    .collect(Collectors.joining(", "));
            if (revisions.isEmpty()) {
                throw mismatch;
            }
            throw new IOException(mismatch.getMessage() + "; first damaged key revisions: " + revisions, mismatch);
        }
        var annotation = file.annotation();
        if (annotation == null || !annotation.hasRecordSums()) {
            return NO_CHECKSUMS;
        }
        return check.isIndexIntact() ? VERIFIED : UNUSABLE_INDEX;
    }

    void report(StoppedMember member, Findings findings) {
        if (this == NO_CHECKSUMS) {
            findings.add(
                    Severity.INFO,
                    Check.NO_CHECKSUMS,
                    member.name(),
                    "the values were not verified: the backend has no checksums yet, because etcd or another program"
                            + " wrote it last; Cetera adds them when it next starts and builds the key index",
                    "");
        } else if (this == UNUSABLE_INDEX) {
            findings.add(
                    Severity.INFO,
                    Check.KEY_INDEX,
                    member.name(),
                    "the key index in " + member.directory().index() + " is missing, damaged or stale; the backend's"
                            + " checksums are right, and the next start rebuilds the index from it",
                    "");
        }
    }
}

package dev.cetera.ctl.backup;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Deletes the files that are not needed to restore to any time after a cutoff.
///
/// The newest intact snapshot taken by the cutoff is kept, with everything after it. As a result, a stopped backup
/// never expires, and a lost cluster's chain is kept until the next chain covers the whole retention period. Stateless;
/// the caller holds the directory's lock.
public final class Retention {
    private Retention() {}

    /// Deletes the expired files and returns their number.
    ///
    /// @param warnings receives a message for each damaged snapshot, which cannot supersede older files
    public static int apply(Disk disk, Path directory, Instant cutoff, Consumer<String> warnings) throws IOException {
        var catalog = Catalog.read(disk, directory);
        // Stops at the first recent snapshot, in case the clock was set back after it.
        var expired = catalog.chains().stream()
                .flatMap(chain -> chain.snapshots().stream())
                .takeWhile(snapshot -> !snapshot.time().isAfter(cutoff))
                .toList();
        for (int oldest = expired.size() - 1; oldest >= 0; oldest--) {
            var kept = expired.get(oldest);
            var snapshots =
                    expired.stream().limit(oldest).map(BaseSnapshot::path).toList();
            var segments = segmentsBefore(catalog, kept);
            if (snapshots.isEmpty() && segments.isEmpty()) {
                break;
            }
            try {
                kept.check(disk);
            } catch (CorruptionException e) {
                warnings.accept(e.getMessage() + "; keeping the files before it");
                continue;
            }
            // Delete snapshots first, so that a crash leaves no snapshot without its log.
            delete(disk, directory, snapshots);
            delete(disk, directory, segments);
            return snapshots.size() + segments.size();
        }
        return 0;
    }

    private static List<Path> segmentsBefore(Catalog catalog, BaseSnapshot kept) {
        var paths = new ArrayList<Path>();
        for (var chain : catalog.chains()) {
            if (chain.number() > kept.chain()) {
                break;
            }
            int needed = chain.number() == kept.chain()
                    ? chain.segmentsAfter(kept.revision()).size()
                    : 0;
            chain.segments().stream()
                    .limit(chain.segments().size() - needed)
                    .forEach(segment -> paths.add(segment.path()));
        }
        return paths;
    }

    private static void delete(Disk disk, Path directory, List<Path> files) throws IOException {
        for (var file : files) {
            disk.delete(file);
        }
        disk.syncDirectory(directory);
    }
}

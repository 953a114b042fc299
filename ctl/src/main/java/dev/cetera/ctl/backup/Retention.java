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

    /// Decides whether a snapshot may supersede older files.
    public interface Check {
        boolean isIntact(BaseSnapshot snapshot) throws IOException;
    }

    /// Expired files. The snapshots must be deleted first, so that a crash leaves no snapshot without its log.
    public record Expired(List<Path> snapshots, List<Path> segments) {}

    /// Deletes the expired files of a directory and returns their number.
    ///
    /// @param warnings receives a message for each damaged snapshot, which cannot supersede older files
    public static int apply(Disk disk, Path directory, Instant cutoff, Consumer<String> warnings) throws IOException {
        var expired = select(Catalog.read(disk, directory), cutoff, snapshot -> {
            try {
                snapshot.check(disk);
                return true;
            } catch (CorruptionException e) {
                warnings.accept(e.getMessage() + "; keeping the files before it");
                return false;
            }
        });
        delete(disk, directory, expired.snapshots);
        delete(disk, directory, expired.segments);
        return expired.snapshots.size() + expired.segments.size();
    }

    /// Returns the files that have expired.
    public static Expired select(Catalog catalog, Instant cutoff, Check check) throws IOException {
        // Stops at the first recent snapshot, in case the clock was set back after it. A time in the future is
        // wrong, so such a snapshot expires when a later one does.
        var now = Instant.now();
        var oldSnapshots = catalog.chains().stream()
                .flatMap(chain -> chain.snapshots().stream())
                .takeWhile(snapshot ->
                        !snapshot.time().isAfter(cutoff) || snapshot.time().isAfter(now))
                .toList();
        for (int index = oldSnapshots.size() - 1; index >= 0; index--) {
            var oldestKept = oldSnapshots.get(index);
            var snapshots =
                    oldSnapshots.stream().limit(index).map(BaseSnapshot::path).toList();
            var segments = segmentsBefore(catalog, oldestKept);
            if (snapshots.isEmpty() && segments.isEmpty()) {
                break;
            }
            if (!oldestKept.time().isAfter(cutoff) && check.isIntact(oldestKept)) {
                return new Expired(snapshots, segments);
            }
        }
        return new Expired(List.of(), List.of());
    }

    private static List<Path> segmentsBefore(Catalog catalog, BaseSnapshot oldestKept) {
        var paths = new ArrayList<Path>();
        for (var chain : catalog.chains()) {
            if (chain.number() > oldestKept.chain()) {
                break;
            }
            int neededSegments = chain.number() == oldestKept.chain()
                    ? chain.segmentsAfter(oldestKept.revision()).size()
                    : 0;
            chain.segments().stream()
                    .limit(chain.segments().size() - neededSegments)
                    .forEach(segment -> paths.add(segment.path()));
        }
        return paths;
    }

    private static void delete(Disk disk, Path directory, List<Path> files) throws IOException {
        for (var file : files) {
            disk.delete(file);
        }
        if (!files.isEmpty()) {
            disk.syncDirectory(directory);
        }
    }
}

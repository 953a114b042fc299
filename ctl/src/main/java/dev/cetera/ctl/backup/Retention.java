package dev.cetera.ctl.backup;

import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Deletes the files that are not needed to restore to any time after a cutoff, or to the end of a
/// [kept chain][Histories].
///
/// The newest intact snapshot taken by the cutoff stays, with everything after it, so a stopped backup never expires.
/// Of a kept chain, the newest intact snapshot stays with the log after it. Stateless; only the active recorder calls
/// it.
public final class Retention {
    private Retention() {}

    /// Decides whether a snapshot may supersede older files.
    public interface Check {
        boolean isIntact(BaseSnapshot snapshot) throws IOException;
    }

    private record Expired(List<BaseSnapshot> snapshots, List<Segment> segments) {}

    /// Deletes the expired files of a directory and returns their number.
    ///
    /// @param warnings receives a message for each damaged snapshot, which cannot supersede older files
    public static int apply(Disk disk, Path directory, Instant cutoff, Consumer<String> warnings) throws IOException {
        Check check = snapshot -> {
            try {
                snapshot.check(disk);
                return true;
            } catch (CorruptionException e) {
                warnings.accept(e.getMessage() + "; keeping the files before it");
                return false;
            }
        };
        return apply(new DirectoryStore(disk, directory), Catalog.read(disk, directory), cutoff, check, _ -> true)
                .size();
    }

    /// Deletes the expired snapshots and segments of a store, and returns their names. The order of the steps lets a
    /// crash leave no snapshot without its log, and no kept chain without its marker.
    ///
    /// @param deletable whether the format allows an expired segment to be deleted
    public static List<String> apply(
            ObjectStore store, Catalog catalog, Instant cutoff, Check check, Predicate<Segment> deletable)
            throws IOException {
        var histories = new Histories(catalog);
        var expired = select(catalog, histories, cutoff, check);
        var remainingChains = catalog.chains().stream()
                .filter(chain -> !expired.snapshots.containsAll(chain.snapshots()))
                .map(Chain::number)
                .toList();
        Predicate<Marker> needed = marker -> remainingChains.stream()
                .anyMatch(chain ->
                        marker.kind() == Marker.Kind.RELEASED ? chain == marker.chain() : chain < marker.chain());
        for (var start : histories.starts()) {
            if (needed.test(start) && !catalog.markers().contains(start)) {
                start.addTo(store);
            }
        }
        var names = new ArrayList<String>();
        expired.snapshots.forEach(snapshot -> names.add(nameOf(snapshot.path())));
        expired.segments.stream().filter(deletable).forEach(segment -> names.add(nameOf(segment.path())));
        for (var name : names) {
            store.delete(name);
        }
        for (var marker : catalog.markers()) {
            if (!needed.test(marker)) {
                store.delete(marker.name());
            }
        }
        var remainingSnapshots = catalog.chains().stream()
                .flatMap(chain -> chain.snapshots().stream())
                .filter(snapshot -> !expired.snapshots.contains(snapshot))
                .toList();
        for (var change : catalog.authChanges()) {
            if (remainingSnapshots.stream().noneMatch(change::follows)) {
                store.delete(change.name());
            }
        }
        return names;
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName());
    }

    private static Expired select(Catalog catalog, Histories histories, Instant cutoff, Check check)
            throws IOException {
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
            var spared = new HashSet<Path>();
            for (var history : histories.kept()) {
                if (history.chain().number() < oldestKept.chain()) {
                    spared.addAll(lastState(catalog, history, check));
                }
            }
            var snapshots = oldSnapshots.stream()
                    .limit(index)
                    .filter(snapshot -> !spared.contains(snapshot.path()))
                    .toList();
            var segments = segmentsBefore(catalog, oldestKept).stream()
                    .filter(segment -> !spared.contains(segment.path()))
                    .toList();
            if (snapshots.isEmpty() && segments.isEmpty()) {
                break;
            }
            if (!oldestKept.time().isAfter(cutoff) && check.isIntact(oldestKept)) {
                return new Expired(snapshots, segments);
            }
        }
        return new Expired(List.of(), List.of());
    }

    /// Returns the files of a history from its newest intact snapshot on. The oldest snapshot stays in any case, so one
    /// that is kept for months is not read again and again.
    private static Set<Path> lastState(Catalog catalog, Histories.Ended history, Check check) throws IOException {
        var snapshots = history.snapshots();
        int index = snapshots.size() - 1;
        while (index > 0 && !check.isIntact(snapshots.get(index))) {
            index--;
        }
        var base = snapshots.get(index);
        var files = new HashSet<Path>();
        snapshots.stream().skip(index).forEach(snapshot -> files.add(snapshot.path()));
        for (var chain : catalog.chains()) {
            if (chain.number() >= base.chain()
                    && chain.number() <= history.chain().number()) {
                segmentsFrom(chain, base).forEach(segment -> files.add(segment.path()));
            }
        }
        return files;
    }

    private static List<Segment> segmentsBefore(Catalog catalog, BaseSnapshot snapshot) {
        return catalog.chains().stream()
                .flatMap(chain -> chain.segments().stream()
                        .limit(chain.segments().size()
                                - segmentsFrom(chain, snapshot).size()))
                .toList();
    }

    /// Returns the segments of a chain that follow a snapshot of any chain.
    private static List<Segment> segmentsFrom(Chain chain, BaseSnapshot snapshot) {
        if (chain.number() == snapshot.chain()) {
            return chain.segmentsAfter(snapshot.revision());
        }
        return chain.number() < snapshot.chain() ? List.of() : chain.segments();
    }
}

package dev.cetera.ctl.backup;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/// The contents of a backup directory, from its file names and segment headers. Reading it takes no lock and is safe
/// while a recorder runs. Immutable.
///
/// @param location the directory or URL, for messages
/// @param chains oldest first
public record Catalog(String location, List<Chain> chains, List<Marker> markers, List<AuthChange> authChanges) {
    public Catalog {
        chains = List.copyOf(chains);
        markers = List.copyOf(markers);
        authChanges = List.copyOf(authChanges);
    }

    /// Returns the catalog as it would be with a further marker.
    public Catalog with(Marker marker) {
        return new Catalog(
                location,
                chains,
                Stream.concat(markers.stream(), Stream.of(marker)).toList(),
                authChanges);
    }

    /// Reads a directory.
    ///
    /// @throws BackupException if a segment has another format version
    public static Catalog read(Disk disk, Path directory) throws IOException {
        var chainNumbers = new TreeSet<Integer>();
        var snapshots = new HashMap<Integer, List<BaseSnapshot>>();
        var segments = new HashMap<Integer, List<Segment>>();
        var markers = new ArrayList<Marker>();
        var authChanges = new ArrayList<AuthChange>();
        for (var name : disk.list(directory)) {
            Marker.parse(name).ifPresent(markers::add);
            AuthChange.parse(name).ifPresent(authChanges::add);
            var matcher = FileNames.PATTERN.matcher(name);
            if (!matcher.matches()) {
                continue;
            }
            int chain = Integer.parseInt(matcher.group(1));
            long revision = Long.parseLong(matcher.group(2));
            var path = directory.resolve(name);
            try {
                if (matcher.group(3) == null) {
                    var segment = Segment.open(disk, path, chain, revision);
                    segments.computeIfAbsent(chain, _ -> new ArrayList<>()).add(segment);
                } else {
                    var time = FileNames.TIME.parse(matcher.group(3), Instant::from);
                    var snapshot = new BaseSnapshot(path, chain, revision, time);
                    snapshots.computeIfAbsent(chain, _ -> new ArrayList<>()).add(snapshot);
                }
                chainNumbers.add(chain);
            } catch (NoSuchFileException | DateTimeParseException _) {
                // Retention has just deleted the file, or the name has an invalid timestamp.
            }
        }
        var chains = new ArrayList<Chain>();
        for (int number : chainNumbers) {
            var log = segments.computeIfAbsent(number, _ -> new ArrayList<>());
            addNewSegments(disk, directory, number, log);
            chains.add(new Chain(directory.toString(), number, snapshots.getOrDefault(number, List.of()), log));
        }
        return new Catalog(directory.toString(), chains, markers, authChanges);
    }

    /// Adds the segments that a running recorder created after the directory was listed.
    private static void addNewSegments(Disk disk, Path directory, int chain, List<Segment> log) throws IOException {
        while (!log.isEmpty()) {
            var last = log.getLast();
            var header = last.header();
            var next = directory.resolve(FileNames.segment(chain, last.lastRevision()));
            if (header == null || !header.continued() || next.equals(last.path()) || !disk.exists(next)) {
                return;
            }
            log.add(Segment.open(disk, next, chain, last.lastRevision()));
        }
    }

    /// Returns the chains that have a snapshot.
    ///
    /// @throws BackupException if there is none
    public List<Chain> restorable() throws BackupException {
        var restorableChains =
                chains.stream().filter(chain -> !chain.snapshots().isEmpty()).toList();
        if (restorableChains.isEmpty()) {
            throw new BackupException(
                    location + (chains.isEmpty() ? " holds no backup" : " holds no complete snapshot to restore from"));
        }
        return restorableChains;
    }

    /// Returns a message for each change of the auth state that a restore of a revision from a snapshot lacks.
    public List<String> missingAuthChanges(BaseSnapshot base, long revision) {
        return authChanges.stream()
                .filter(change -> change.follows(base) && change.revision() <= revision)
                .sorted(Comparator.comparing(AuthChange::time))
                .map(change -> change.describe() + ", which the snapshot of " + base.time() + " lacks; "
                        + (change.kind() == AuthChange.Kind.ENABLED
                                ? "the restored cluster admits anyone until 'auth enable'"
                                : "the restored cluster has the state before that change"))
                .toList();
    }

    /// Returns the highest revision that any recorded cluster is known to have reached.
    public long highestRevision() {
        long highest = 0;
        for (var chain : chains) {
            long reportedRevision =
                    chain.header().map(header -> header.end().highestRevision()).orElse(0L);
            highest = Math.max(highest, Math.max(reportedRevision, chain.lastRevision()));
        }
        return highest;
    }
}

package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.Chain;
import dev.cetera.ctl.backup.Marker;
import dev.cetera.ctl.backup.Segment;
import dev.cetera.ctl.backup.SegmentHeader;
import dev.cetera.ctl.backup.store.ObjectStore;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Builds the [Catalog] of an archive. It needs no private key, and reads only the envelopes at the ends of chains and
/// beside missing objects, because the names give the extent of the others. The catalog's paths are object names, which
/// an [ObjectCache] opens. Stateless.
public final class ArchiveCatalog {
    private ArchiveCatalog() {}

    /// Whether a store holds an archive, as opposed to a directory of format 1 or nothing.
    ///
    /// @throws BackupException if it has a later format
    public static boolean existsIn(ObjectStore store) throws IOException {
        return FormatMarker.read(store).isPresent() || !SnapshotName.list(store).isEmpty();
    }

    public static Catalog read(ObjectStore store) throws IOException {
        // Snapshots first: each is uploaded after the log that leads to it.
        var snapshots = SnapshotName.list(store).stream()
                .map(SnapshotName::snapshot)
                .collect(Collectors.groupingBy(BaseSnapshot::chain));
        var segments = segments(store);
        var chainNumbers = new TreeSet<>(snapshots.keySet());
        chainNumbers.addAll(segments.keySet());
        var chains = chainNumbers.stream()
                .map(number -> new Chain(
                        store.location(),
                        number,
                        snapshots.getOrDefault(number, List.of()),
                        segments.getOrDefault(number, List.of()).reversed()))
                .toList();
        // Markers last: each is added before the objects that it replaces are deleted.
        return new Catalog(store.location(), chains, Marker.list(store), AuthChange.list(store));
    }

    /// Returns the segments of each chain, newest first.
    private static Map<Integer, List<Segment>> segments(ObjectStore store) throws IOException {
        var chains = new HashMap<Integer, List<Segment>>();
        @Nullable LogName next = null;
        @Nullable SegmentHeader nextHeader = null;
        for (var name : LogName.list(store, 0).reversed()) {
            @Nullable SegmentHeader header;
            try {
                header = header(store, name, next, nextHeader);
            } catch (NoSuchFileException _) {
                continue; // retention has just deleted it
            }
            var path = Path.of(name.text());
            var segment = header == null
                    ? new Segment(path, name.revision(), null, "damaged envelope (" + path + ")", true)
                    : new Segment(path, header.baseRevision(), header, null, true);
            int chain = header == null ? Math.max(1, name.chain()) : header.chain();
            chains.computeIfAbsent(chain, _ -> new ArrayList<>()).add(segment);
            next = name;
            nextHeader = header;
        }
        return chains;
    }

    /// Returns an object's header, or null if it is damaged.
    ///
    /// @param next the next object in the listing
    private static @Nullable SegmentHeader header(
            ObjectStore store, LogName name, @Nullable LogName next, @Nullable SegmentHeader nextHeader)
            throws IOException {
        if (next != null
                && next.sequence() == name.sequence() + 1
                && next.chain() == name.chain()
                && nextHeader != null
                && nextHeader.chain() == name.chain()) {
            return Envelope.estimateHeader(name.chain(), name.revision(), next.revision());
        }
        var envelope = Envelope.read(store, name);
        var header = envelope.header();
        // A later name reveals that the chain had more revisions.
        boolean continued = next != null
                && next.chain() == header.chain()
                && next.revision() > header.end().revision();
        return envelope.damaged() ? null : header.withCommit(header.length(), continued, header.end());
    }
}

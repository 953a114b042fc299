package dev.cetera.ctl.backup;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// An unbroken history of one cluster: a log of consecutive revisions, and snapshots of some of them. Every gap starts
/// a new chain, so a log is never replayed on a snapshot of another history. Immutable.
///
/// @param snapshots by revision, then by time
/// @param segments by revision
public record Chain(String location, int number, List<BaseSnapshot> snapshots, List<Segment> segments) {
    /// A range of revisions that are restorable according to the file names and segment headers.
    public record Range(long firstRevision, long lastRevision, Instant firstTime, Instant lastTime, int snapshots) {}

    public Chain {
        snapshots = List.copyOf(snapshots);
        segments = List.copyOf(segments);
    }

    /// Returns the newest readable segment header.
    public Optional<SegmentHeader> header() {
        return segments.reversed().stream()
                .map(Segment::header)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /// Returns the last revision that the chain should contain, whether or not its files are intact.
    long lastRevision() {
        return Math.max(
                snapshots.isEmpty() ? 0 : snapshots.getLast().revision(),
                segments.isEmpty() ? 0 : segments.getLast().lastRevision());
    }

    /// Returns whether the end of the log is unknown because the last segment is damaged or missing.
    boolean hasUnknownEnd() {
        var last = segments.isEmpty() ? null : segments.getLast().header();
        return last == null || lacksLastSegment();
    }

    /// Returns the problem of a chain that has no snapshot.
    public String withoutSnapshot() {
        return "chain " + number + " has no snapshot, so its revisions up to " + lastRevision() + " cannot be restored";
    }

    /// Returns the restorable ranges: one, or several if segments are damaged or missing.
    public List<Range> ranges() {
        var ranges = new ArrayList<Range>();
        for (var snapshot : snapshots) {
            var range = rangeFrom(snapshot);
            if (!ranges.isEmpty() && snapshot.revision() <= ranges.getLast().lastRevision) {
                var before = ranges.removeLast();
                range = new Range(
                        before.firstRevision,
                        Math.max(before.lastRevision, range.lastRevision),
                        before.firstTime,
                        range.lastTime,
                        before.snapshots + 1);
            }
            ranges.add(range);
        }
        return ranges;
    }

    private Range rangeFrom(BaseSnapshot snapshot) {
        long last = snapshot.revision();
        long lastMillis = snapshot.time().toEpochMilli();
        for (var segment : segmentsAfter(last)) {
            var header = segment.header();
            if (header == null || segment.problem() != null || segment.baseRevision() > last) {
                break;
            }
            last = Math.max(last, header.end().revision());
            lastMillis = Math.max(lastMillis, header.end().completeMillis());
        }
        return new Range(snapshot.revision(), last, snapshot.time(), Instant.ofEpochMilli(lastMillis), 1);
    }

    /// Returns the problems that are detectable without reading the records.
    public List<String> problems() {
        var problems = new ArrayList<String>();
        for (var segment : neededSegments()) {
            if (segment.problem() != null) {
                problems.add(segment.problem());
            }
        }
        missingSegments().forEach(missing -> problems.add(missing.getMessage()));
        return problems;
    }

    /// Returns the segments from the oldest snapshot on, including those without revisions that may hold its hash.
    List<Segment> neededSegments() {
        if (snapshots.isEmpty()) {
            return List.of();
        }
        long revision = snapshots.getFirst().revision();
        int first = segments.size() - segmentsAfter(revision).size();
        while (first > 0 && segments.get(first - 1).baseRevision() == revision) {
            first--;
        }
        return segments.subList(first, segments.size());
    }

    List<DamagedLogException> missingSegments() {
        var missing = new ArrayList<DamagedLogException>();
        @Nullable Segment previous = null;
        for (var segment : neededSegments()) {
            long reached = previous == null ? snapshots.getFirst().revision() : previous.lastRevision();
            if (segment.baseRevision() > reached && (previous == null || previous.header() != null)) {
                missing.add(missingAfter(reached));
            }
            previous = segment;
        }
        if (!snapshots.isEmpty() && lacksLastSegment()) {
            missing.add(missingAfter(previous == null ? lastRevision() : previous.lastRevision()));
        }
        return missing;
    }

    /// A snapshot is stored after the log that leads to it, so one beyond the log also shows that a segment is lost.
    private boolean lacksLastSegment() {
        if (segments.isEmpty()) {
            return true;
        }
        var last = segments.getLast().header();
        return last != null && (last.continued() || last.end().revision() < lastRevision());
    }

    /// Passes the records after revision `after` to the visitor, until the log ends or the visitor stops.
    ///
    /// @throws DamagedLogException if a damaged or missing segment is reached first
    public void read(Disk disk, long after, LogVisitor visitor) throws IOException {
        long reached = after;
        for (var segment : segmentsAfter(after)) {
            if (segment.baseRevision() > reached) {
                throw missingAfter(reached);
            }
            if (!segment.read(disk, reached, visitor)) {
                return;
            }
            reached = Math.max(reached, segment.lastRevision());
        }
        if (lacksLastSegment() || reached < lastRevision()) {
            throw missingAfter(reached);
        }
    }

    /// Returns the segments starting with the one that contains the revision after `revision`.
    List<Segment> segmentsAfter(long revision) {
        int first = 0;
        while (first + 1 < segments.size() && segments.get(first + 1).baseRevision() <= revision) {
            first++;
        }
        return segments.subList(first, segments.size());
    }

    DamagedLogException missingAfter(long revision) {
        boolean nameKnown = segments.stream().anyMatch(each -> !each.archived() && each.lastRevision() == revision);
        var which = nameKnown
                ? Path.of(location, FileNames.segment(number, revision)).toString()
                : "revision " + (revision + 1) + " of chain " + number + " in " + location;
        return new DamagedLogException("missing log segment (" + which + ")", revision);
    }
}

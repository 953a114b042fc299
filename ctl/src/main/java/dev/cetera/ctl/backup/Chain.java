package dev.cetera.ctl.backup;

import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Revision;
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

    /// Returns the oldest revision that the chain has files of. Until some expire, it began there.
    long firstRevision() {
        return Math.min(
                snapshots.isEmpty() ? Long.MAX_VALUE : snapshots.getFirst().revision(),
                segments.isEmpty() ? Long.MAX_VALUE : segments.getFirst().baseRevision());
    }

    /// Describes the last state, so that an operator can tell the chain from others.
    public String describeEnd() {
        return header().map(SegmentHeader::end)
                .map(end -> end.liveKeys() + (end.liveKeys() == 1 ? " key" : " keys") + " at revision " + end.revision()
                        + ", " + Instant.ofEpochMilli(end.completeMillis()))
                .orElse("revision " + lastRevision());
    }

    /// Returns the last revision that the chain should contain, whether or not its files are intact.
    long lastRevision() {
        return Math.max(
                snapshots.isEmpty() ? 0 : snapshots.getLast().revision(),
                segments.isEmpty() ? 0 : segments.getLast().lastRevision());
    }

    /// Returns whether the end of the log is unknown because the last segment is damaged or missing.
    boolean hasUnknownEnd() {
        var lastHeader = segments.isEmpty() ? null : segments.getLast().header();
        return lastHeader == null || isLastSegmentMissing();
    }

    /// Returns the problem of a chain that has no snapshot.
    public String noSnapshotMessage() {
        return "chain " + number + " has no snapshot, so its revisions up to " + lastRevision() + " cannot be restored";
    }

    /// Returns the restorable ranges: one, or several if segments are damaged or missing.
    public List<Range> ranges() {
        var ranges = new ArrayList<Range>();
        for (var snapshot : snapshots) {
            var range = rangeFrom(snapshot);
            if (!ranges.isEmpty() && snapshot.revision() <= ranges.getLast().lastRevision) {
                var previous = ranges.removeLast();
                range = new Range(
                        previous.firstRevision,
                        Math.max(previous.lastRevision, range.lastRevision),
                        previous.firstTime,
                        range.lastTime,
                        previous.snapshots + 1);
            }
            ranges.add(range);
        }
        return ranges;
    }

    private Range rangeFrom(BaseSnapshot snapshot) {
        long endRevision = snapshot.revision();
        long lastMillis = snapshot.time().toEpochMilli();
        for (var segment : segmentsAfter(endRevision)) {
            var header = segment.header();
            if (header == null || segment.problem() != null || segment.baseRevision() > endRevision) {
                break;
            }
            endRevision = Math.max(endRevision, header.end().revision());
            lastMillis = Math.max(lastMillis, header.end().completeMillis());
        }
        return new Range(snapshot.revision(), endRevision, snapshot.time(), Instant.ofEpochMilli(lastMillis), 1);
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
        int firstIndex = segments.size() - segmentsAfter(revision).size();
        while (firstIndex > 0 && segments.get(firstIndex - 1).baseRevision() == revision) {
            firstIndex--;
        }
        return segments.subList(firstIndex, segments.size());
    }

    List<DamagedLogException> missingSegments() {
        var missing = new ArrayList<DamagedLogException>();
        @Nullable Segment previous = null;
        for (var segment : neededSegments()) {
            long reachedRevision = previous == null ? snapshots.getFirst().revision() : previous.lastRevision();
            if (segment.baseRevision() > reachedRevision && (previous == null || previous.header() != null)) {
                missing.add(missingSegmentError(reachedRevision));
            }
            previous = segment;
        }
        if (!snapshots.isEmpty() && isLastSegmentMissing()) {
            missing.add(missingSegmentError(previous == null ? lastRevision() : previous.lastRevision()));
        }
        return missing;
    }

    /// A snapshot is stored after the log that leads to it, so one beyond the log also shows that a segment is lost.
    private boolean isLastSegmentMissing() {
        if (segments.isEmpty()) {
            return true;
        }
        var lastHeader = segments.getLast().header();
        return lastHeader != null && (lastHeader.continued() || lastHeader.end().revision() < lastRevision());
    }

    /// Passes the records after revision `afterRevision` to the visitor, until the log ends or the visitor stops.
    ///
    /// @throws DamagedLogException if a damaged or missing segment is reached first
    public void read(Disk disk, long afterRevision, LogVisitor visitor) throws IOException {
        long reachedRevision = afterRevision;
        for (var segment : segmentsAfter(afterRevision)) {
            if (segment.baseRevision() > reachedRevision) {
                throw missingSegmentError(reachedRevision);
            }
            if (!segment.read(disk, reachedRevision, visitor)) {
                return;
            }
            reachedRevision = Math.max(reachedRevision, segment.lastRevision());
        }
        if (isLastSegmentMissing() || reachedRevision < lastRevision()) {
            throw missingSegmentError(reachedRevision);
        }
    }

    /// Passes the changes after `afterRevision` and up to `maxRevision` to `rows`, as rows of the key bucket.
    ///
    /// @throws DamagedLogException if the log does not reach that revision
    public void readRows(Disk disk, long afterRevision, long maxRevision, KeyHistory.RowVisitor rows)
            throws IOException {
        var log = new LogVisitor() {
            long reachedRevision = afterRevision;

            @Override
            public void change(long revision, int sub, boolean delete, byte[] row) throws IOException {
                rows.accept(rowKey(revision, sub, delete), row);
            }

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                reachedRevision = revision;
                return revision < maxRevision;
            }
        };
        if (maxRevision > afterRevision) {
            read(disk, afterRevision, log);
        }
        if (log.reachedRevision < maxRevision) {
            throw missingSegmentError(log.reachedRevision);
        }
    }

    /// Returns the key of a change in the key bucket.
    static byte[] rowKey(long revision, int sub, boolean delete) {
        return delete ? Revision.tombstoneKey(revision, sub) : Revision.putKey(revision, sub);
    }

    /// Returns the segments starting with the one that contains the revision after `revision`.
    List<Segment> segmentsAfter(long revision) {
        int firstIndex = 0;
        while (firstIndex + 1 < segments.size() && segments.get(firstIndex + 1).baseRevision() <= revision) {
            firstIndex++;
        }
        return segments.subList(firstIndex, segments.size());
    }

    DamagedLogException missingSegmentError(long revision) {
        boolean nameKnown =
                segments.stream().anyMatch(segment -> !segment.archived() && segment.lastRevision() == revision);
        var description = nameKnown
                ? Path.of(location, FileNames.segment(number, revision)).toString()
                : "revision " + (revision + 1) + " of chain " + number + " in " + location;
        return new DamagedLogException("missing log segment (" + description + ")", revision);
    }
}

package dev.cetera.ctl.backup;

import dev.cetera.disk.Disk;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A revision of a chain to restore. Immutable.
///
/// @param bases the snapshots that it can be replayed from, in the order of preference; at first, newest first
/// @param completeAt for a point chosen by time, the instant after which changes may be missing; null if none can be
///     missing
public record RestorePoint(
        Chain chain,
        long revision,
        List<BaseSnapshot> bases,
        @Nullable Instant completeAt) {
    /// The longest period before the requested time from which changes may be missing. Beyond it, the time is rejected.
    private static final Duration MAX_UNCERTAINTY = Duration.ofSeconds(10);

    /// Finds the chain that contains a revision.
    ///
    /// @param chains the candidates, each with a snapshot
    /// @throws BackupException unless exactly one of them contains the revision
    public static RestorePoint atRevision(List<Chain> chains, long revision) throws BackupException {
        var candidates = chains.stream()
                .filter(chain -> chain.snapshots().getFirst().revision() <= revision)
                .toList();
        var matches = candidates.stream()
                .filter(chain -> revision <= chain.lastRevision())
                .toList();
        if (matches.isEmpty()) {
            // Pick a chain with an unknown end, so that reading it reports the damage and the last good revision.
            matches = candidates.stream().filter(Chain::hasUnknownEnd).limit(1).toList();
        }
        if (matches.isEmpty()) {
            throw new BackupException("revision " + revision + " is not in the backup, which has " + describe(chains));
        }
        if (matches.size() > 1) {
            throw new BackupException("revision " + revision + " is in several histories: " + describe(matches)
                    + "; choose one with --chain");
        }
        var chain = matches.getFirst();
        var bases = chain.snapshots().reversed().stream()
                .filter(snapshot -> snapshot.revision() <= revision)
                .toList();
        return new RestorePoint(chain, revision, bases, null);
    }

    /// Returns the last revision of a chain that has a snapshot. If the end of its log is damaged, this is the revision
    /// after the known ones, so that reading it reports the damage instead of restoring less.
    public static RestorePoint atEnd(Chain chain) throws BackupException {
        return atRevision(List.of(chain), chain.lastRevision() + (chain.hasUnknownEnd() ? 1 : 0));
    }

    /// Finds the last revision that the recorder had received at `time`. The result never includes a later change.
    ///
    /// @param chains the candidates, each with a snapshot
    /// @throws BackupException if the recorder was not following the cluster at that time
    public static RestorePoint atTime(Disk disk, List<Chain> chains, Instant time) throws IOException {
        for (var chain : chains.reversed()) {
            var bases = chain.snapshots().reversed().stream()
                    .filter(snapshot -> !snapshot.time().isAfter(time))
                    .toList();
            if (!bases.isEmpty()) {
                return atTime(disk, chain, bases, time);
            }
        }
        throw new BackupException(time + " is before the oldest snapshot, of "
                + chains.getFirst().snapshots().getFirst().time());
    }

    private static RestorePoint atTime(Disk disk, Chain chain, List<BaseSnapshot> bases, Instant time)
            throws IOException {
        var search = new LogVisitor() {
            long lastRevision = bases.getFirst().revision();
            long lastCompleteMillis =
                    chain.header().map(header -> header.end().completeMillis()).orElse(0L);

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                if (Instant.ofEpochMilli(receivedMillis).isAfter(time)) {
                    lastCompleteMillis = completeMillis;
                    return false;
                }
                lastRevision = revision;
                return true;
            }
        };
        chain.read(disk, search.lastRevision, search);
        var completeTime = Instant.ofEpochMilli(search.lastCompleteMillis);
        if (completeTime.plus(MAX_UNCERTAINTY).isBefore(time)) {
            throw new BackupException("the revision at " + time + " is unknown, because the backup was last up to date"
                    + " at " + completeTime + "; to restore what it had received, use --to-revision "
                    + search.lastRevision);
        }
        return new RestorePoint(chain, search.lastRevision, bases, completeTime.isBefore(time) ? completeTime : null);
    }

    /// Returns the same point, preferring the oldest snapshot from which the log is unbroken.
    public RestorePoint oldestFirst() {
        long unbrokenFrom = chain.ranges().stream()
                .mapToLong(Chain.Range::firstRevision)
                .filter(first -> first <= bases.getFirst().revision())
                .max()
                .orElseThrow();
        var unbroken = bases.reversed().stream()
                .filter(base -> base.revision() >= unbrokenFrom)
                .toList();
        return new RestorePoint(chain, revision, unbroken, completeAt);
    }

    private static String describe(List<Chain> chains) {
        return chains.stream()
                .flatMap(chain -> chain.ranges().stream()
                        .map(range ->
                                range.firstRevision() + " to " + range.lastRevision() + " in chain " + chain.number()))
                .collect(Collectors.joining(", "));
    }
}

package dev.cetera.ctl.backup;

import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Checks all files of a chain, then replays the log on each snapshot and compares the result with the hashes that
/// members reported up to the next snapshot.
///
/// `HashKV` covers the rows above the member's compaction revision, and the live rows below it. A replay has more
/// history than the member had, so it filters its rows by the compaction revision recorded with each hash. Confined to
/// one thread.
public final class Verification {
    /// The outcome for one chain.
    ///
    /// @param skippedHashes hashes that no replay can reproduce; see [Verification#compare]
    /// @param hashedRevision the highest revision whose hash matched; 0 for none
    public record Result(
            int chain,
            int snapshots,
            long revisions,
            int matchedHashes,
            int skippedHashes,
            long hashedRevision,
            List<String> problems) {
        /// Returns the outcome for a chain that could not be replayed.
        public static Result failed(Chain chain, String problem) {
            return new Result(chain.number(), 0, 0, 0, 0, 0, List.of(problem));
        }

        /// Returns this outcome with a further problem.
        public Result withProblem(String problem) {
            var allProblems =
                    Stream.concat(problems.stream(), Stream.of(problem)).toList();
            return new Result(chain, snapshots, revisions, matchedHashes, skippedHashes, hashedRevision, allProblems);
        }
    }

    private final Disk disk;
    private final Chain chain;
    private final Path scratch;
    private final Set<String> problems = new LinkedHashSet<>();
    private final Set<RecordedHash> hashes = new LinkedHashSet<>();
    private final Set<RecordedHash> matched = new LinkedHashSet<>();
    private final Set<RecordedHash> mismatched = new LinkedHashSet<>();
    private long revisions;

    private Verification(Disk disk, Chain chain, Path scratch) {
        this.disk = disk;
        this.chain = chain;
        this.scratch = scratch;
    }

    /// Verifies a chain.
    ///
    /// @param chain a chain with at least one snapshot
    /// @param scratch a directory for temporary files
    public static Result of(Disk disk, Chain chain, Path scratch) throws IOException {
        var verification = new Verification(disk, chain, scratch);
        verification.readLog();
        return verification.replayAll();
    }

    /// Restores the end of a chain into a temporary file, and compares the hashes since the snapshot that this used.
    /// Damage that does not affect that restore is at most a warning.
    ///
    /// @param chain a chain with at least one snapshot
    public static Result ofEnd(Disk disk, Chain chain, Path scratch, Consumer<String> warnings) throws IOException {
        Path directory;
        try {
            directory = Files.createTempDirectory(scratch, "ceteractl-verify-");
        } catch (IOException e) {
            throw IoErrors.ofTemporaryFile(e);
        }
        var file = directory.resolve("db");
        BaseSnapshot base;
        try {
            base = Replay.writeBackend(disk, RestorePoint.atEnd(chain), file, new Replay.Options(false, 1), warnings)
                    .base();
        } catch (BackupException e) {
            return Result.failed(chain, String.valueOf(e.getMessage()));
        } finally {
            Files.deleteIfExists(file);
            Files.delete(directory);
        }
        var neededChain =
                new Chain(chain.location(), chain.number(), List.of(base), chain.segmentsAfter(base.revision()));
        var verification = new Verification(disk, neededChain, scratch);
        verification.readLog();
        verification.problems.forEach(warnings);
        verification.problems.clear();
        return verification.replayAll();
    }

    private Result replayAll() throws IOException {
        // In this order, a backup whose files must be downloaded needs only two snapshots at a time.
        @Nullable BaseSnapshot previous = null;
        for (var snapshot : chain.snapshots()) {
            if (isIntact(snapshot)) {
                if (previous != null) {
                    replay(previous, snapshot.revision());
                }
                previous = snapshot;
            }
        }
        if (previous != null) {
            replay(previous, Long.MAX_VALUE);
        }
        matched.removeAll(mismatched);
        return new Result(
                chain.number(),
                chain.snapshots().size(),
                revisions,
                matched.size(),
                hashes.size() - matched.size() - mismatched.size(),
                matched.stream().mapToLong(RecordedHash::revision).max().orElse(0),
                List.copyOf(problems));
    }

    private void readLog() throws IOException {
        long firstRevision = chain.snapshots().getFirst().revision();
        var visitor = new LogVisitor() {
            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                revisions++;
                return true;
            }

            @Override
            public void hash(RecordedHash hash) {
                if (hash.revision() >= firstRevision && hash.revision() <= chain.lastRevision()) {
                    hashes.add(hash);
                }
            }
        };
        for (var segment : chain.neededSegments()) {
            try {
                var _ = segment.read(disk, firstRevision, visitor);
            } catch (DamagedLogException e) {
                problems.add(e.getMessage());
            }
        }
        chain.missingSegments().forEach(missing -> problems.add(missing.getMessage()));
    }

    private boolean isIntact(BaseSnapshot snapshot) throws IOException {
        try {
            snapshot.check(disk);
            try (var tx = Bolt.view(disk, snapshot.path())) {
                var errors = tx.check();
                if (!errors.isEmpty()) {
                    throw new CorruptionException(snapshot.path(), -1, errors.getFirst());
                }
            }
            return true;
        } catch (CorruptionException e) {
            problems.add(e.getMessage());
            return false;
        }
    }

    private void replay(BaseSnapshot base, long maxRevision) throws IOException {
        var hashesInRange = hashes.stream()
                .filter(hash -> hash.revision() >= base.revision() && hash.revision() <= maxRevision)
                .sorted(Comparator.comparingLong(RecordedHash::revision))
                .toList();
        try (var tx = Bolt.view(disk, base.path());
                var history = new History(disk, chain, base, scratch)) {
            long compactRevision = KeyHistory.compactRevision(tx);
            for (var hash : hashesInRange) {
                compare(hash, history, base, compactRevision);
            }
        } catch (DamagedLogException | CorruptionException e) {
            if (problems.isEmpty()) { // otherwise readLog has already reported it
                problems.add(e.getMessage());
            }
        }
    }

    /// Compares a recorded hash with that of the replay. Skips hashes that cover rows already compacted in the
    /// snapshot. Also skips hashes of a compacted store without keys, which vary with the release and the progress
    /// of the compaction.
    private void compare(RecordedHash hash, History history, BaseSnapshot base, long baseCompactRevision)
            throws IOException {
        long compactRevision = Math.max(0, hash.compactRevision());
        if (compactRevision < baseCompactRevision) {
            return;
        }
        if (compactRevision > 0) {
            history.advanceTo(hash.revision());
            if (!history.hasLiveRows()) {
                return;
            }
        }
        var crc = new CRC32C();
        crc.update(Bucket.KEY.bytes());
        history.scan(hash.revision(), row -> {
            if (row.revision() > compactRevision || history.isLive(row)) {
                crc.update(row.revisionKey());
                crc.update(row.value());
            }
        });
        if ((int) crc.getValue() == hash.hash()) {
            matched.add(hash);
        } else {
            mismatched.add(hash);
            problems.add("the cluster's hash at revision " + hash.revision() + " was "
                    + Integer.toUnsignedString(hash.hash()) + ", but the replay on " + base.path() + " gives "
                    + crc.getValue());
        }
    }
}

package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/// Checks a backend after each commit that a compaction may have made, since a crash can leave any of them.
///
/// - Each key has lost only its oldest records.
/// - The record sums are those of the records that are present.
/// - The finished revision has no obsolete record left, and the index's purged revision is not above it.
///
/// Confined to the thread that commits.
public final class CompactionRules {
    /// The position of the purged revision in the index's checkpoint.
    private static final int PURGED_REVISION_OFFSET = 1 + Long.BYTES;

    /// The key of each record as of the last commit.
    private final NavigableMap<Revision, ByteString> keys = new TreeMap<>();

    private long finishedRevision;

    private CompactionRules(Snapshot snapshot) throws IOException {
        finishedRevision = snapshot.compactRevision(MetaKey.FINISHED_COMPACTION);
        addNewRecords(snapshot);
    }

    /// Makes each later commit of a backend throw an [AssertionError] if it breaks a rule.
    public static void enforce(Backend backend) throws IOException {
        CompactionRules rules;
        try (var snapshot = backend.snapshot()) {
            rules = new CompactionRules(snapshot);
        }
        backend.setCommitObserver(_ -> {
            try (var snapshot = backend.snapshot()) {
                rules.check(snapshot);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private void check(Snapshot snapshot) throws IOException {
        long finished = snapshot.compactRevision(MetaKey.FINISHED_COMPACTION);
        if (snapshot.isCompacting() || finished != finishedRevision) {
            checkRemovals(snapshot);
            var leftover = BackendInvariants.checkCompaction(snapshot);
            require(leftover.isEmpty(), leftover.orElse(""));
        }
        var annotation = snapshot.annotation();
        if (annotation != null && !annotation.checkpoint().isEmpty()) {
            long purged = annotation.checkpoint().asReadOnlyByteBuffer().slice().getLong(PURGED_REVISION_OFFSET);
            require(purged <= finished, "the index is purged at " + purged + " before that compaction has finished");
        }
        finishedRevision = finished;
        addNewRecords(snapshot);
    }

    private void checkRemovals(Snapshot snapshot) throws IOException {
        Set<Revision> present = new HashSet<>();
        var sums = RecordSums.EMPTY;
        var cursor = snapshot.cursor(Bucket.KEY);
        while (cursor.next()) {
            present.add(Revision.of(cursor.key()));
            sums = sums.plus(cursor.key(), cursor.value());
        }
        var oldestSurvivors = new HashMap<ByteString, Revision>();
        keys.forEach((revision, key) -> {
            if (present.contains(revision)) {
                oldestSurvivors.putIfAbsent(key, revision);
            } else if (oldestSurvivors.containsKey(key)) {
                throw new AssertionError("a compaction has removed revision " + revision + " of " + key.toStringUtf8()
                        + " before the older " + oldestSurvivors.get(key));
            }
        });
        keys.keySet().retainAll(present);
        var annotation = snapshot.annotation();
        require(
                annotation == null
                        || !annotation.hasRecordSums()
                        || annotation.recordSums().equals(sums),
                "during a compaction, the record sums are not those of the records");
    }

    private void addNewRecords(Snapshot snapshot) throws IOException {
        var cursor = snapshot.cursor(Bucket.KEY);
        for (var hasNext = keys.isEmpty()
                        ? cursor.first()
                        : cursor.seek(keys.lastKey().key());
                hasNext;
                hasNext = cursor.next()) {
            keys.put(
                    Revision.of(cursor.key()),
                    KeyValue.parseFrom(cursor.value()).getKey());
        }
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message);
        }
    }
}

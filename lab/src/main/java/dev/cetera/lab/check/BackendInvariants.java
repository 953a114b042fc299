package dev.cetera.lab.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Checks the invariants of each member's backend on its own, because [ReplicaConsistency] cannot detect an error that
/// all members share.
///
/// - After a finished compaction, only the newest change of each key remains at or below its revision, and no tombstone
///   remains except at exactly that revision.
/// - Bucket `members` lists exactly the current members.
/// - Bucket `meta` has the keys that etcd of the cluster version expects.
public final class BackendInvariants {
    private BackendInvariants() {}

    /// Checks the committed state of a member's backend.
    ///
    /// @param members the cluster membership at the same applied index
    /// @return a description of the first violation, if any
    public static Optional<String> findViolation(Backend backend, Membership members) throws IOException {
        try (var snapshot = backend.snapshot()) {
            var leftovers = checkCompaction(snapshot);
            var violation = leftovers.isPresent() ? leftovers : checkMembers(snapshot, members.members());
            return violation.isPresent() ? violation : checkMeta(snapshot, members.version());
        }
    }

    private static Optional<String> checkMeta(Snapshot snapshot, @Nullable Version version) throws IOException {
        var stored = snapshot.get(Bucket.META, MetaKey.STORAGE_VERSION.bytes());
        var actual = stored == null ? null : new String(stored, UTF_8);
        var expected = version != null && Feature.STORAGE_VERSION.in(version) ? version.text() : null;
        if (!Objects.equals(actual, expected)) {
            return Optional.of("the storage version is " + actual + " at cluster version " + version);
        }
        return (snapshot.get(Bucket.META, MetaKey.TERM.bytes()) != null) == Feature.RAFT_META_KEYS.in(version)
                ? Optional.empty()
                : Optional.of("the presence of meta key term is wrong for cluster version " + version);
    }

    static Optional<String> checkCompaction(Snapshot snapshot) throws IOException {
        var finishedCompaction = snapshot.get(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes());
        if (finishedCompaction == null || !snapshot.has(Bucket.KEY)) {
            return Optional.empty();
        }
        long compactRevision = Revision.mainOf(finishedCompaction);
        var newestRevisions = new HashMap<ByteString, Long>();
        var cursor = snapshot.cursor(Bucket.KEY);
        for (boolean hasEntry = cursor.first();
                hasEntry && Revision.mainOf(cursor.key()) <= compactRevision;
                hasEntry = cursor.next()) {
            long main = Revision.mainOf(cursor.key());
            var key = KeyValue.parseFrom(cursor.value()).getKey();
            var previousRevision = newestRevisions.put(key, main);
            if (previousRevision != null) {
                return Optional.of("the compaction at " + compactRevision + " has left revision " + previousRevision
                        + " of " + key.toStringUtf8() + " beside " + main);
            }
            if (Revision.isTombstone(cursor.key()) && main != compactRevision) {
                return Optional.of("the compaction at " + compactRevision + " has left the deletion of "
                        + key.toStringUtf8() + " at " + main);
            }
        }
        return Optional.empty();
    }

    private static Optional<String> checkMembers(Snapshot snapshot, List<Member> members) throws IOException {
        var expected = new TreeSet<String>();
        members.forEach(member -> expected.add(MemberId.text(member.id())));
        var actual = new TreeSet<String>();
        if (snapshot.has(Bucket.MEMBERS)) {
            var cursor = snapshot.cursor(Bucket.MEMBERS);
            for (boolean hasEntry = cursor.first(); hasEntry; hasEntry = cursor.next()) {
                actual.add(new String(cursor.key(), UTF_8));
            }
        }
        return actual.equals(expected)
                ? Optional.empty()
                : Optional.of("bucket members has " + actual + ", and members are " + expected);
    }
}

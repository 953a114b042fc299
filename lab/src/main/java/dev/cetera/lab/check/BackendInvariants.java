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
    public static Optional<String> fault(Backend backend, Membership members) throws IOException {
        try (var snapshot = backend.snapshot()) {
            var leftovers = compactionLeftovers(snapshot);
            var wrong = leftovers.isPresent() ? leftovers : wrongMembers(snapshot, members.members());
            return wrong.isPresent() ? wrong : wrongMeta(snapshot, members.version());
        }
    }

    private static Optional<String> wrongMeta(Snapshot snapshot, @Nullable Version version) throws IOException {
        var stored = snapshot.get(Bucket.META, MetaKey.STORAGE_VERSION.bytes());
        var found = stored == null ? null : new String(stored, UTF_8);
        var expected = version != null && Feature.STORAGE_VERSION.in(version) ? version.text() : null;
        if (!Objects.equals(found, expected)) {
            return Optional.of("the storage version is " + found + " at cluster version " + version);
        }
        return (snapshot.get(Bucket.META, MetaKey.TERM.bytes()) != null) == Feature.RAFT_META_KEYS.in(version)
                ? Optional.empty()
                : Optional.of("the presence of meta key term is wrong for cluster version " + version);
    }

    private static Optional<String> compactionLeftovers(Snapshot snapshot) throws IOException {
        var done = snapshot.get(Bucket.META, MetaKey.FINISHED_COMPACTION.bytes());
        if (done == null || !snapshot.has(Bucket.KEY)) {
            return Optional.empty();
        }
        long compacted = Revision.mainOf(done);
        var newest = new HashMap<ByteString, Long>();
        var cursor = snapshot.cursor(Bucket.KEY);
        for (boolean more = cursor.first(); more && Revision.mainOf(cursor.key()) <= compacted; more = cursor.next()) {
            long main = Revision.mainOf(cursor.key());
            var key = KeyValue.parseFrom(cursor.value()).getKey();
            var before = newest.put(key, main);
            if (before != null) {
                return Optional.of("the compaction at " + compacted + " has left revision " + before + " of "
                        + key.toStringUtf8() + " beside " + main);
            }
            if (Revision.isTombstone(cursor.key()) && main != compacted) {
                return Optional.of("the compaction at " + compacted + " has left the deletion of " + key.toStringUtf8()
                        + " at " + main);
            }
        }
        return Optional.empty();
    }

    private static Optional<String> wrongMembers(Snapshot snapshot, List<Member> members) throws IOException {
        var expected = new TreeSet<String>();
        members.forEach(member -> expected.add(MemberId.text(member.id())));
        var found = new TreeSet<String>();
        if (snapshot.has(Bucket.MEMBERS)) {
            var cursor = snapshot.cursor(Bucket.MEMBERS);
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                found.add(new String(cursor.key(), UTF_8));
            }
        }
        return found.equals(expected)
                ? Optional.empty()
                : Optional.of("bucket members has " + found + ", and members are " + expected);
    }
}

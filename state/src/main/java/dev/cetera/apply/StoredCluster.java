package dev.cetera.apply;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.MemberRows;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Snapshot;
import dev.cetera.v2.V2FormatException;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import org.jspecify.annotations.Nullable;

/// Reads the cluster records of a backend snapshot, as of its consistent index. Valid while the snapshot is open.
public final class StoredCluster {
    private final Snapshot snapshot;

    public StoredCluster(Snapshot snapshot) {
        this.snapshot = snapshot;
    }

    /// Returns the cluster version, or null if none is stored.
    public @Nullable Version version() throws IOException {
        return version(get(Bucket.CLUSTER, MemberRows.VERSION_KEY.getBytes(UTF_8)));
    }

    /// Returns the storage version, or null if none is stored, as before etcd 3.6.
    public @Nullable Version storageVersion() throws IOException {
        return version(get(Bucket.META, MetaKey.STORAGE_VERSION.bytes()));
    }

    /// Returns whether the backend has the meta key `term`, which etcd writes since 3.5.
    public boolean hasTerm() throws IOException {
        return get(Bucket.META, MetaKey.TERM.bytes()) != null;
    }

    /// Returns whether the member buckets, rather than the v2 store, are the source of truth.
    public boolean isAuthoritative() throws IOException {
        return Feature.BACKEND_MEMBERSHIP.in(version());
    }

    /// Returns the target version of the downgrade, or null if none is enabled.
    public @Nullable Version downgradeTarget() throws IOException {
        var row = get(Bucket.CLUSTER, MemberRows.DOWNGRADE_KEY.getBytes(UTF_8));
        try {
            return row == null ? null : MemberRows.readDowngradeTarget(row);
        } catch (V2FormatException e) {
            throw snapshot.corruptionError(String.valueOf(e.getMessage()));
        }
    }

    /// Returns the membership stored in the member buckets.
    ///
    /// @throws dev.cetera.disk.CorruptionException if a row cannot be decoded
    public Membership membership() throws IOException {
        try {
            return readMembership();
        } catch (V2FormatException e) {
            throw snapshot.corruptionError(String.valueOf(e.getMessage()));
        }
    }

    /// Returns whether a member's row has client URLs; false if the row is missing or unreadable.
    public boolean hasPublished(long memberId) throws IOException {
        var row = get(Bucket.MEMBERS, MemberId.text(memberId).getBytes(UTF_8));
        try {
            return row != null && !MemberRows.readMember(row).clientUrls().isEmpty();
        } catch (V2FormatException e) {
            return false;
        }
    }

    private Membership readMembership() throws IOException {
        var members = new ArrayList<Member>();
        var cursor = snapshot.cursor(Bucket.MEMBERS);
        for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
            var member = MemberRows.readMember(cursor.value());
            if (member.id() != MemberRows.readId(cursor.key())
                    || members.stream().anyMatch(other -> other.id() == member.id())) {
                throw new V2FormatException(
                        "the row of member " + new String(cursor.key(), UTF_8) + " describes another member");
            }
            members.add(member);
        }
        members.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        var removed = new HashSet<Long>();
        cursor = snapshot.cursor(Bucket.MEMBERS_REMOVED);
        for (var hasNext = cursor.first(); hasNext; hasNext = cursor.next()) {
            removed.add(MemberRows.readId(cursor.key()));
        }
        return new Membership(members, removed, version(), downgradeTarget());
    }

    /// Returns the term of the entry at the consistent index, or -1 if the backend does not record it.
    public long term() throws IOException {
        var term = get(Bucket.META, MetaKey.TERM.bytes());
        return term == null || term.length != Long.BYTES
                ? -1
                : ByteBuffer.wrap(term).getLong();
    }

    /// Returns the raft snapshot that matches this backend exactly, or null unless the backend [is
    /// authoritative][#isAuthoritative]. etcd 3.7 takes its configuration from the snapshot message and skips the
    /// membership changes that the backend contains, so both must be at the same index.
    public dev.cetera.raft.@Nullable Snapshot raftSnapshot() throws IOException {
        long term = term();
        if (!isAuthoritative() || term < 0) {
            return null;
        }
        var membership = membership();
        var meta = new SnapshotMeta(snapshot.consistentIndex(), term, membership.confState());
        return new dev.cetera.raft.Snapshot(meta, Members.toV2Store(membership));
    }

    private byte @Nullable [] get(Bucket bucket, byte[] key) throws IOException {
        return snapshot.has(bucket) ? snapshot.get(bucket, key) : null;
    }

    private static @Nullable Version version(byte @Nullable [] text) {
        return text == null ? null : Version.parse(new String(text, UTF_8));
    }
}

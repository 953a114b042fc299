package dev.cetera.apply;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.cluster.BucketWrite;
import dev.cetera.cluster.MemberRows;
import dev.cetera.cluster.Membership;
import dev.cetera.raft.ConfState;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Keeps the cluster records in the backend in the format that etcd of the cluster version expects, so that etcd can
/// open the backend after any commit. Confined to the applier.
final class ClusterRowWriter {
    private final Backend backend;

    /// The membership last written to the backend, or null.
    private @Nullable Membership writtenMembership;

    private long writtenTerm;

    ClusterRowWriter(Backend backend) {
        this.backend = backend;
    }

    void write(BucketWrite row) {
        backend.write(bucket(row), row.key(), row.value());
    }

    /// Updates the member buckets and the meta keys to match the state after an entry. This costs two comparisons
    /// unless the membership or the term has changed.
    @SuppressWarnings("ReferenceEquality") // every change creates a new Membership
    void sync(Membership membership, long term) throws IOException {
        if (membership == writtenMembership && term == writtenTerm) {
            return;
        }
        writtenMembership = membership;
        writtenTerm = term;
        var version = membership.version();
        if (version == null) {
            return;
        }
        var versionRow = MemberRows.putVersion(version);
        writeIfDifferent(bucket(versionRow), versionRow.key(), versionRow.value());
        if (Feature.MEMBER_BUCKET_REPAIR.in(version)) {
            repairMembers(membership);
        }
        if (VersionPolicy.isDecided(version)) {
            syncMeta(version, membership.confState(), term);
        }
    }

    private void repairMembers(Membership membership) throws IOException {
        var rows = MemberRows.putAll(membership);
        for (var bucket : List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED)) {
            backend.forEach(bucket, (key, _) -> {
                if (rows.stream().noneMatch(row -> bucket(row) == bucket && Arrays.equals(row.key(), key))) {
                    backend.delete(bucket, key);
                }
            });
        }
        for (var row : rows) {
            writeIfDifferent(bucket(row), row.key(), row.value());
        }
    }

    private void syncMeta(Version version, ConfState confState, long term) throws IOException {
        boolean hasRaftKeys = Feature.RAFT_META_KEYS.in(version);
        writeIfDifferent(
                Bucket.META,
                MetaKey.TERM.bytes(),
                hasRaftKeys ? ByteBuffer.allocate(Long.BYTES).putLong(term).array() : null);
        writeIfDifferent(
                Bucket.META,
                MetaKey.CONF_STATE.bytes(),
                hasRaftKeys ? json(confState).getBytes(UTF_8) : null);
        writeIfDifferent(
                Bucket.META,
                MetaKey.STORAGE_VERSION.bytes(),
                Feature.STORAGE_VERSION.in(version) ? version.text().getBytes(UTF_8) : null);
    }

    private void writeIfDifferent(Bucket bucket, byte[] key, byte @Nullable [] value) throws IOException {
        if (!Arrays.equals(backend.get(bucket, key), value)) {
            backend.write(bucket, key, value);
        }
    }

    private static String json(ConfState confState) {
        return "{" + jsonField("voters", confState.voters()) + jsonField("learners", confState.learners())
                + "\"auto_leave\":false}";
    }

    private static String jsonField(String name, List<Long> ids) {
        return ids.isEmpty()
                ? ""
                : ids.stream().map(Long::toUnsignedString).collect(Collectors.joining(",", "\"" + name + "\":[", "],"));
    }

    private static Bucket bucket(BucketWrite row) {
        return switch (row.table()) {
            case MEMBERS -> Bucket.MEMBERS;
            case MEMBERS_REMOVED -> Bucket.MEMBERS_REMOVED;
            case CLUSTER -> Bucket.CLUSTER;
        };
    }
}

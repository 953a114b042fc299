package dev.cetera.ctl.doctor;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Role;
import dev.cetera.api.authpb.User;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.leasepb.Lease;
import dev.cetera.apply.StoredCluster;
import dev.cetera.auth.AuthStore;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.Disk;
import dev.cetera.golang.GoProtobuf;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The data that the doctor needs from a stopped member's backend, as of its consistent index. Immutable.
///
/// @param isForeign whether a program other than a Cetera member has written it last
/// @param compactRevision the compaction revision; -1 if there was never a compaction
/// @param membership the contents of the member buckets
/// @param authRevision 0 if none is stored
/// @param rolesWithEmptyPermissions the roles that have a permission with an empty key range
/// @param checkpointedLeases the number of leases that have a remaining TTL
record BackendContents(
        Path file,
        Integrity integrity,
        boolean isForeign,
        long sizeBytes,
        long consistentIndex,
        long revision,
        long compactRevision,
        Membership membership,
        @Nullable Version storageVersion,
        boolean hasConfState,
        List<AlarmMember> alarms,
        long authRevision,
        List<String> usersWithoutOptions,
        List<String> rolesWithEmptyPermissions,
        int checkpointedLeases) {

    private interface RowReader<T> {
        /// Returns null to skip the row.
        @Nullable
        T read(byte[] key, byte[] value) throws IOException;
    }

    /// Reads the file after checking all its pages and checksums.
    static BackendContents read(Path path, Path indexDirectory) throws IOException {
        try (var file = Snapshot.of(Disk.real(), path)) {
            var problems = file.check();
            if (!problems.isEmpty()) {
                throw file.corruptionError(problems.getFirst());
            }
            var integrity = Integrity.verify(file, indexDirectory);
            var cluster = new StoredCluster(file);
            long compactRevision = Math.max(
                    file.compactRevision(MetaKey.SCHEDULED_COMPACTION),
                    file.compactRevision(MetaKey.FINISHED_COMPACTION));
            return new BackendContents(
                    path,
                    integrity,
                    file.annotation() == null,
                    file.size(),
                    file.consistentIndex(),
                    Math.max(lastRevision(file), compactRevision),
                    compactRevision,
                    cluster.membership(),
                    cluster.storageVersion(),
                    file.get(Bucket.META, MetaKey.CONF_STATE.bytes()) != null,
                    readRows(file, Bucket.ALARM, (key, _) -> AlarmMember.parseFrom(key)),
                    authRevision(file),
                    readRows(file, Bucket.AUTH_USERS, (key, value) -> hasOptions(value) ? null : text(key)),
                    readRows(file, Bucket.AUTH_ROLES, (key, value) -> hasEmptyPermission(value) ? text(key) : null),
                    readRows(
                                    file,
                                    Bucket.LEASE,
                                    (key, value) -> Lease.parseFrom(value).getRemainingTTL() > 0 ? key : null)
                            .size());
        }
    }

    private static long lastRevision(Snapshot file) throws IOException {
        var cursor = file.cursor(Bucket.KEY);
        if (!cursor.last()) {
            return 1;
        }
        if (!Revision.isKey(cursor.key())) {
            throw file.corruptionError("invalid revision in bucket key");
        }
        return Revision.mainOf(cursor.key());
    }

    private static long authRevision(Snapshot file) throws IOException {
        var value =
                file.has(Bucket.AUTH) ? file.get(Bucket.AUTH, "authRevision".getBytes(StandardCharsets.UTF_8)) : null;
        return value == null || value.length != Long.BYTES
                ? 0
                : ByteBuffer.wrap(value).getLong();
    }

    private static boolean hasOptions(byte[] user) throws IOException {
        return GoProtobuf.read(User.newBuilder(), ByteString.copyFrom(user)).hasOptions();
    }

    private static boolean hasEmptyPermission(byte[] role) throws IOException {
        return Role.parseFrom(role).getKeyPermissionList().stream().anyMatch(AuthStore::coversNoKeys);
    }

    private static String text(byte[] name) {
        return new String(name, StandardCharsets.UTF_8);
    }

    private static <T> List<T> readRows(Snapshot file, Bucket bucket, RowReader<T> reader) throws IOException {
        var results = new ArrayList<T>();
        if (file.has(bucket)) {
            var cursor = file.cursor(bucket);
            for (boolean more = cursor.first(); more; more = cursor.next()) {
                var row = reader.read(cursor.key(), cursor.value());
                if (row != null) {
                    results.add(row);
                }
            }
        }
        return results;
    }
}

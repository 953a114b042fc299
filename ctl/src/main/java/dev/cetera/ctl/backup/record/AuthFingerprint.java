package dev.cetera.ctl.backup.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.MessageLite;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthStatusRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.bolt.Bolt;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.schema.Bucket;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Polls a number that changes with a cluster's users, roles and auth status, of which watches report nothing.
///
/// The number is derived from `AuthStatus`. Where that call is missing or unsafe, it is a digest of all users and
/// roles and of a [probe][AuthProbe] of the status, which misses changes of passwords. Go etcd 3.3 and 3.4 lack the
/// call. Later releases serve it by a raft entry on which members before 3.4.31 crash, so it is unsafe below cluster
/// version 3.5. By either method, the lowest bit is the status. Confined to one thread.
final class AuthFingerprint implements AutoCloseable {
    static final long UNKNOWN = -1;

    /// The fingerprint of a cluster that never had a user or role, by either method.
    private static final long NO_USERS_OR_ROLES = 0;

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /// Each call is a raft entry on etcd, so a cluster with many users is polled less often.
    private static final Duration INTERVAL_PER_CALL = Duration.ofMillis(200);

    private final Target target;
    private final MemberConnection member;
    private final RecorderSettings settings;
    private final AuthProbe probe;
    private boolean statusIsSafe;
    private boolean failing;
    private int calls;
    private long nextPollNanos = System.nanoTime();
    private long lastFingerprint = UNKNOWN;

    /// Creates a poller.
    ///
    /// @param target the one endpoint of `member`
    AuthFingerprint(Target target, MemberConnection member, RecorderSettings settings) {
        this.target = target;
        this.member = member;
        this.settings = settings;
        this.probe = new AuthProbe(target, settings.timeout());
    }

    /// Returns what `AuthStatus` would give for a snapshot, or [#UNKNOWN] if the file is unreadable.
    static long of(Disk disk, Path snapshot) {
        try (var tx = Bolt.view(disk, snapshot)) {
            var auth = tx.bucket(Bucket.AUTH.bytes());
            var revision = auth == null ? null : auth.get("authRevision".getBytes(UTF_8));
            var enabled = auth == null ? null : auth.get("authEnabled".getBytes(UTF_8));
            return of(
                    revision == null || revision.length < Long.BYTES
                            ? 0
                            : ByteBuffer.wrap(revision).getLong(),
                    Arrays.equals(enabled, new byte[] {1}));
        } catch (IOException _) {
            return UNKNOWN;
        }
    }

    /// Enabling auth does not raise the auth revision.
    private static long of(long revision, boolean enabled) {
        return revision <= 1 && !enabled ? NO_USERS_OR_ROLES : 2 * revision + (enabled ? 1 : 0);
    }

    /// Returns the auth status in a fingerprint that is not [#UNKNOWN].
    static boolean isEnabled(long fingerprint) {
        return (fingerprint & 1) != 0;
    }

    static long withStatus(long fingerprint, boolean enabled) {
        return enabled ? fingerprint | 1 : fingerprint & ~1L;
    }

    boolean isDue() {
        return System.nanoTime() - nextPollNanos >= 0;
    }

    /// Returns the result of the last poll.
    long last() {
        return lastFingerprint;
    }

    /// Returns the result of the last poll, and polls first if that is due.
    long pollIfDue() throws InterruptedException {
        return isDue() ? read() : lastFingerprint;
    }

    /// Polls now. Returns [#UNKNOWN] if that fails.
    long poll() throws InterruptedException {
        probe.forget();
        return read();
    }

    private long read() throws InterruptedException {
        calls = 0;
        try {
            lastFingerprint = isStatusSafe() ? fromAuthStatus() : fromUsersAndRoles();
            failing = false;
        } catch (RpcException e) {
            if (!failing) {
                settings.warnings().accept("cannot check for changes of users and roles: " + e.getMessage());
            }
            failing = true;
            lastFingerprint = UNKNOWN;
        }
        nextPollNanos = System.nanoTime() + Math.max(INTERVAL.toNanos(), calls * INTERVAL_PER_CALL.toNanos());
        return lastFingerprint;
    }

    /// Whether `AuthStatus` cannot put an entry into the log of a member that would crash on it.
    private boolean isStatusSafe() throws InterruptedException {
        if (!statusIsSafe) {
            var status = call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            var release = Version.parse(status.getVersion());
            statusIsSafe = (release != null && !Feature.AUTH_STATUS_ENTRY.in(release))
                    || Feature.AUTH_STATUS_ENTRY.in(clusterVersion());
        }
        return statusIsSafe;
    }

    private @Nullable Version clusterVersion() throws InterruptedException {
        try (var http = new MemberHttp(target, settings.timeout())) {
            var json = http.get(target.endpoints().getFirst(), "/version").json();
            return json.get("etcdcluster") instanceof JsonPrimitive text ? Version.parse(text.getAsString()) : null;
        }
    }

    private long fromAuthStatus() {
        try {
            var status = call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
            return of(status.getAuthRevision(), status.getEnabled());
        } catch (RpcException e) {
            if (String.valueOf(e.getMessage()).contains("code = Unimplemented")) {
                return fromUsersAndRoles();
            }
            throw e;
        }
    }

    private long fromUsersAndRoles() {
        var users = call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
        var roles = call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
        if (users.getUsersCount() + roles.getRolesCount() == 0) {
            return NO_USERS_OR_ROLES;
        }
        var digest = SnapshotFile.sha256();
        add(digest, users.toBuilder().clearHeader());
        add(digest, roles.toBuilder().clearHeader());
        for (var name : users.getUsersList()) {
            var request = AuthUserGetRequest.newBuilder().setName(name).build();
            add(digest, call(AuthGrpc.getUserGetMethod(), request).toBuilder().clearHeader());
        }
        for (var name : roles.getRolesList()) {
            var request = AuthRoleGetRequest.newBuilder().setRole(name).build();
            add(digest, call(AuthGrpc.getRoleGetMethod(), request).toBuilder().clearHeader());
        }
        // Auth cannot be enabled without this user.
        boolean enabled = users.getUsersList().contains("root") && probe.isEnabled();
        return withStatus(ByteBuffer.wrap(digest.digest()).getLong(), enabled);
    }

    private static void add(MessageDigest digest, MessageLite.Builder message) {
        digest.update(message.build().toByteArray());
        digest.update((byte) 0);
    }

    private <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        calls++;
        return member.call(method, request);
    }

    @Override
    public void close() {
        probe.close();
    }
}

package dev.cetera.rpc;

import static dev.cetera.rpc.AuthPolicy.ALWAYS;
import static dev.cetera.rpc.AuthPolicy.LENIENT;
import static dev.cetera.rpc.AuthPolicy.NEVER;
import static dev.cetera.rpc.AuthPolicy.OPEN_IN_3_3;
import static dev.cetera.rpc.AuthPolicy.PER_MESSAGE;
import static dev.cetera.rpc.AuthPolicy.RAW;
import static dev.cetera.rpc.AuthPolicy.RAW_IN_3_3;
import static dev.cetera.rpc.AuthPolicy.WHEN_ENABLED;
import static dev.cetera.rpc.CallKind.LONG_LIVED;
import static dev.cetera.rpc.CallKind.SHORT;
import static dev.cetera.rpc.CallKind.STREAMING;
import static dev.cetera.rpc.MethodTraits.Trait.BACKUP;
import static dev.cetera.rpc.MethodTraits.Trait.CHUNKED;
import static dev.cetera.rpc.MethodTraits.Trait.DIRECT;
import static dev.cetera.rpc.MethodTraits.Trait.KEEP_ALIVE_FAILURES;
import static dev.cetera.rpc.MethodTraits.Trait.ON_LEARNER;
import static dev.cetera.rpc.MethodTraits.Trait.READ;
import static dev.cetera.rpc.MethodTraits.Trait.REDIRECTED;
import static dev.cetera.rpc.MethodTraits.Trait.REPEATABLE;
import static dev.cetera.rpc.MethodTraits.Trait.TIMED;
import static dev.cetera.rpc.MethodTraits.Trait.WATCH_FAILURES;
import static dev.cetera.rpc.MethodTraits.Trait.WHEN_DIVERGED;

import dev.cetera.metrics.GrpcMetrics;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// How the server treats one gRPC method. A member does not start if a method that it serves has no row in the table.
/// Immutable.
public record MethodTraits(AuthPolicy auth, CallKind kind, Set<Trait> traits) {
    public enum Trait {
        /// Audited only with `--audit-log-reads`, or when it fails. A transaction depends on its operations instead.
        READ,
        /// Served by a learner. The KV service itself rejects a linearizable range, because that needs the request.
        ON_LEARNER,
        /// Served by a member that has diverged, because it is needed for the diagnosis or a liveness probe.
        WHEN_DIVERGED,
        /// Unary, waits for a quorum, and can be served by any member; see [Redirection].
        REDIRECTED,
        /// Repeated by etcd's client after a timeout.
        REPEATABLE,
        /// Unary, with a response that may be too large for grpc-java to buffer; see [ChunkedResponseSink].
        CHUNKED,
        /// Unary and frequent, and therefore served from its HTTP/2 frames without grpc-java.
        DIRECT,
        /// Downloads the store, and is the last to end when its client stalls.
        BACKUP,
        /// Has a duration histogram at every level of detail, for etcd's alert on slow requests. Methods that wait by
        /// design, such as Lock, Compact and Authenticate, would make that alert fire.
        TIMED,
        /// Its failures are counted as those of etcd's `watch` API.
        WATCH_FAILURES,
        /// Its failures are counted as those of etcd's `lease-keepalive` API.
        KEEP_ALIVE_FAILURES
    }

    /// The traits by full method name.
    static final Map<String, MethodTraits> TABLE = Map.ofEntries(
            row(
                    "etcdserverpb.KV/Range",
                    ALWAYS,
                    SHORT,
                    READ,
                    ON_LEARNER,
                    CHUNKED,
                    DIRECT,
                    TIMED,
                    REDIRECTED,
                    REPEATABLE),
            row("etcdserverpb.KV/RangeStream", ALWAYS, LONG_LIVED, READ),
            row("etcdserverpb.KV/Put", ALWAYS, SHORT, DIRECT, TIMED, REDIRECTED),
            row("etcdserverpb.KV/DeleteRange", ALWAYS, SHORT, CHUNKED, DIRECT, TIMED, REDIRECTED),
            row("etcdserverpb.KV/Txn", ALWAYS, SHORT, CHUNKED, DIRECT, TIMED, REDIRECTED),
            row("etcdserverpb.KV/Compact", ALWAYS, SHORT, DIRECT, REDIRECTED),
            row("etcdserverpb.Watch/Watch", PER_MESSAGE, STREAMING, READ, WATCH_FAILURES),
            row("etcdserverpb.Lease/LeaseGrant", ALWAYS, SHORT, DIRECT, TIMED, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Lease/LeaseRevoke", ALWAYS, SHORT, DIRECT, TIMED, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Lease/LeaseKeepAlive", LENIENT, STREAMING, READ, KEEP_ALIVE_FAILURES),
            row(
                    "etcdserverpb.Lease/LeaseTimeToLive",
                    WHEN_ENABLED,
                    SHORT,
                    READ,
                    CHUNKED,
                    DIRECT,
                    REDIRECTED,
                    REPEATABLE),
            row("etcdserverpb.Lease/LeaseLeases", WHEN_ENABLED, SHORT, READ, DIRECT),
            row("etcdserverpb.Cluster/MemberAdd", ALWAYS, SHORT),
            row("etcdserverpb.Cluster/MemberRemove", ALWAYS, SHORT),
            row("etcdserverpb.Cluster/MemberUpdate", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Cluster/MemberList", OPEN_IN_3_3, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Cluster/MemberPromote", ALWAYS, SHORT),
            row("etcdserverpb.Maintenance/Alarm", RAW_IN_3_3, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Maintenance/Status", OPEN_IN_3_3, SHORT, ON_LEARNER, WHEN_DIVERGED, TIMED),
            row("etcdserverpb.Maintenance/Defragment", RAW, SHORT),
            row("etcdserverpb.Maintenance/Hash", RAW, SHORT),
            row("etcdserverpb.Maintenance/HashKV", RAW, SHORT, WHEN_DIVERGED),
            row("etcdserverpb.Maintenance/Snapshot", RAW, LONG_LIVED, ON_LEARNER, BACKUP),
            row("etcdserverpb.Maintenance/MoveLeader", WHEN_ENABLED, SHORT),
            row("etcdserverpb.Maintenance/Downgrade", WHEN_ENABLED, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/AuthEnable", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/AuthDisable", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/AuthStatus", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/Authenticate", NEVER, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Auth/UserAdd", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/UserGet", ALWAYS, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Auth/UserList", ALWAYS, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Auth/UserDelete", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/UserChangePassword", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/UserGrantRole", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/UserRevokeRole", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/RoleAdd", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/RoleGet", ALWAYS, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Auth/RoleList", ALWAYS, SHORT, REDIRECTED, REPEATABLE),
            row("etcdserverpb.Auth/RoleDelete", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/RoleGrantPermission", ALWAYS, SHORT, REDIRECTED),
            row("etcdserverpb.Auth/RoleRevokePermission", ALWAYS, SHORT, REDIRECTED),
            row("ceterapb.Release/Change", WHEN_ENABLED, SHORT),
            row("ceterapb.ClusterStatus/Get", OPEN_IN_3_3, SHORT, READ, ON_LEARNER, WHEN_DIVERGED),
            row("ceterapb.Usage/Top", WHEN_ENABLED, SHORT, READ),
            // Locks and elections access keys through the services above, with the caller's credentials.
            row("v3lockpb.Lock/Lock", NEVER, LONG_LIVED, REDIRECTED),
            row("v3lockpb.Lock/Unlock", NEVER, SHORT, REDIRECTED),
            row("v3electionpb.Election/Campaign", NEVER, LONG_LIVED, REDIRECTED),
            row("v3electionpb.Election/Proclaim", NEVER, SHORT, REDIRECTED),
            row("v3electionpb.Election/Leader", NEVER, SHORT, REDIRECTED),
            row("v3electionpb.Election/Observe", NEVER, LONG_LIVED),
            row("v3electionpb.Election/Resign", NEVER, SHORT, REDIRECTED),
            row("grpc.health.v1.Health/Check", NEVER, SHORT, WHEN_DIVERGED),
            row("grpc.health.v1.Health/Watch", NEVER, LONG_LIVED, READ, WHEN_DIVERGED),
            row("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", NEVER, STREAMING),
            row("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", NEVER, STREAMING));

    private static Map.Entry<String, MethodTraits> row(String method, AuthPolicy auth, CallKind kind, Trait... traits) {
        return Map.entry(method, new MethodTraits(auth, kind, Set.of(traits)));
    }

    /// Returns the row of a method, and throws [IllegalStateException] if there is none.
    public static MethodTraits of(MethodDescriptor<?, ?> method) {
        var row = TABLE.get(method.getFullMethodName());
        if (row == null) {
            throw new IllegalStateException("MethodTraits has no row for " + method.getFullMethodName());
        }
        return row;
    }

    /// Returns the kind of any method that a client names. A call of an unknown method ends at once.
    public static CallKind kindOf(String fullMethodName) {
        var row = TABLE.get(fullMethodName);
        return row == null ? SHORT : row.kind;
    }

    /// Returns whether any method that a client names has a trait.
    public static boolean hasTrait(String fullMethodName, Trait trait) {
        var row = TABLE.get(fullMethodName);
        return row != null && row.has(trait);
    }

    /// Returns the full names of the methods that have a trait.
    public static Stream<String> methodsWith(Trait trait) {
        return TABLE.entrySet().stream()
                .filter(row -> row.getValue().has(trait))
                .map(Map.Entry::getKey);
    }

    /// Creates the metrics of all methods of a service. Idempotent.
    public static void registerMetrics(ServiceDescriptor service, GrpcMetrics metrics) {
        for (var method : service.getMethods()) {
            var row = of(method);
            var streamApi = row.has(WATCH_FAILURES) ? "watch" : row.has(KEEP_ALIVE_FAILURES) ? "lease-keepalive" : null;
            metrics.register(method, row.has(TIMED), streamApi);
        }
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }
}

package dev.cetera.rpc.interceptor;

import static java.util.Map.entry;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.grpc.MethodDescriptor;
import java.util.Map;
import java.util.Set;

/// Specifies when each method requires an authenticated caller. A method that is not listed cannot be served, so every
/// new method needs an explicit policy.
enum AuthPolicy {
    /// A token is always resolved. At release 3.3, an invalid one is refused even while authentication is disabled.
    ALWAYS,
    /// Like [#ALWAYS], but errors have the raw form that the Maintenance service uses.
    RAW,
    /// [#RAW] at release 3.3, then [#ALWAYS].
    RAW_AT_FIRST,
    /// [#NEVER] at release 3.3, then [#WHEN_ON].
    OPEN_AT_FIRST,
    /// A token is resolved only while authentication is enabled.
    WHEN_ON,
    /// Like [#WHEN_ON], but a call with an invalid token proceeds as [dev.cetera.node.Caller.Unknown].
    LENIENTLY,
    /// The service itself authenticates each request on the stream.
    LATER,
    /// No authentication: the method exposes nothing sensitive, or checks credentials itself.
    NEVER;

    private static final String PACKAGE = "etcdserverpb.";

    private static final Map<String, AuthPolicy> BY_METHOD = Map.ofEntries(
            entry("KV/Range", ALWAYS),
            entry("KV/RangeStream", ALWAYS),
            entry("KV/Put", ALWAYS),
            entry("KV/DeleteRange", ALWAYS),
            entry("KV/Txn", ALWAYS),
            entry("KV/Compact", ALWAYS),
            entry("Watch/Watch", LATER),
            entry("Lease/LeaseGrant", ALWAYS),
            entry("Lease/LeaseRevoke", ALWAYS),
            entry("Lease/LeaseKeepAlive", LENIENTLY),
            entry("Lease/LeaseTimeToLive", WHEN_ON),
            entry("Lease/LeaseLeases", WHEN_ON),
            entry("Cluster/MemberAdd", ALWAYS),
            entry("Cluster/MemberRemove", ALWAYS),
            entry("Cluster/MemberUpdate", ALWAYS),
            entry("Cluster/MemberList", OPEN_AT_FIRST),
            entry("Cluster/MemberPromote", ALWAYS),
            entry("Maintenance/Alarm", RAW_AT_FIRST),
            entry("Maintenance/Status", OPEN_AT_FIRST),
            entry("Maintenance/Defragment", RAW),
            entry("Maintenance/Hash", RAW),
            entry("Maintenance/HashKV", RAW),
            entry("Maintenance/Snapshot", RAW),
            entry("Maintenance/MoveLeader", WHEN_ON),
            entry("Maintenance/Downgrade", WHEN_ON),
            entry("ceterapb.Release/Change", WHEN_ON),
            entry("ceterapb.ClusterStatus/Get", OPEN_AT_FIRST),
            entry("ceterapb.Usage/Top", WHEN_ON),
            entry("Auth/AuthEnable", ALWAYS),
            entry("Auth/AuthDisable", ALWAYS),
            entry("Auth/AuthStatus", ALWAYS),
            entry("Auth/Authenticate", NEVER),
            entry("Auth/UserAdd", ALWAYS),
            entry("Auth/UserGet", ALWAYS),
            entry("Auth/UserList", ALWAYS),
            entry("Auth/UserDelete", ALWAYS),
            entry("Auth/UserChangePassword", ALWAYS),
            entry("Auth/UserGrantRole", ALWAYS),
            entry("Auth/UserRevokeRole", ALWAYS),
            entry("Auth/RoleAdd", ALWAYS),
            entry("Auth/RoleGet", ALWAYS),
            entry("Auth/RoleList", ALWAYS),
            entry("Auth/RoleDelete", ALWAYS),
            entry("Auth/RoleGrantPermission", ALWAYS),
            entry("Auth/RoleRevokePermission", ALWAYS));

    /// The services that need no authentication. Any key access goes through the other services, with the caller's
    /// credentials.
    private static final Set<String> OPEN_SERVICES = Set.of(
            "grpc.health.v1.Health",
            "grpc.reflection.v1.ServerReflection",
            "grpc.reflection.v1alpha.ServerReflection",
            "v3lockpb.Lock",
            "v3electionpb.Election");

    /// Returns the effective policy at the presented release.
    AuthPolicy at(Version release) {
        return switch (this) {
            case RAW_AT_FIRST -> Feature.CODED_AUTH_ERRORS.in(release) ? ALWAYS : RAW;
            case OPEN_AT_FIRST -> Feature.STATUS_NEEDS_USER.in(release) ? WHEN_ON : NEVER;
            default -> this;
        };
    }

    boolean onlyWhenOn() {
        return this == WHEN_ON || this == LENIENTLY;
    }

    static AuthPolicy of(MethodDescriptor<?, ?> method) {
        if (OPEN_SERVICES.contains(method.getServiceName())) {
            return NEVER;
        }
        var name = method.getFullMethodName();
        var authPolicy = BY_METHOD.get(name.startsWith(PACKAGE) ? name.substring(PACKAGE.length()) : name);
        if (authPolicy == null) {
            throw new IllegalStateException("no AuthPolicy is defined for method " + name);
        }
        return authPolicy;
    }
}

package dev.cetera.http.json;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3lockpb.LockGrpc;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The gateway's routing table, keyed by path. Immutable.
final class Routes {
    private static final String BETA = "/v3beta/";
    private static final String ALPHA = "/v3alpha/";
    private static final String V3 = "/v3/";

    private Routes() {}

    /// Returns whether a path is under a gateway prefix, even if it maps to no method.
    static boolean isGatewayPath(String path) {
        return path.startsWith(BETA) || path.startsWith(ALPHA) || path.startsWith(V3);
    }

    /// Returns the redirect target for a gateway prefix without its trailing slash, or for a gateway path that is
    /// marked as not clean by a double slash. Returns null for any other path.
    static @Nullable String redirectTarget(String path) {
        if (path.startsWith("//") && isGatewayPath(path.substring(1))) {
            return path.substring(1); // the router would reject a large body instead
        }
        return path.equals("/v3beta") || path.equals("/v3") ? path + "/" : null;
    }

    static @Nullable Route<?> lookup(String path) {
        return Table.ALL.get(path.startsWith(ALPHA) ? BETA + path.substring(ALPHA.length()) : path);
    }

    /// Returns the route of a path at a release that treats the older prefixes as aliases of `/v3`.
    static @Nullable Route<?> lookup(String path, Dialect dialect) {
        var route = Table.ALL.get(V3 + path.substring(path.indexOf('/', 1) + 1));
        return route == null ? null : route.withDialect(dialect);
    }

    static Map<String, Route<?>> all() {
        return Table.ALL;
    }

    /// Built at the first gateway request, and not for a probe, because it reflects on every message type.
    private static final class Table {
        static final Map<String, Route<?>> ALL = new Table().all();

        private final Map<String, Route<?>> routes = new HashMap<>();

        Map<String, Route<?>> all() {
            addKvRoutes();
            addLeaseRoutes();
            addClusterRoutes();
            addAuthRoutes();
            addConcurrencyRoutes();
            return Map.copyOf(routes);
        }

        private <Q extends Message, A extends Message> void addToBetaAndV3(String path, MethodDescriptor<Q, A> method) {
            routes.put(BETA + path, Route.of(method, Dialect.V3_3));
            addToV3(path, method);
        }

        private <Q extends Message, A extends Message> void addToV3(String path, MethodDescriptor<Q, A> method) {
            routes.put(V3 + path, Route.of(method, Dialect.V3_4));
        }

        private void addKvRoutes() {
            addToBetaAndV3("kv/range", KVGrpc.getRangeMethod());
            addToBetaAndV3("kv/put", KVGrpc.getPutMethod());
            addToBetaAndV3("kv/deleterange", KVGrpc.getDeleteRangeMethod());
            addToBetaAndV3("kv/txn", KVGrpc.getTxnMethod());
            addToBetaAndV3("kv/compaction", KVGrpc.getCompactMethod());
            addToBetaAndV3("watch", WatchGrpc.getWatchMethod());
        }

        private void addLeaseRoutes() {
            addToBetaAndV3("lease/grant", LeaseGrpc.getLeaseGrantMethod());
            addToBetaAndV3("lease/keepalive", LeaseGrpc.getLeaseKeepAliveMethod());
            addToBetaAndV3("kv/lease/revoke", LeaseGrpc.getLeaseRevokeMethod());
            addToBetaAndV3("kv/lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod());
            addToBetaAndV3("kv/lease/leases", LeaseGrpc.getLeaseLeasesMethod());
            addToV3("lease/revoke", LeaseGrpc.getLeaseRevokeMethod());
            addToV3("lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod());
            addToV3("lease/leases", LeaseGrpc.getLeaseLeasesMethod());
        }

        private void addClusterRoutes() {
            addToBetaAndV3("cluster/member/add", ClusterGrpc.getMemberAddMethod());
            addToBetaAndV3("cluster/member/remove", ClusterGrpc.getMemberRemoveMethod());
            addToBetaAndV3("cluster/member/update", ClusterGrpc.getMemberUpdateMethod());
            addToBetaAndV3("cluster/member/list", ClusterGrpc.getMemberListMethod());
            addToV3("cluster/member/promote", ClusterGrpc.getMemberPromoteMethod());
            addToBetaAndV3("maintenance/alarm", MaintenanceGrpc.getAlarmMethod());
            addToBetaAndV3("maintenance/status", MaintenanceGrpc.getStatusMethod());
            addToBetaAndV3("maintenance/defragment", MaintenanceGrpc.getDefragmentMethod());
            addToBetaAndV3("maintenance/hash", MaintenanceGrpc.getHashMethod());
            addToV3("maintenance/hashkv", MaintenanceGrpc.getHashKVMethod());
            addToV3("maintenance/downgrade", MaintenanceGrpc.getDowngradeMethod());
            addToBetaAndV3("maintenance/snapshot", MaintenanceGrpc.getSnapshotMethod());
            addToBetaAndV3("maintenance/transfer-leadership", MaintenanceGrpc.getMoveLeaderMethod());
        }

        private void addAuthRoutes() {
            addToBetaAndV3("auth/enable", AuthGrpc.getAuthEnableMethod());
            addToBetaAndV3("auth/disable", AuthGrpc.getAuthDisableMethod());
            addToV3("auth/status", AuthGrpc.getAuthStatusMethod());
            addToBetaAndV3("auth/authenticate", AuthGrpc.getAuthenticateMethod());
            addToBetaAndV3("auth/user/add", AuthGrpc.getUserAddMethod());
            addToBetaAndV3("auth/user/get", AuthGrpc.getUserGetMethod());
            addToBetaAndV3("auth/user/list", AuthGrpc.getUserListMethod());
            addToBetaAndV3("auth/user/delete", AuthGrpc.getUserDeleteMethod());
            addToBetaAndV3("auth/user/changepw", AuthGrpc.getUserChangePasswordMethod());
            addToBetaAndV3("auth/user/grant", AuthGrpc.getUserGrantRoleMethod());
            addToBetaAndV3("auth/user/revoke", AuthGrpc.getUserRevokeRoleMethod());
            addToBetaAndV3("auth/role/add", AuthGrpc.getRoleAddMethod());
            addToBetaAndV3("auth/role/get", AuthGrpc.getRoleGetMethod());
            addToBetaAndV3("auth/role/list", AuthGrpc.getRoleListMethod());
            addToBetaAndV3("auth/role/delete", AuthGrpc.getRoleDeleteMethod());
            addToBetaAndV3("auth/role/grant", AuthGrpc.getRoleGrantPermissionMethod());
            addToBetaAndV3("auth/role/revoke", AuthGrpc.getRoleRevokePermissionMethod());
        }

        private void addConcurrencyRoutes() {
            addToBetaAndV3("lock/lock", LockGrpc.getLockMethod());
            addToBetaAndV3("lock/unlock", LockGrpc.getUnlockMethod());
            addToBetaAndV3("election/campaign", ElectionGrpc.getCampaignMethod());
            addToBetaAndV3("election/proclaim", ElectionGrpc.getProclaimMethod());
            addToBetaAndV3("election/leader", ElectionGrpc.getLeaderMethod());
            addToBetaAndV3("election/observe", ElectionGrpc.getObserveMethod());
            addToBetaAndV3("election/resign", ElectionGrpc.getResignMethod());
        }
    }
}

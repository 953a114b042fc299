package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ReleaseGrpc;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthStatusRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.SnapshotRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks every method, every request field that concerns keys, and every kind of caller: which are authorized, and
/// which error the others get. A method without a row fails the test.
class AuthorizationMatrixTest {
    private static final List<String> CALLERS = List.of("nobody", "stranger", "reader", "writer", "both", "root");

    private static final Set<String> ALL_CALLERS = Set.copyOf(CALLERS);
    private static final Set<String> AUTHENTICATED = Set.of("stranger", "reader", "writer", "both", "root");
    private static final Set<String> READ = Set.of("reader", "both", "root");
    private static final Set<String> WRITE = Set.of("writer", "both", "root");
    private static final Set<String> READ_WRITE = Set.of("both", "root");
    private static final Set<String> ROOT = Set.of("root");
    private static final Set<String> SELF_OR_ROOT = Set.of("reader", "root");

    private static final long UNKNOWN_LEASE = 1;
    private static final long ROOT_KEY_LEASE = 7;
    private static final long USER_KEY_LEASE = 8;
    private static final long REVOCABLE_ROOT_KEY_LEASE = 10;
    private static final long REVOCABLE_USER_KEY_LEASE = 11;

    /// @param description is asked for, for the report
    /// @param allowedCallers  the callers that are not refused
    private record Row(String method, String description, MessageLite request, Set<String> allowedCallers) {}

    private AuthFixture fixture;

    @BeforeEach
    void open() throws Exception {
        fixture = new AuthFixture();
        fixture.addUser("stranger", null, "", "");
        fixture.addUser("reader", Permission.Type.READ, "k", "l");
        fixture.addUser("writer", Permission.Type.WRITE, "k", "l");
        fixture.addUser("both", Permission.Type.READWRITE, "k", "l");
        grantLeaseWithKey(ROOT_KEY_LEASE, "a");
        grantLeaseWithKey(USER_KEY_LEASE, "k1");
        grantLeaseWithKey(REVOCABLE_ROOT_KEY_LEASE, "b");
        grantLeaseWithKey(REVOCABLE_USER_KEY_LEASE, "k4");
        fixture.enableAuth();
    }

    private void grantLeaseWithKey(long id, String key) throws Exception {
        assertThat(fixture.call("Lease/LeaseGrant", grant(id), AuthFixture.anonymous())
                        .errorText())
                .isEmpty();
        assertThat(fixture.call("KV/Put", put(key).setLease(id).build(), AuthFixture.anonymous())
                        .errorText())
                .isEmpty();
    }

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    // ---- requests ----

    private static LeaseGrantRequest grant(long id) {
        return LeaseGrantRequest.newBuilder().setID(id).setTTL(1000).build();
    }

    private static RangeRequest.Builder range(String key, String end) {
        return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    private static PutRequest.Builder put(String key) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("v"));
    }

    private static DeleteRangeRequest.Builder delete(String key, String end) {
        return DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    private static WatchCreateRequest.Builder watch(String key, String end) {
        return WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    private static RequestOp op(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    private static RequestOp op(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    private static RequestOp op(DeleteRangeRequest.Builder delete) {
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    // ---- rows ----

    private static List<Row> rows() {
        var rows = new ArrayList<Row>();
        addKvRows(rows);
        addTxnRows(rows);
        addWatchRows(rows);
        addLeaseRows(rows);
        addClusterRows(rows);
        addMaintenanceRows(rows);
        addAuthRows(rows);
        return rows;
    }

    private static void addKvRows(List<Row> rows) {
        rows.add(new Row("KV/RangeStream", "a key", range("k1", "").build(), READ));
        rows.add(
                new Row("KV/RangeStream", "all that is granted", range("k", "l").build(), READ));
        rows.add(new Row(
                "KV/RangeStream", "more than is granted", range("k", "m").build(), ROOT));
        rows.add(new Row("KV/RangeStream", "everything", range("\0", "\0").build(), ROOT));
        rows.add(new Row(
                "KV/RangeStream",
                "count_only",
                range("x", "").setCountOnly(true).build(),
                ROOT));
        rows.add(new Row("KV/Range", "a key", range("k1", "").build(), READ));
        rows.add(new Row("KV/Range", "all that is granted", range("k", "l").build(), READ));
        rows.add(new Row("KV/Range", "more than is granted", range("k", "m").build(), ROOT));
        rows.add(new Row("KV/Range", "without an end", range("k", "\0").build(), ROOT));
        rows.add(new Row("KV/Range", "everything", range("\0", "\0").build(), ROOT));
        rows.add(new Row(
                "KV/Range", "count_only", range("x", "").setCountOnly(true).build(), ROOT));
        rows.add(new Row(
                "KV/Range", "keys_only", range("x", "").setKeysOnly(true).build(), ROOT));
        rows.add(new Row("KV/Range", "limit", range("k", "m").setLimit(1).build(), ROOT));
        rows.add(new Row(
                "KV/Range", "serializable", range("x", "").setSerializable(true).build(), ROOT));
        rows.add(new Row(
                "KV/Range",
                "serializable",
                range("k1", "").setSerializable(true).build(),
                READ));
        rows.add(new Row("KV/Put", "a key", put("k2").build(), WRITE));
        rows.add(new Row("KV/Put", "another key", put("x").build(), ROOT));
        rows.add(new Row("KV/Put", "prev_kv", put("k2").setPrevKv(true).build(), READ_WRITE));
        rows.add(new Row("KV/Put", "lease", put("k2").setLease(USER_KEY_LEASE).build(), WRITE));
        rows.add(new Row(
                "KV/Put",
                "lease with another's key",
                put("k2").setLease(ROOT_KEY_LEASE).build(),
                ROOT));
        rows.add(new Row("KV/DeleteRange", "a key", delete("k2", "").build(), WRITE));
        rows.add(new Row(
                "KV/DeleteRange", "more than is granted", delete("k5", "m").build(), ROOT));
        rows.add(new Row("KV/DeleteRange", "without an end", delete("k5", "\0").build(), ROOT));
        rows.add(new Row(
                "KV/DeleteRange", "prev_kv", delete("k2", "").setPrevKv(true).build(), READ_WRITE));
        rows.add(new Row(
                "KV/Compact", "", CompactionRequest.newBuilder().setRevision(1).build(), ROOT));
    }

    private record Operation(String description, RequestOp op, Set<String> allowedCallers) {}

    /// Each operation in each branch of a transaction, at each depth.
    private static void addTxnRows(List<Row> rows) {
        var operations = List.of(
                new Operation("range", op(range("k1", "")), READ),
                new Operation("another range", op(range("k", "m")), ROOT),
                new Operation("put", op(put("k2")), WRITE),
                new Operation("another put", op(put("x")), ROOT),
                new Operation("put prev_kv", op(put("k2").setPrevKv(true)), READ_WRITE),
                new Operation("put lease", op(put("k2").setLease(USER_KEY_LEASE)), WRITE),
                new Operation("put another's lease", op(put("k2").setLease(ROOT_KEY_LEASE)), ROOT),
                new Operation("delete", op(delete("k2", "")), WRITE),
                new Operation("another delete", op(delete("k5", "m")), ROOT),
                new Operation("delete prev_kv", op(delete("k2", "").setPrevKv(true)), READ_WRITE));
        for (int depth = 0; depth <= 3; depth++) {
            for (var operation : operations) {
                var success = TxnRequest.newBuilder().addSuccess(operation.op());
                var failure = TxnRequest.newBuilder().addFailure(operation.op());
                rows.add(txn(
                        operation.description() + " on success",
                        nested(success, depth),
                        depth,
                        operation.allowedCallers()));
                rows.add(txn(
                        operation.description() + " on failure",
                        nested(failure, depth),
                        depth,
                        operation.allowedCallers()));
            }
            rows.add(txn("compare", nested(compare("k1", ""), depth), depth, READ));
            rows.add(txn("another compare", nested(compare("k", "m"), depth), depth, ROOT));
            rows.add(txn("compare to the end", nested(compare("k", "\0"), depth), depth, ROOT));
        }
    }

    private static Row txn(String description, TxnRequest.Builder txn, int depth, Set<String> allowedCallers) {
        return new Row("KV/Txn", description + ", depth " + depth, txn.build(), allowedCallers);
    }

    private static TxnRequest.Builder compare(String key, String end) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)));
    }

    private static TxnRequest.Builder nested(TxnRequest.Builder txn, int depth) {
        var outer = txn;
        for (int i = 0; i < depth; i++) {
            var op = RequestOp.newBuilder().setRequestTxn(outer);
            outer = i % 2 == 0
                    ? TxnRequest.newBuilder().addSuccess(op)
                    : TxnRequest.newBuilder().addFailure(op);
        }
        return outer;
    }

    private static void addWatchRows(List<Row> rows) {
        rows.add(watch("a key", watch("k1", ""), READ));
        rows.add(watch("all that is granted", watch("k", "l"), READ));
        rows.add(watch("more than is granted", watch("k", "m"), ROOT));
        rows.add(watch("all from a key on", watch("k1", "\0"), ROOT));
        rows.add(watch("everything", watch("", "\0"), ROOT));
        rows.add(watch("the past", watch("x", "").setStartRevision(1), ROOT));
        rows.add(watch("prev_kv", watch("k1", "").setPrevKv(true), READ));
    }

    private static Row watch(String description, WatchCreateRequest.Builder create, Set<String> allowedCallers) {
        return new Row(
                "Watch/Watch",
                description,
                WatchRequest.newBuilder().setCreateRequest(create).build(),
                allowedCallers);
    }

    private static void addLeaseRows(List<Row> rows) {
        rows.add(new Row("Lease/LeaseGrant", "", grant(0), AUTHENTICATED));
        rows.add(revoke(UNKNOWN_LEASE, AUTHENTICATED));
        rows.add(revoke(REVOCABLE_ROOT_KEY_LEASE, ROOT));
        rows.add(revoke(REVOCABLE_USER_KEY_LEASE, WRITE));
        rows.add(keepAlive(UNKNOWN_LEASE, AUTHENTICATED));
        rows.add(keepAlive(ROOT_KEY_LEASE, ROOT));
        rows.add(keepAlive(USER_KEY_LEASE, WRITE));
        rows.add(timeToLive("", LeaseTimeToLiveRequest.newBuilder().setID(ROOT_KEY_LEASE), AUTHENTICATED));
        rows.add(timeToLive(
                "keys",
                LeaseTimeToLiveRequest.newBuilder().setID(ROOT_KEY_LEASE).setKeys(true),
                ROOT));
        rows.add(timeToLive(
                "keys",
                LeaseTimeToLiveRequest.newBuilder().setID(USER_KEY_LEASE).setKeys(true),
                READ));
        rows.add(new Row("Lease/LeaseLeases", "", LeaseLeasesRequest.getDefaultInstance(), ROOT));
    }

    private static Row revoke(long id, Set<String> allowedCallers) {
        return new Row(
                "Lease/LeaseRevoke",
                "lease " + id,
                LeaseRevokeRequest.newBuilder().setID(id).build(),
                allowedCallers);
    }

    private static Row keepAlive(long id, Set<String> allowedCallers) {
        return new Row(
                "Lease/LeaseKeepAlive",
                "lease " + id,
                LeaseKeepAliveRequest.newBuilder().setID(id).build(),
                allowedCallers);
    }

    private static Row timeToLive(
            String description, LeaseTimeToLiveRequest.Builder request, Set<String> allowedCallers) {
        return new Row("Lease/LeaseTimeToLive", description + request.getID(), request.build(), allowedCallers);
    }

    private static void addClusterRows(List<Row> rows) {
        rows.add(new Row("Cluster/MemberList", "", MemberListRequest.getDefaultInstance(), ALL_CALLERS));
        rows.add(new Row("Cluster/MemberAdd", "", MemberAddRequest.getDefaultInstance(), ROOT));
        rows.add(new Row(
                "Cluster/MemberRemove",
                "",
                MemberRemoveRequest.newBuilder().setID(99).build(),
                ROOT));
        rows.add(new Row(
                "Cluster/MemberUpdate",
                "",
                MemberUpdateRequest.newBuilder().setID(99).build(),
                ROOT));
        rows.add(new Row(
                "Cluster/MemberPromote",
                "",
                MemberPromoteRequest.newBuilder().setID(99).build(),
                ROOT));
    }

    private static void addMaintenanceRows(List<Row> rows) {
        rows.add(new Row("Maintenance/Status", "", StatusRequest.getDefaultInstance(), ALL_CALLERS));
        rows.add(new Row("ceterapb.ClusterStatus/Get", "", ClusterStatusRequest.getDefaultInstance(), ALL_CALLERS));
        rows.add(new Row("Maintenance/Downgrade", "", DowngradeRequest.getDefaultInstance(), ROOT));
        rows.add(new Row(
                "ceterapb.Release/Change",
                "",
                ChangeReleaseRequest.newBuilder()
                        .setTarget("3.7")
                        .setDryRun(true)
                        .build(),
                ROOT));
        rows.add(alarm(AlarmAction.GET, AUTHENTICATED));
        rows.add(alarm(AlarmAction.ACTIVATE, ROOT));
        rows.add(alarm(AlarmAction.DEACTIVATE, ROOT));
        rows.add(new Row("Maintenance/Defragment", "", DefragmentRequest.getDefaultInstance(), ROOT));
        rows.add(new Row("Maintenance/Hash", "", HashRequest.getDefaultInstance(), ROOT));
        rows.add(new Row("Maintenance/HashKV", "", HashKVRequest.getDefaultInstance(), ROOT));
        rows.add(new Row("Maintenance/Snapshot", "", SnapshotRequest.getDefaultInstance(), ROOT));
        rows.add(new Row(
                "Maintenance/MoveLeader",
                "",
                MoveLeaderRequest.newBuilder().setTargetID(99).build(),
                ROOT));
    }

    /// An alarm of type NONE for member 0, which changes nothing.
    private static Row alarm(AlarmAction action, Set<String> allowedCallers) {
        return new Row(
                "Maintenance/Alarm",
                action.name(),
                AlarmRequest.newBuilder().setAction(action).build(),
                allowedCallers);
    }

    /// Root's requests have no effect, because these users and roles do not exist. AuthDisable must be the last row.
    private static void addAuthRows(List<Row> rows) {
        rows.add(new Row("Auth/Authenticate", "", authenticateRequest("reader", "?"), ALL_CALLERS));
        rows.add(new Row(
                "Auth/UserGet",
                "own",
                AuthUserGetRequest.newBuilder().setName("reader").build(),
                SELF_OR_ROOT));
        rows.add(new Row(
                "Auth/UserGet",
                "another",
                AuthUserGetRequest.newBuilder().setName("root").build(),
                ROOT));
        rows.add(new Row(
                "Auth/RoleGet",
                "own",
                AuthRoleGetRequest.newBuilder().setRole("reader").build(),
                SELF_OR_ROOT));
        rows.add(new Row(
                "Auth/RoleGet",
                "another",
                AuthRoleGetRequest.newBuilder().setRole("x").build(),
                ROOT));
        for (var request : List.<Message>of(
                AuthUserListRequest.getDefaultInstance(),
                AuthUserAddRequest.newBuilder().setName("root").build(),
                AuthUserDeleteRequest.newBuilder().setName("x").build(),
                AuthUserChangePasswordRequest.newBuilder().setName("x").build(),
                grantRoleRequest("x", "x"),
                AuthUserRevokeRoleRequest.newBuilder().setName("x").setRole("x").build(),
                AuthRoleListRequest.getDefaultInstance(),
                AuthRoleAddRequest.newBuilder().setName("root").build(),
                AuthRoleDeleteRequest.newBuilder().setRole("x").build(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("x")
                        .setPerm(Permission.getDefaultInstance())
                        .build(),
                AuthRoleRevokePermissionRequest.newBuilder().setRole("x").build(),
                AuthStatusRequest.getDefaultInstance(),
                AuthEnableRequest.getDefaultInstance(),
                AuthDisableRequest.getDefaultInstance())) {
            var name = request.getDescriptorForType().getName().replaceFirst("Request$", "");
            var method = name.matches("Auth(User|Role).*") ? name.substring("Auth".length()) : name;
            rows.add(new Row("Auth/" + method, "", request, ROOT));
        }
    }

    // ---- the tests ----

    @Test
    void everyRpcHasARowInTheAuthorizationMatrix() {
        var methods = new TreeSet<String>();
        Stream.of(
                        KVGrpc.getServiceDescriptor(),
                        WatchGrpc.getServiceDescriptor(),
                        LeaseGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        MaintenanceGrpc.getServiceDescriptor(),
                        ReleaseGrpc.getServiceDescriptor(),
                        ClusterStatusGrpc.getServiceDescriptor(),
                        AuthGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .forEach(method -> methods.add(method.getFullMethodName().replace("etcdserverpb.", "")));
        assertThat(new TreeSet<>(rows().stream().map(Row::method).toList())).isEqualTo(methods);
    }

    @Test
    void everyRpcIsAllowedExactlyForItsAuthorizedCallers() throws Exception {
        var mismatches = new LinkedHashSet<String>();
        for (var row : rows()) {
            for (var caller : CALLERS) {
                var actual = call(row, headers(caller));
                var expected = row.allowedCallers().contains(caller) ? "" : expectedError(row.method(), caller);
                if (!actual.equals(expected)) {
                    mismatches.add(row.method() + " " + row.description() + " by " + caller + ": '" + actual + "'");
                }
            }
        }
        assertThat(mismatches).isEmpty();
    }

    private Metadata headers(String caller) throws Exception {
        return caller.equals("nobody") ? AuthFixture.anonymous() : fixture.headersFor(caller);
    }

    /// Returns the authorization error of a call, or an empty string.
    private String call(Row row, Metadata headers) throws Exception {
        var result = fixture.call(row.method(), row.request(), headers);
        if (row.method().equals("Watch/Watch")) {
            var response = WatchResponse.parseFrom(result.messages().getFirst());
            assertThat(response.getCreated()).isTrue();
            return response.getCancelReason();
        }
        boolean isDenied = AUTH_ERRORS.contains(result.errorText());
        assertThat(result.messages().isEmpty() || !isDenied).isTrue();
        return isDenied ? result.errorText() : "";
    }

    private static final Set<String> AUTH_ERRORS = Set.of(
            Refusal.PERMISSION_DENIED.text(),
            Refusal.USER_EMPTY.text(),
            Refusal.INVALID_TOKEN.text(),
            Refusal.OLD_AUTH_REVISION.text(),
            Refusal.RAW_PERMISSION_DENIED.text(),
            Refusal.RAW_USER_EMPTY.text());

    private static String expectedError(String method, String caller) {
        if (method.equals("Watch/Watch")) {
            return "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
        }
        var error = caller.equals("nobody") ? Refusal.USER_EMPTY : Refusal.PERMISSION_DENIED;
        boolean raw = method.matches("Maintenance/(Defragment|Hash|HashKV|Snapshot)");
        return raw ? error.raw().text() : error.text();
    }
}

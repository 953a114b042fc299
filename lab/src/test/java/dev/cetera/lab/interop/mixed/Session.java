package dev.cetera.lab.interop.mixed;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;

/// Calls to one member with one token, each sent once.
///
/// @param token empty for none
record Session(Cluster cluster, Member member, String token) {
    static final String PASSWORD = "secret";
    static final String OK = "OK";

    private static final Duration DEADLINE = Duration.ofSeconds(30);

    static Session anonymous(Cluster cluster, Member member) {
        return new Session(cluster, member, "");
    }

    /// Returns [#OK] or the text of the error.
    static String outcome(Runnable call) {
        try {
            call.run();
            return OK;
        } catch (StatusRuntimeException e) {
            return String.valueOf(e.getStatus().getDescription());
        }
    }

    Session login(String user) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD);
        return new Session(
                cluster,
                member,
                anonymous(cluster, member).auth().authenticate(request.build()).getToken());
    }

    Session withMember(Member otherMember) {
        return new Session(cluster, otherMember, token);
    }

    /// Adds a user with a role of the same name.
    void addUser(String name) {
        auth().userAdd(userAddRequest(name, PASSWORD));
        auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        auth().userGrantRole(grantRoleRequest(name, name));
    }

    /// Enables auth with root, and the user `app` for the prefix `/app/`.
    void enableAuth() {
        addUser("root");
        addUser("app");
        grant("app", "/app/", "/app0");
        auth().authEnable(AuthEnableRequest.getDefaultInstance());
    }

    void grant(String role, String key, String end) {
        var permission = Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(bytes(key))
                .setRangeEnd(bytes(end));
        auth().roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(permission)
                .build());
    }

    void put(String key) {
        kv().put(PutRequest.newBuilder().setKey(bytes(key)).build());
    }

    /// Runs a transaction that puts a key and has one more operation.
    void putInTxnWith(String key, RequestOp.Builder operation) {
        var put = RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes(key)));
        kv().txn(TxnRequest.newBuilder().addSuccess(put).addSuccess(operation).build());
    }

    /// All keys, by a linearizable read.
    List<String> keys() {
        var request = RangeRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0"));
        return kv().range(request.build()).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .toList();
    }

    KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(channel()).withWaitForReady().withDeadlineAfter(DEADLINE);
    }

    private AuthGrpc.AuthBlockingStub auth() {
        return AuthGrpc.newBlockingStub(channel()).withWaitForReady().withDeadlineAfter(DEADLINE);
    }

    private Channel channel() {
        var headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        }
        var channel = cluster.connection(member).channel();
        channel.resetConnectBackoff();
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}

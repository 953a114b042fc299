package dev.cetera.embed;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;

import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/// Short forms of the requests that the tests of the interceptors send.
final class Requests {
    static final String PASSWORD = "the-password";

    private Requests() {}

    static PutRequest put(String key, String value) {
        return putRequest(bytes(key), bytes(value));
    }

    static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    static DeleteRangeRequest delete(String key, String rangeEnd) {
        return deleteRangeRequest(bytes(key), bytes(rangeEnd));
    }

    /// Returns a transaction that has the puts in a nested one.
    static TxnRequest nestedTxn(PutRequest... puts) {
        var inner = TxnRequest.newBuilder();
        for (var put : puts) {
            inner.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
                .build();
    }

    static Channel withHeader(Channel channel, String name, String value) {
        var headers = new Metadata();
        headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /// Adds users with the role root and one named `guest` without a role, and enables authentication.
    static void enableAuth(Channel channel, String... rootUsers) {
        var auth = AuthGrpc.newBlockingStub(channel);
        for (var user : rootUsers) {
            var _ = auth.userAdd(userAddRequest(user, PASSWORD));
            var _ = auth.userGrantRole(grantRoleRequest(user, "root"));
        }
        var _ = auth.userAdd(userAddRequest("guest", PASSWORD));
        var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    static String token(Channel channel, String user) {
        return AuthGrpc.newBlockingStub(channel)
                .authenticate(authenticateRequest(user, PASSWORD))
                .getToken();
    }

    static Channel asUser(Channel channel, String user) {
        return withHeader(channel, "token", token(channel, user));
    }

    static String http(RunningMember member, String methodAndPath, String body) throws IOException {
        return member.sendRaw(methodAndPath + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                + body.getBytes(StandardCharsets.UTF_8).length + "\r\n\r\n" + body);
    }
}

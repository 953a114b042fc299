package dev.cetera.http.v2;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.golang.RawText;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.V2KeyRequest;
import dev.cetera.v2.V2Sizes;

/// Describes a request for a v2 key as a v3 request, so that limits and accounting treat both alike. Stateless.
final class V3Equivalent {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");
    private static final ByteString AFTER_SLASH = ByteString.copyFromUtf8("0");

    /// Has the length of the name that a POST creates, and is no index.
    private static final ByteString IN_ORDER_NAME = ByteString.copyFromUtf8("/" + "0".repeat(20));

    private V3Equivalent() {}

    static V2KeyRequest of(Client client, Request request, boolean isWatch) {
        var path = V2Sizes.key(RawText.of(request.getPathBytes()));
        var key = request.getMethod().equals("POST") ? path.concat(IN_ORDER_NAME) : path;
        return new V2KeyRequest(
                client,
                key,
                isWatch ? WatchCreateRequest.newBuilder().setKey(key).build() : message(request, key));
    }

    private static Message message(Request request, ByteString key) {
        return switch (request.getMethod()) {
            case "DELETE" -> DeleteRangeRequest.newBuilder().setKey(key).build();
            case "PUT", "POST" ->
                request.getRefresh() && request.getMethod().equals("PUT")
                        ? LeaseKeepAliveRequest.getDefaultInstance()
                        : PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(request.getValBytes())
                                .build();
            default ->
                TxnRequest.newBuilder()
                        .addSuccess(range(key, ByteString.EMPTY))
                        .addSuccess(range(key.concat(SLASH), key.concat(AFTER_SLASH)))
                        .build();
        };
    }

    private static RequestOp.Builder range(ByteString key, ByteString end) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key).setRangeEnd(end));
    }
}

package dev.cetera.rpc.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedResponse;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.MappingCallback;
import dev.cetera.rpc.call.RangeEncoder;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.call.ServiceBuilder;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Implements the KV service: `Range`, `RangeStream`, `Put`, `DeleteRange`, `Txn` and `Compact`. Thread-safe.
final class KvService {
    /// The read by which `etcdctl endpoint health` probes a member.
    private static final RangeRequest HEALTH_PROBE =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("health")).build();

    private final Node node;
    private final ResponseHeaders headers;
    private final RpcLimits limits;
    private final RequestInterceptor interceptor;

    KvService(Node node, RpcLimits limits, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limits = limits;
    }

    ServerServiceDefinition definition() {
        return new ServiceBuilder(KVGrpc.getServiceDescriptor(), limits.maxMessageBytes(), node, interceptor)
                .unary(KVGrpc.getRangeMethod(), RangeEncoder.MARSHALLER, RangeRequest.parser(), this::range).stream(
                                KVGrpc.getRangeStreamMethod(),
                                RangeStream.Chunk.MARSHALLER,
                                new RangeStream(node, limits, this, interceptor))
                        .unary(KVGrpc.getPutMethod(), PutRequest.parser(), this::put)
                        .streamedUnary(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.parser(), this::deleteRange)
                        .streamedUnary(KVGrpc.getTxnMethod(), TxnRequest.parser(), this::txn)
                        .unary(KVGrpc.getCompactMethod(), CompactionRequest.parser(), this::compact)
                        .build();
    }

    /// Serves a range. The key-values of the response may not have been read yet.
    void range(Node node, RangeRequest request, Callback<RangeEncoder> callback) {
        var error = !request.getSerializable() && node.isLearner()
                ? Refusal.NOT_SUPPORTED_FOR_LEARNER
                : RequestValidator.validateRange(request);
        if (error != null) {
            callback.onError(error);
            return;
        }
        if (!request.equals(HEALTH_PROBE)) {
            read(node, request, callback);
            return;
        }
        node.health().awaitHealthy(isHealthy -> {
            if (isHealthy) {
                read(node, request, callback);
            } else {
                callback.onError(Refusal.TIMED_OUT);
            }
        });
    }

    private void read(Node node, RangeRequest request, Callback<RangeEncoder> callback) {
        node.range(
                request,
                new MappingCallback<>(
                        callback, response -> new RangeEncoder(headers.atRevision(response.revision()), response)));
    }

    private void put(Node node, PutRequest request, Callback<PutResponse> callback) {
        var error = orTooLarge(RequestValidator.validatePut(request), request);
        if (error != null) {
            callback.onError(error);
            return;
        }
        node.put(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }

    private void deleteRange(
            Node node, DeleteRangeRequest request, Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        var error = orTooLarge(RequestValidator.validateDeleteRange(request), request);
        if (error != null) {
            callback.onError(error);
            return;
        }
        node.deleteRange(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.withMessage(response.message().toBuilder()
                                .setHeader(headers.complete(response.message().getHeader()))
                                .build())));
    }

    private void txn(Node node, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        var error = RequestValidator.validateTxn(request, limits.maxTxnOps());
        if (error == null && !(isRead(request.getSuccessList()) && isRead(request.getFailureList()))) {
            error = orTooLarge(null, request); // a read-only txn is not proposed, so it has no size limit
        }
        if (error != null) {
            callback.onError(error);
            return;
        }
        node.txn(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.withMessage(response.message().toBuilder()
                                .setHeader(headers.complete(response.message().getHeader()))
                                .build())));
    }

    private static boolean isRead(List<RequestOp> branch) {
        return branch.stream().allMatch(RequestOp::hasRequestRange);
    }

    private void compact(Node node, CompactionRequest request, Callback<CompactionResponse> callback) {
        node.compact(
                request,
                new MappingCallback<>(
                        callback,
                        response -> response.toBuilder()
                                .setHeader(headers.complete(response.getHeader()))
                                .build()));
    }

    private @Nullable Refusal orTooLarge(@Nullable Refusal error, MessageLite request) {
        boolean tooLarge =
                error == null && RequestValidator.isTooLarge(request.getSerializedSize(), limits.maxRequestBytes());
        return tooLarge ? Refusal.REQUEST_TOO_LARGE : error;
    }
}

package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.metrics.GrpcProxyMetrics;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Encoded;
import dev.cetera.proxy.grpc.call.FieldCursor;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.proxy.grpc.call.Upstream;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/// Serves the unary KV calls, applying the namespace, the range cache and serializable ordering.
///
/// A write invalidates the cache before its client receives the result. A failed write does too, since it may still
/// have been applied. Thread-safe.
final class KvProxy {
    private final Upstream upstream;
    private final Namespace namespace;
    private final RangeCache cache;
    private final boolean ordered;
    private final GrpcProxyMetrics metrics;
    private final Route<RangeRequest> ranges;
    private final Route<PutRequest> puts;
    private final Route<DeleteRangeRequest> deletes;
    private final Route<TxnRequest> txns;

    /// The highest revision of any response; 0 unless `ordered`.
    private final AtomicLong highestRevision = new AtomicLong();

    private record Route<Q>(
            MethodDescriptor<Q, Payload> method,
            UnaryOperator<Q> requestMapper,
            UnaryOperator<Payload> responseMapper) {}

    /// @param ordered whether a range must not have a lower revision than an earlier response
    KvProxy(Upstream upstream, Namespace namespace, RangeCache cache, boolean ordered, GrpcProxyMetrics metrics) {
        this.upstream = upstream;
        this.namespace = namespace;
        this.cache = cache;
        this.ordered = ordered;
        this.metrics = metrics;
        ranges = route(KVGrpc.getRangeMethod(), namespace::addPrefix, RangeResponse.parser(), namespace::removePrefix);
        puts = route(KVGrpc.getPutMethod(), namespace::addPrefix, PutResponse.parser(), namespace::removePrefix);
        deletes = route(
                KVGrpc.getDeleteRangeMethod(),
                namespace::addPrefix,
                DeleteRangeResponse.parser(),
                namespace::removePrefix);
        txns = route(KVGrpc.getTxnMethod(), namespace::addPrefix, TxnResponse.parser(), namespace::removePrefix);
        metrics.cacheKeys.bind(cache::size);
    }

    private <Q, A extends Message> Route<Q> route(
            MethodDescriptor<Q, A> method,
            UnaryOperator<Q> addPrefix,
            Parser<A> parser,
            UnaryOperator<A> removePrefix) {
        return namespace.isEmpty()
                ? new Route<>(Encoded.withRawResponses(method), UnaryOperator.identity(), UnaryOperator.identity())
                : new Route<>(Encoded.withRawResponses(method), addPrefix, Encoded.transformer(parser, removePrefix));
    }

    CompletableFuture<Payload> range(Credentials caller, RangeRequest request) {
        if (!request.getSerializable()) {
            return send(ranges, caller, request);
        }
        long minRevision = highestRevision.get();
        var cached = cache.get(caller, request);
        if (cached != null && hasMinRevision(cached, minRevision)) {
            metrics.cacheHits.increment();
            return CompletableFuture.completedFuture(cached);
        }
        metrics.cacheMisses.increment();
        var entry = cache.reserve(caller, request);
        var firstAttempt = send(ranges, caller, request);
        var result = firstAttempt.thenCompose(response -> {
            if (hasMinRevision(response, minRevision)) {
                return CompletableFuture.completedFuture(response);
            }
            response.release();
            return send(
                    ranges, caller, request.toBuilder().setSerializable(false).build());
        });
        var relayed = new CompletableFuture<Payload>();
        var _ = result.whenComplete((response, failure) -> {
            if (entry != null) {
                cache.fill(entry, response == null || response.isSpooled() ? null : response);
            }
            UnaryRelay.complete(relayed, response, failure);
        });
        return UnaryRelay.propagateCancel(firstAttempt, relayed);
    }

    CompletableFuture<Payload> put(Credentials caller, PutRequest request) {
        return invalidateAfter(send(puts, caller, request), () -> cache.invalidate(request.getKey(), ByteString.EMPTY));
    }

    CompletableFuture<Payload> deleteRange(Credentials caller, DeleteRangeRequest request) {
        return invalidateAfter(
                send(deletes, caller, request), () -> cache.invalidate(request.getKey(), request.getRangeEnd()));
    }

    CompletableFuture<Payload> txn(Credentials caller, TxnRequest request) {
        return invalidateAfter(send(txns, caller, request), () -> invalidate(request));
    }

    /// Also invalidates the compared keys: after a failed comparison a client usually rereads the key, and must not
    /// get the same stale value.
    private void invalidate(TxnRequest txn) {
        txn.getCompareList().forEach(compare -> cache.invalidate(compare.getKey(), compare.getRangeEnd()));
        List.of(txn.getSuccessList(), txn.getFailureList()).forEach(ops -> ops.forEach(this::invalidate));
    }

    private void invalidate(RequestOp op) {
        switch (op.getRequestCase()) {
            case REQUEST_PUT -> cache.invalidate(op.getRequestPut().getKey(), ByteString.EMPTY);
            case REQUEST_DELETE_RANGE ->
                cache.invalidate(
                        op.getRequestDeleteRange().getKey(),
                        op.getRequestDeleteRange().getRangeEnd());
            case REQUEST_TXN -> invalidate(op.getRequestTxn());
            case REQUEST_RANGE, REQUEST_NOT_SET -> {}
        }
    }

    /// Runs `invalidation` when the call completes, successfully or not, before its result is propagated.
    static CompletableFuture<Payload> invalidateAfter(CompletableFuture<Payload> call, Runnable invalidation) {
        var result = new CompletableFuture<Payload>();
        var _ = call.whenComplete((response, failure) -> {
            invalidation.run();
            UnaryRelay.complete(result, response, failure);
        });
        return UnaryRelay.propagateCancel(call, result);
    }

    private <Q> CompletableFuture<Payload> send(Route<Q> route, Credentials caller, Q request) {
        var call = upstream.call(route.method(), route.requestMapper().apply(request), caller.settings());
        return UnaryRelay.mapResponse(call, response -> {
            if (ordered) {
                highestRevision.accumulateAndGet(revision(response), Math::max);
            }
            return route.responseMapper().apply(response);
        });
    }

    private static boolean hasMinRevision(Payload response, long revision) {
        return revision == 0 || revision(response) >= revision;
    }

    /// Parses only the header, which is the first field of every response.
    private static long revision(Payload response) {
        var fields = new FieldCursor(response);
        return fields.next() && fields.number() == RangeResponse.HEADER_FIELD_NUMBER
                ? Encoded.parse(fields.value(), ResponseHeader.parser()).getRevision()
                : 0;
    }
}

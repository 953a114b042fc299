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
            MethodDescriptor<Q, Payload> method, UnaryOperator<Q> requests, UnaryOperator<Payload> responses) {}

    /// @param ordered whether a range must not have a lower revision than an earlier response
    KvProxy(Upstream upstream, Namespace namespace, RangeCache cache, boolean ordered, GrpcProxyMetrics metrics) {
        this.upstream = upstream;
        this.namespace = namespace;
        this.cache = cache;
        this.ordered = ordered;
        this.metrics = metrics;
        ranges = route(KVGrpc.getRangeMethod(), namespace::add, RangeResponse.parser(), namespace::remove);
        puts = route(KVGrpc.getPutMethod(), namespace::add, PutResponse.parser(), namespace::remove);
        deletes = route(KVGrpc.getDeleteRangeMethod(), namespace::add, DeleteRangeResponse.parser(), namespace::remove);
        txns = route(KVGrpc.getTxnMethod(), namespace::add, TxnResponse.parser(), namespace::remove);
        metrics.cacheKeys.follow(cache::size);
    }

    private <Q, A extends Message> Route<Q> route(
            MethodDescriptor<Q, A> method, UnaryOperator<Q> add, Parser<A> parser, UnaryOperator<A> remove) {
        return namespace.isEmpty()
                ? new Route<>(Encoded.responses(method), UnaryOperator.identity(), UnaryOperator.identity())
                : new Route<>(Encoded.responses(method), add, Encoded.changing(parser, remove));
    }

    CompletableFuture<Payload> range(Credentials caller, RangeRequest request) {
        if (!request.getSerializable()) {
            return send(ranges, caller, request);
        }
        long floor = highestRevision.get();
        var cached = cache.get(caller, request);
        if (cached != null && isAtLeast(cached, floor)) {
            metrics.cacheHits.increment();
            return CompletableFuture.completedFuture(cached);
        }
        metrics.cacheMisses.increment();
        var entry = cache.reserve(caller, request);
        var first = send(ranges, caller, request);
        var result = first.thenCompose(response -> isAtLeast(response, floor)
                ? CompletableFuture.completedFuture(response)
                : send(
                        ranges,
                        caller,
                        request.toBuilder().setSerializable(false).build()));
        return UnaryRelay.cancelling(first, result.whenComplete((response, _) -> {
            if (entry != null) {
                cache.fill(entry, response == null || response.isSpooled() ? null : response);
            }
        }));
    }

    CompletableFuture<Payload> put(Credentials caller, PutRequest request) {
        return then(send(puts, caller, request), () -> cache.invalidate(request.getKey(), ByteString.EMPTY));
    }

    CompletableFuture<Payload> deleteRange(Credentials caller, DeleteRangeRequest request) {
        return then(send(deletes, caller, request), () -> cache.invalidate(request.getKey(), request.getRangeEnd()));
    }

    CompletableFuture<Payload> txn(Credentials caller, TxnRequest request) {
        return then(send(txns, caller, request), () -> invalidate(request));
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
    static CompletableFuture<Payload> then(CompletableFuture<Payload> call, Runnable invalidation) {
        var result = new CompletableFuture<Payload>();
        var _ = call.whenComplete((response, failure) -> {
            invalidation.run();
            if (failure == null) {
                result.complete(response);
            } else {
                result.completeExceptionally(failure);
            }
        });
        return UnaryRelay.cancelling(call, result);
    }

    private <Q> CompletableFuture<Payload> send(Route<Q> route, Credentials caller, Q request) {
        var call = upstream.call(route.method(), route.requests().apply(request), caller.settings());
        return UnaryRelay.cancelling(call, call.thenApply(response -> {
            if (ordered) {
                highestRevision.accumulateAndGet(revision(response), Math::max);
            }
            return route.responses().apply(response);
        }));
    }

    private static boolean isAtLeast(Payload response, long revision) {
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

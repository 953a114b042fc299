package dev.cetera.http.v2;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.golang.RawText;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.V2Metrics;
import dev.cetera.node.Node;
import dev.cetera.rpc.call.Client;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.v2.V2Action;
import dev.cetera.v2.V2Error;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.v2.V2Watcher;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;

/// Serves `/v2/keys`. A write's response is the outcome of its own log entry, never a later read. A quorum read uses a
/// read index, so unlike in etcd it writes no log entry. Thread-safe.
final class KeysEndpoint {
    private final Node node;
    private final AccessControl access;
    private final TimeSource time;
    private final V2Metrics metrics;
    private final RequestInterceptor interceptor;

    KeysEndpoint(Node node, AccessControl access, TimeSource time, V2Metrics metrics, RequestInterceptor interceptor) {
        this.node = node;
        this.access = access;
        this.time = time;
        this.metrics = metrics;
        this.interceptor = interceptor;
    }

    CompletableFuture<Reply> serve(V2Call call) {
        long startNanos = time.nanos();
        var parsed = KeysRequest.parse(call, node.release(), time.unixNanos());
        var key = call.path().substring(KeysRequest.PREFIX.length());
        return access.requireKey(call, key, parsed.request().getRecursive())
                .thenCompose(_ -> serveAuthorized(call, parsed, startNanos))
                .exceptionally(KeysEndpoint::errorReply);
    }

    private CompletableFuture<Reply> serveAuthorized(V2Call call, KeysRequest parsed, long startNanos) {
        var request = parsed.request();
        boolean quorum = request.getQuorum() && call.method().equals("GET");
        boolean isWatch = request.getWait() && !quorum;
        var v3Request = V3Equivalent.of(access.verifiedClient(call), request, isWatch);
        var refusal = interceptor.admitV2(v3Request);
        if (refusal != null || isWatch) {
            interceptor.v2KeyCompleted(v3Request, time.nanos() - startNanos, null);
            return CompletableFuture.completedFuture(
                    refusal == null ? watch(request, v3Request.client()) : limitExceededReply(refusal));
        }
        var method = quorum ? "QGET" : call.method();
        metrics.recordReceived(method);
        return execute(request, call.isRead(), quorum)
                .whenComplete((outcome, _) -> interceptor.v2KeyCompleted(
                        v3Request,
                        time.nanos() - startNanos,
                        outcome instanceof V2Outcome.Success(var event) ? event : null))
                .thenApply(outcome -> toReply(outcome, parsed.noValueOnSuccess(), v3Request.client()))
                .exceptionally(KeysEndpoint::errorReply)
                .thenApply(reply -> {
                    metrics.recordCompleted(method, reply.status(), time.nanos() - startNanos);
                    return reply;
                });
    }

    /// The status is no 5xx, after which clients would evade the limit through another member.
    private static Reply limitExceededReply(Status refusal) {
        var error = new V2Error(V2Error.Code.RAFT_INTERNAL, String.valueOf(refusal.getDescription()), 0);
        return Reply.error(error).withStatus(429);
    }

    private CompletableFuture<V2Outcome> execute(Request request, boolean isRead, boolean quorum) {
        if (!isRead) {
            return RefusedException.future(callback -> node.v2().propose(request, callback));
        }
        return quorum
                ? RefusedException.future(node::linearize).thenApply(_ -> read(request))
                : CompletableFuture.completedFuture(read(request));
    }

    private V2Outcome read(Request request) {
        var depth = request.getRecursive() ? V2Store.Depth.TREE : V2Store.Depth.CHILDREN;
        return node.v2().store().read(RawText.of(request.getPathBytes()), depth, time.unixNanos());
    }

    private Reply watch(Request request, Client client) {
        metrics.watchRequests.increment();
        try {
            var watcher = node.v2()
                    .store()
                    .watch(
                            RawText.of(request.getPathBytes()),
                            request.getRecursive(),
                            request.getStream(),
                            request.getSince());
            return withIndexes(
                    Reply.watch(new Reply.Watch(watcher, event -> interceptor.v2EventSent(client, event))),
                    watcher.startIndex());
        } catch (V2Watcher.HistoryClearedException e) {
            return Reply.error(e.error());
        }
    }

    private Reply toReply(V2Outcome outcome, boolean noValueOnSuccess, Client client) {
        return switch (outcome) {
            case V2Outcome.Listed(var listing, long index) ->
                withIndexes(
                        Reply.json(
                                200, KeysJson.listing(listing, sentNode -> interceptor.v2NodeSent(client, sentNode))),
                        index);
            case V2Outcome.Success(var event) -> {
                boolean deleted = event.action() == V2Action.DELETE || event.action() == V2Action.COMPARE_AND_DELETE;
                var body = noValueOnSuccess && !deleted ? KeysJson.actionOnly(event.action()) : KeysJson.event(event);
                yield withIndexes(Reply.json(event.isCreated() ? 201 : 200, body), event.index());
            }
            case V2Outcome.Refused(var error) -> Reply.error(error);
            case V2Outcome.NoResponse _, V2Outcome.UnknownMethod _ ->
                throw new IllegalStateException("a write to a key had the outcome " + outcome);
        };
    }

    private Reply withIndexes(Reply reply, long index) {
        return reply.withHeader("X-Etcd-Index", Long.toUnsignedString(index))
                .withHeader("X-Raft-Index", Long.toUnsignedString(node.v2().appliedIndex()))
                .withHeader("X-Raft-Term", Long.toUnsignedString(node.term()));
    }

    private static Reply errorReply(Throwable failure) {
        var refusal = RefusedException.refusalOf(failure);
        return refusal == null ? V2Api.errorReply(failure) : refusalReply(refusal);
    }

    /// Returns the error response for a refusal. An oversized request gets a 400, because clients retry a 5xx on
    /// another member, which cannot help.
    static Reply refusalReply(Refusal error) {
        return Reply.error(
                error == Refusal.REQUEST_TOO_LARGE
                        ? new V2Error(V2Error.Code.INVALID_FORM, "http: POST too large", 0)
                        : new V2Error(V2Error.Code.RAFT_INTERNAL, error.text(), 0));
    }
}

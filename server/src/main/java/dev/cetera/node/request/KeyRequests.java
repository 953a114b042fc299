package dev.cetera.node.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.apply.RangeRequests;
import dev.cetera.apply.StateMachine;
import dev.cetera.auth.AuthSnapshot;
import dev.cetera.logs.WarningLimit;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.Store;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SortMemory;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.apply.SlowRequestLogger;
import java.io.IOException;
import java.util.stream.Stream;

/// Handles key-value reads and writes. Thread-safe.
final class KeyRequests {
    /// Ranges of more keys than this are read on a worker. The calling thread may be an event loop that also
    /// carries heartbeats, and a value can be megabytes. The handoff costs about as much as reading this many small
    /// keys.
    private static final long MAX_INLINE_KEYS = 16;

    /// The size above which the response to a read of one key is streamed, so that it can wait for memory.
    private static final int MAX_INLINE_KEY_VALUE_BYTES = 256 << 10;

    private final StateMachine machine;
    private final Store store;
    private final RaftRequests requests;
    private final BlockingExecutor executor;
    private final CursorResponses responses;
    private final TimeSource time;
    private final Metrics metrics;
    private final SlowRequestLogger slowRequests;
    private final WarningLimit slowReadWarnings = new WarningLimit(100, 1);

    KeyRequests(
            StateMachine machine,
            SortMemory sortMemory,
            RaftRequests requests,
            BlockingExecutor executor,
            TimeSource time,
            Metrics metrics,
            SlowRequestLogger slowRequests) {
        this.machine = machine;
        this.store = machine.store();
        this.requests = requests;
        this.executor = executor;
        this.responses =
                new CursorResponses(sortMemory, executor, store.limits().inlineRangeBytes());
        this.time = time;
        this.metrics = metrics;
        this.slowRequests = slowRequests;
    }

    void range(Authorizer authorizer, RangeRequest request, Callback<RawRangeResponse> callback) {
        if (authorizer.caller() instanceof Caller.Unknown) {
            callback.onError(Refusal.INVALID_TOKEN);
            return;
        }
        long startNanos = time.nanos();
        var instrumented = new Callback<RawRangeResponse>() {
            @Override
            public void onSuccess(RawRangeResponse response) {
                metrics.requests.recordRequest("Range", true, time.nanos() - startNanos);
                callback.onSuccess(response);
                metrics.mvcc.ranges.increment();
                long elapsedNanos = slowNanos(startNanos);
                if (elapsedNanos > 0) {
                    slowRequests.logSlowRange(elapsedNanos, request, response);
                }
            }

            @Override
            public void onError(Refusal refusal) {
                metrics.requests.recordRequest("Range", false, time.nanos() - startNanos);
                callback.onError(refusal);
                long elapsedNanos = slowNanos(startNanos);
                if (elapsedNanos > 0) {
                    slowRequests.logSlowRange(elapsedNanos, request, refusal);
                }
            }
        };
        if (request.getSerializable()) {
            read(authorizer, request, instrumented);
        } else {
            requests.afterLinearization(instrumented, () -> read(authorizer, request, instrumented));
        }
    }

    /// Counts a slow read. Returns its duration if it is to be logged, and 0 otherwise.
    private long slowNanos(long startNanos) {
        long elapsedNanos = time.nanos() - startNanos;
        if (!slowRequests.isSlow(elapsedNanos)) {
            return 0;
        }
        metrics.server.slowApply.increment();
        return slowReadWarnings.admit(time.nanos()) ? elapsedNanos : 0;
    }

    private void read(Authorizer authorizer, RangeRequest request, Callback<RawRangeResponse> callback) {
        var authSnapshot = authorizer.authSnapshot();
        var refusal = authorizer.check(authSnapshot, authorization -> authorization.checkRange(request));
        if (refusal != null) {
            callback.onError(refusal);
        } else if (mayBeLarge(request)) {
            executor.startScan(
                    authorizer.origin(),
                    callback,
                    () -> readNow(authorizer, authSnapshot, request, timedRead(callback)));
        } else {
            executor.runInline(
                    callback,
                    () -> readNow(authorizer, authSnapshot, request, timedRead(callback))
                            .run());
        }
    }

    private Callback<RawRangeResponse> timedRead(Callback<RawRangeResponse> callback) {
        return new TimedCallback<>(callback, time, metrics.requests::recordRange);
    }

    private static boolean mayBeLarge(RangeRequest request) {
        if (request.getRangeEnd().isEmpty()) {
            return false;
        }
        if (request.getRevision() > 0) {
            return true; // counting the keys at a past revision may scan the whole range
        }
        return RangeRequests.spec(request).maxVisited() > MAX_INLINE_KEYS;
    }

    private static boolean returnsMultipleKeys(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && !request.getCountOnly();
    }

    private Runnable readNow(
            Authorizer authorizer, AuthSnapshot authSnapshot, RangeRequest request, Callback<RawRangeResponse> callback)
            throws IOException {
        if (returnsMultipleKeys(request)) {
            return readWithCursor(authorizer, authSnapshot, request, callback);
        }
        return switch (machine.read(RangeRequests.spec(request), MAX_INLINE_KEY_VALUE_BYTES)) {
            case Outcome.Success<RangeBatch.Result>(var result)
            when result.deferred() -> readWithCursor(authorizer, authSnapshot, request, callback);
            case Outcome.Success<RangeBatch.Result>(var result) -> {
                var response = new RawRangeResponse(result.revision(), result.kvs(), result.more(), result.count());
                yield () -> authorizer.recheckAndRespond(
                        authSnapshot, authorization -> authorization.checkRange(request), callback, response);
            }
            case Outcome.Refused<RangeBatch.Result>(var refusal) -> () -> callback.onError(refusal);
        };
    }

    private Runnable readWithCursor(
            Authorizer authorizer, AuthSnapshot authSnapshot, RangeRequest request, Callback<RawRangeResponse> callback)
            throws IOException {
        return switch (RangeCursor.open(store, RangeRequests.spec(request))) {
            case Outcome.Success<RangeCursor>(var cursor) ->
                responses.respondToRange(authorizer.origin(), cursor, Callback.andThen(callback, response -> {
                    var closeOnError = CursorResponses.withErrorCleanup(cursor::close, callback);
                    authorizer.recheckAndRespond(
                            authSnapshot, authorization -> authorization.checkRange(request), closeOnError, response);
                }));
            case Outcome.Refused<RangeCursor>(var refusal) -> () -> callback.onError(refusal);
        };
    }

    /// Proposes a delete or a transaction.
    private <M extends Message> void propose(
            Authorizer authorizer,
            InternalRaftRequest.Builder write,
            Class<M> type,
            Callback<StreamedResponse<M>> callback) {
        requests.propose(authorizer, write, Object.class, Callback.andThen(callback, response -> {
            if (response instanceof DeferredResponse deferred) {
                responses.respondToWrite(authorizer.origin(), deferred, type, callback);
            } else {
                callback.onSuccess(StreamedResponse.complete(type.cast(response)));
            }
        }));
    }

    void deleteRange(
            Authorizer authorizer,
            DeleteRangeRequest request,
            Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        var write = InternalRaftRequest.newBuilder().setDeleteRange(request);
        propose(authorizer, write, DeleteRangeResponse.class, callback);
    }

    void txn(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        if (!isReadOnly(request)) {
            writeTxn(authorizer, request, callback);
            return;
        }
        var timed = new TimedCallback<>(
                callback, time, (success, nanos) -> metrics.requests.recordRequest("ReadonlyTxn", success, nanos));
        if (isSerializable(request)) {
            read(authorizer, request, timed);
        } else {
            requests.afterLinearization(timed, () -> read(authorizer, request, timed));
        }
    }

    /// Proposes a write transaction after checking that its ranges' revisions are readable. etcd members without a
    /// waiting client skip a transaction's top-level ranges, so they would apply writes that the other members
    /// reject because of an unreadable revision.
    private void writeTxn(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        if (operations(request).allMatch(op -> op.getRequestRange().getRevision() == 0)) {
            propose(authorizer, request, callback);
            return;
        }
        requests.afterLinearization(
                callback,
                () -> authorizer.authorize(
                        authorization -> authorization.checkTxn(request),
                        callback,
                        () -> executor.startScan(
                                authorizer.origin(), callback, () -> proposeReadable(authorizer, request, callback))));
    }

    private Runnable proposeReadable(
            Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback)
            throws IOException {
        var refusal = machine.validateRanges(request);
        return refusal == null ? () -> propose(authorizer, request, callback) : () -> callback.onError(refusal);
    }

    private void propose(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        var write = InternalRaftRequest.newBuilder().setTxn(withAuthGuard(withExplicitCompareValues(request)));
        propose(authorizer, write, TxnResponse.class, callback);
    }

    /// Adds a write that forces an auth revision check. Older releases check no permissions in nested transactions,
    /// and their followers check none for ranges. If the auth revision changed after admission, members would
    /// disagree about a transaction that contains nothing else. Such a transaction has no comparison, so its
    /// failure branch never runs, and a write there makes every release check the revision.
    static TxnRequest withAuthGuard(TxnRequest request) {
        if (request.getCompareCount() > 0
                || operations(request).anyMatch(op -> op.hasRequestPut() || op.hasRequestDeleteRange())) {
            return request;
        }
        return writtenKeys(request)
                .findFirst()
                .map(key -> request.toBuilder()
                        .addFailure(RequestOp.newBuilder()
                                .setRequestDeleteRange(
                                        DeleteRangeRequest.newBuilder().setKey(key)))
                        .build())
                .orElse(request);
    }

    private static Stream<ByteString> writtenKeys(TxnRequest request) {
        return operations(request).flatMap(op -> switch (op.getRequestCase()) {
            case REQUEST_PUT -> Stream.of(op.getRequestPut().getKey());
            case REQUEST_DELETE_RANGE -> Stream.of(op.getRequestDeleteRange().getKey());
            case REQUEST_TXN -> writtenKeys(op.getRequestTxn());
            case REQUEST_RANGE, REQUEST_NOT_SET -> Stream.empty();
        });
    }

    /// Sets an explicit zero value on each comparison that has no value for its target. JSON omits zeros, and a
    /// client may omit the target, which defaults to the version. etcd 3.2 treats such a comparison as always
    /// equal, whereas other releases compare with zero. Nested transactions are left unchanged, because etcd 3.2
    /// does not support them.
    static TxnRequest withExplicitCompareValues(TxnRequest request) {
        TxnRequest.Builder builder = null;
        for (int i = 0; i < request.getCompareCount(); i++) {
            if (!hasTargetValue(request.getCompare(i))) {
                builder = builder == null ? request.toBuilder() : builder;
                var compare = builder.getCompareBuilder(i);
                switch (compare.getTarget()) {
                    case VERSION -> compare.setVersion(0);
                    case CREATE -> compare.setCreateRevision(0);
                    case MOD -> compare.setModRevision(0);
                    case VALUE -> compare.setValue(ByteString.EMPTY);
                    case LEASE -> compare.setLease(0);
                    case UNRECOGNIZED -> {}
                }
            }
        }
        return builder == null ? request : builder.build();
    }

    private static boolean hasTargetValue(Compare compare) {
        return switch (compare.getTarget()) {
            case VERSION -> compare.hasVersion();
            case CREATE -> compare.hasCreateRevision();
            case MOD -> compare.hasModRevision();
            case VALUE -> compare.hasValue();
            case LEASE -> compare.hasLease();
            case UNRECOGNIZED -> true;
        };
    }

    private static boolean isReadOnly(TxnRequest request) {
        return operations(request).allMatch(RequestOp::hasRequestRange);
    }

    /// Returns whether all ranges are serializable. A transaction with only comparisons has no such flag, so it is
    /// linearizable.
    private static boolean isSerializable(TxnRequest request) {
        return operations(request).findAny().isPresent()
                && operations(request).allMatch(op -> op.getRequestRange().getSerializable());
    }

    private static Stream<RequestOp> operations(TxnRequest request) {
        return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream());
    }

    private void read(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        long startNanos = time.nanos();
        var authSnapshot = authorizer.authSnapshot();
        authorizer.authorize(
                authorization -> authorization.checkTxn(request),
                callback,
                () -> executor.startScan(
                        authorizer.origin(),
                        callback,
                        () -> readNow(authorizer, authSnapshot, request, startNanos, callback)));
    }

    private Runnable readNow(
            Authorizer authorizer,
            AuthSnapshot authSnapshot,
            TxnRequest request,
            long startNanos,
            Callback<StreamedResponse<TxnResponse>> callback)
            throws IOException {
        Callback<StreamedResponse<TxnResponse>> responseCallback = Callback.andThen(callback, response -> {
            var stream = response.stream();
            var closeOnError = stream == null ? callback : CursorResponses.withErrorCleanup(stream::close, callback);
            authorizer.recheckAndRespond(
                    authSnapshot, authorization -> authorization.checkTxn(request), closeOnError, response);
            int ranges = response.message().getResponsesCount();
            metrics.mvcc.ranges.add(ranges);
            if (ranges > 1) {
                metrics.mvcc.txns.increment();
            }
            long elapsedNanos = slowNanos(startNanos);
            if (elapsedNanos > 0) {
                slowRequests.logSlowTxn(elapsedNanos, request, response);
            }
        });
        return switch (machine.read(request)) {
            case Outcome.Success<?>(DeferredResponse deferred) ->
                responses.respondToRead(authorizer.origin(), deferred, TxnResponse.class, responseCallback);
            case Outcome.Success<?>(var response) ->
                () -> responseCallback.onSuccess(StreamedResponse.complete((TxnResponse) response));
            case Outcome.Refused<?>(var refusal) -> () -> callback.onError(refusal);
        };
    }

    void compact(Authorizer authorizer, CompactionRequest request, Callback<CompactionResponse> callback) {
        requests.propose(
                authorizer,
                InternalRaftRequest.newBuilder().setCompaction(request),
                CompactionResponse.class,
                callback);
    }

    void linearize(Callback<Long> callback) {
        requests.afterLinearization(
                callback, () -> callback.onSuccess(store.view().revision()));
    }
}

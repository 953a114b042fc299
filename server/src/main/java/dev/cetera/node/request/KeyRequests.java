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
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.Store;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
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

    /// The size above which the response to a read of one key is streamed.
    private static final int MAX_INLINE_KEY_VALUE_BYTES = 256 << 10;

    private final StateMachine machine;
    private final Store store;
    private final RaftRequests requests;
    private final BlockingExecutor work;
    private final CursorResponses responses;
    private final TimeSource time;
    private final Metrics metrics;
    private final SlowRequestLogger slowRequests;

    KeyRequests(
            StateMachine machine,
            SortMemory sortMemory,
            RaftRequests requests,
            BlockingExecutor work,
            TimeSource time,
            Metrics metrics,
            SlowRequestLogger slowRequests) {
        this.machine = machine;
        this.store = machine.store();
        this.requests = requests;
        this.work = work;
        this.responses =
                new CursorResponses(sortMemory, work, time, store.limits().listedBytes());
        this.time = time;
        this.metrics = metrics;
        this.slowRequests = slowRequests;
    }

    void range(Authorizer authorizer, RangeRequest request, Callback<RawRangeResponse> callback) {
        long startNanos = time.nanos();
        var instrumented = new Callback<RawRangeResponse>() {
            @Override
            public void done(RawRangeResponse found) {
                metrics.requests.completed("Range", true, time.nanos() - startNanos);
                callback.done(found);
                metrics.mvcc.ranges.increment();
                long slow = slowNanos(startNanos);
                if (slow > 0) {
                    slowRequests.tellOfSlowRange(slow, request, found);
                }
            }

            @Override
            public void refused(Refusal why) {
                metrics.requests.completed("Range", false, time.nanos() - startNanos);
                callback.refused(why);
                long slow = slowNanos(startNanos);
                if (slow > 0) {
                    slowRequests.tellOfSlowRange(slow, request, why);
                }
            }
        };
        if (request.getSerializable()) {
            read(authorizer, request, instrumented);
        } else {
            requests.afterLinearization(instrumented, () -> read(authorizer, request, instrumented));
        }
    }

    /// Returns the duration of a read if it is slow enough to be logged, and 0 otherwise.
    private long slowNanos(long startNanos) {
        long took = time.nanos() - startNanos;
        if (!slowRequests.isSlow(took)) {
            return 0;
        }
        metrics.server.slowApply.increment();
        return took;
    }

    private void read(Authorizer authorizer, RangeRequest request, Callback<RawRangeResponse> callback) {
        var authSnapshot = authorizer.rights();
        var refusal = authorizer.refuses(authSnapshot, needs -> needs.range(request));
        if (refusal != null) {
            callback.refused(refusal);
        } else if (mayBeLarge(request)) {
            work.later(callback, () -> readNow(authorizer, authSnapshot, request, timedRead(callback)));
        } else {
            work.now(callback, () -> readNow(authorizer, authSnapshot, request, timedRead(callback)));
        }
    }

    private Callback<RawRangeResponse> timedRead(Callback<RawRangeResponse> callback) {
        return new TimedCallback<>(callback, time, metrics.requests::rangeRead);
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

    private static boolean isList(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && !request.getCountOnly();
    }

    private void readNow(
            Authorizer authorizer, AuthSnapshot under, RangeRequest request, Callback<RawRangeResponse> callback)
            throws IOException {
        if (isList(request)) {
            readWithCursor(authorizer, under, request, callback);
            return;
        }
        switch (machine.read(RangeRequests.spec(request))) {
            case Outcome.Done<RangeBatch.Result>(var found)
            when isLarge(found) -> readWithCursor(authorizer, under, request, callback);
            case Outcome.Done<RangeBatch.Result>(var found) -> {
                var response = new RawRangeResponse(found.revision(), found.kvs(), found.more(), found.count());
                authorizer.leave(under, needs -> needs.range(request), callback, response);
            }
            case Outcome.Refused<RangeBatch.Result>(var why) -> callback.refused(why);
        }
    }

    /// Returns whether a single key-value must be streamed, so that its response can wait for memory.
    private static boolean isLarge(RangeBatch.Result found) {
        return !found.kvs().isEmpty() && found.kvs().getFirst().listedBytes() > MAX_INLINE_KEY_VALUE_BYTES;
    }

    private void readWithCursor(
            Authorizer authorizer, AuthSnapshot under, RangeRequest request, Callback<RawRangeResponse> callback)
            throws IOException {
        switch (RangeCursor.open(store, RangeRequests.spec(request))) {
            case Outcome.Done<RangeCursor>(var cursor) ->
                responses.range(cursor, Callback.onTheWayTo(callback, list -> {
                    var closing = CursorResponses.onFailure(cursor::close, callback);
                    authorizer.leave(under, needs -> needs.range(request), closing, list);
                }));
            case Outcome.Refused<RangeCursor>(var why) -> callback.refused(why);
        }
    }

    /// Proposes a delete or a transaction.
    private <M extends Message> void propose(
            Authorizer authorizer,
            InternalRaftRequest.Builder change,
            Class<M> type,
            Callback<StreamedResponse<M>> callback) {
        requests.propose(authorizer, change, Object.class, Callback.onTheWayTo(callback, response -> {
            if (response instanceof DeferredResponse deferred) {
                responses.write(deferred, type, callback);
            } else {
                callback.done(StreamedResponse.complete(type.cast(response)));
            }
        }));
    }

    void deleteRange(
            Authorizer authorizer,
            DeleteRangeRequest request,
            Callback<StreamedResponse<DeleteRangeResponse>> callback) {
        var change = InternalRaftRequest.newBuilder().setDeleteRange(request);
        propose(authorizer, change, DeleteRangeResponse.class, callback);
    }

    void txn(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        if (!isReadOnly(request)) {
            change(authorizer, request, callback);
            return;
        }
        var timed = new TimedCallback<>(
                callback, time, (success, nanos) -> metrics.requests.completed("ReadonlyTxn", success, nanos));
        if (isSerializable(request)) {
            read(authorizer, request, timed);
        } else {
            requests.afterLinearization(timed, () -> read(authorizer, request, timed));
        }
    }

    /// Proposes a write transaction after checking that its ranges' revisions are readable. etcd members without a
    /// waiting client skip a transaction's top-level ranges, so they would apply writes that the other members
    /// reject because of an unreadable revision.
    private void change(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        if (operations(request).allMatch(op -> op.getRequestRange().getRevision() == 0)) {
            propose(authorizer, request, callback);
            return;
        }
        requests.afterLinearization(
                callback,
                () -> authorizer.enter(
                        needs -> needs.txn(request),
                        callback,
                        () -> work.later(callback, () -> proposeReadable(authorizer, request, callback))));
    }

    private void proposeReadable(
            Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback)
            throws IOException {
        var refusal = machine.refusesRanges(request);
        if (refusal == null) {
            propose(authorizer, request, callback);
        } else {
            callback.refused(refusal);
        }
    }

    private void propose(Authorizer authorizer, TxnRequest request, Callback<StreamedResponse<TxnResponse>> callback) {
        var change = InternalRaftRequest.newBuilder().setTxn(withAuthGuard(spelledOut(request)));
        propose(authorizer, change, TxnResponse.class, callback);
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
    static TxnRequest spelledOut(TxnRequest request) {
        TxnRequest.Builder whole = null;
        for (int i = 0; i < request.getCompareCount(); i++) {
            if (!hasTargetValue(request.getCompare(i))) {
                whole = whole == null ? request.toBuilder() : whole;
                var compare = whole.getCompareBuilder(i);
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
        return whole == null ? request : whole.build();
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
        var authSnapshot = authorizer.rights();
        authorizer.enter(
                needs -> needs.txn(request),
                callback,
                () -> work.later(callback, () -> readNow(authorizer, authSnapshot, request, startNanos, callback)));
    }

    private void readNow(
            Authorizer authorizer,
            AuthSnapshot under,
            TxnRequest request,
            long startNanos,
            Callback<StreamedResponse<TxnResponse>> callback)
            throws IOException {
        Callback<StreamedResponse<TxnResponse>> respond = Callback.onTheWayTo(callback, response -> {
            var rest = response.rest();
            var closing = rest == null ? callback : CursorResponses.onFailure(rest::close, callback);
            authorizer.leave(under, needs -> needs.txn(request), closing, response);
            int ranges = response.message().getResponsesCount();
            metrics.mvcc.ranges.add(ranges);
            if (ranges > 1) {
                metrics.mvcc.txns.increment();
            }
            long slow = slowNanos(startNanos);
            if (slow > 0) {
                slowRequests.tellOfSlowTxn(slow, request, response);
            }
        });
        switch (machine.read(request)) {
            case Outcome.Done<?>(DeferredResponse deferred) -> responses.read(deferred, TxnResponse.class, respond);
            case Outcome.Done<?>(var response) -> respond.done(StreamedResponse.complete((TxnResponse) response));
            case Outcome.Refused<?>(var why) -> callback.refused(why);
        }
    }

    void compact(Authorizer authorizer, CompactionRequest request, Callback<CompactionResponse> callback) {
        requests.propose(
                authorizer,
                InternalRaftRequest.newBuilder().setCompaction(request),
                CompactionResponse.class,
                callback);
    }

    void linearize(Callback<Long> callback) {
        requests.afterLinearization(callback, () -> callback.done(store.view().revision()));
    }
}

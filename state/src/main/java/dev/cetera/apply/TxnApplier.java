package dev.cetera.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeSpec;
import dev.cetera.mvcc.RangeSummary;
import dev.cetera.mvcc.View;
import dev.cetera.mvcc.WriteTxn;
import dev.cetera.schema.KeyValue;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Applies puts, deletes and transactions to the store and the leases. A transaction takes three passes: evaluate all
/// comparisons, including nested ones, against the prior state; check everything that could be rejected; then execute
/// the operations in order, which can no longer fail.
///
/// Comparisons hold one key-value at a time. All other reads go through [ResponseReads], which bounds them, and the
/// state change never depends on those.
final class TxnApplier {
    private static final byte[] NO_BYTES = {};

    /// A source of key-values: a point-in-time view of the store, or a transaction that sees its own writes.
    @FunctionalInterface
    private interface Source {
        /// See [View#range(RangeQuery, Predicate)].
        Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> visitor) throws IOException;
    }

    private final Lessor lessor;
    private final Predicate<Feature> features;

    /// @param features those of the cluster version, which choose among the errors of a transaction
    TxnApplier(Lessor lessor, Predicate<Feature> features) {
        this.features = features;
        this.lessor = lessor;
    }

    /// The branch that a transaction and each nested one takes, determined before any change.
    ///
    /// @param ops the operations of the branch
    /// @param nested the paths of the nested transactions, in the order of `ops`
    private record Path(boolean succeeded, List<RequestOp> ops, List<Path> nested) {}

    /// Executes a transaction that contains only ranges against one view. May be called from any thread.
    Outcome<TxnResponse> read(View view, TxnRequest request, ResponseReads reads) throws IOException {
        var path = choosePath(view::range, request);
        if (view.isStale()) {
            // The compared revisions may have been compacted concurrently.
            return new Outcome.Refused<>(Refusal.COMPACTED);
        }
        var refusal = checkRanges(path, view.revision(), view.compactRevision());
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        var response = TxnResponse.newBuilder().setSucceeded(path.succeeded()).setHeader(header(view.revision()));
        for (var op : path.ops()) {
            reads.beginOperation();
            switch (reads.read(view, RangeRequests.spec(op.getRequestRange()))) {
                case Outcome.Refused<RangeBatch.Result>(var reason) -> {
                    return new Outcome.Refused<>(reason);
                }
                case Outcome.Success<RangeBatch.Result>(var result) ->
                    response.addResponses(ResponseOp.newBuilder().setResponseRange(response(result)));
            }
        }
        return new Outcome.Success<>(response.build());
    }

    /// Returns the error that the ranges of a transaction would cause if it were applied to this view. Returns null
    /// if it would succeed or fail for another reason. May be called from any thread.
    @Nullable
    Refusal validateRanges(View view, TxnRequest request) throws IOException {
        var path = choosePath(view::range, request);
        var refusal = check(view::range, path, view);
        if (refusal == null) {
            return checkRanges(path, view.revision(), view.compactRevision());
        }
        return refusal == Refusal.FUTURE_REVISION || refusal == Refusal.COMPACTED ? refusal : null;
    }

    Outcome<TxnResponse> txn(WriteTxn txn, View viewBefore, TxnRequest request, ResponseReads reads)
            throws IOException {
        var path = choosePath(txn::range, request);
        var refusal = check(txn::range, path, viewBefore);
        if (refusal == null) {
            refusal = checkRanges(path, viewBefore.revision(), viewBefore.compactRevision());
        }
        if (refusal != null) {
            return new Outcome.Refused<>(refusal);
        }
        var response = execute(txn, path, reads);
        return new Outcome.Success<>(response.setHeader(header(txn.revision())).build());
    }

    // First pass: comparisons

    private static Path choosePath(Source source, TxnRequest request) throws IOException {
        boolean succeeded = true;
        for (var compare : request.getCompareList()) {
            if (!evaluate(source, compare)) {
                succeeded = false;
                break;
            }
        }
        var ops = succeeded ? request.getSuccessList() : request.getFailureList();
        var nested = new ArrayList<Path>();
        for (var op : ops) {
            if (op.hasRequestTxn()) {
                nested.add(choosePath(source, op.getRequestTxn()));
            }
        }
        return new Path(succeeded, ops, nested);
    }

    /// Returns whether every key in the range satisfies the comparison. A missing key has zero for all numeric
    /// fields, and fails any value comparison. Versions and revisions, which almost every transaction compares, are
    /// served from the index without reading the backend.
    private static boolean evaluate(Source source, Compare compare) throws IOException {
        var query = RangeQuery.between(
                compare.getKey().toByteArray(), compare.getRangeEnd().toByteArray());
        var range = switch (compare.getTarget()) {
            case VERSION, CREATE, MOD -> query.numbersOnly();
            case VALUE, LEASE, UNRECOGNIZED -> query;
        };
        var matches = new Object() {
            boolean hasKeys;
            boolean allMatch = true;
        };
        var outcome = source.range(range, kv -> {
            matches.hasKeys = true;
            matches.allMatch = evaluate(compare, kv);
            return matches.allMatch;
        });
        if (outcome instanceof Outcome.Refused) {
            return false;
        }
        return matches.hasKeys
                ? matches.allMatch
                : compare.getTarget() != Compare.CompareTarget.VALUE && evaluate(compare, null);
    }

    private static boolean evaluate(Compare compare, @Nullable KeyValue kv) {
        int comparison = switch (compare.getTarget()) {
            case VALUE ->
                ByteString.unsignedLexicographicalComparator()
                        .compare(ByteString.copyFrom(kv == null ? NO_BYTES : kv.value()), compare.getValue());
            case VERSION -> Long.compare(kv == null ? 0 : kv.version(), compare.getVersion());
            case CREATE -> Long.compare(kv == null ? 0 : kv.createRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(kv == null ? 0 : kv.modRevision(), compare.getModRevision());
            case LEASE -> Long.compare(kv == null ? 0 : kv.lease(), compare.getLease());
            case UNRECOGNIZED -> 0;
        };
        return switch (compare.getResult()) {
            case EQUAL -> comparison == 0;
            case NOT_EQUAL -> comparison != 0;
            case GREATER -> comparison > 0;
            case LESS -> comparison < 0;
            case UNRECOGNIZED -> true;
        };
    }

    // Second pass: validation

    /// Validates the puts, and also the ranges if the cluster version validates the operations in order.
    private @Nullable Refusal check(Source source, Path path, View viewBefore) throws IOException {
        int nestedIndex = 0;
        for (var op : path.ops()) {
            var refusal = switch (op.getRequestCase()) {
                case REQUEST_PUT -> check(source, op.getRequestPut());
                case REQUEST_TXN -> check(source, path.nested().get(nestedIndex++), viewBefore);
                case REQUEST_RANGE ->
                    features.test(Feature.TXN_VALIDATED_IN_ORDER)
                            ? checkRange(op.getRequestRange(), viewBefore.revision(), viewBefore.compactRevision())
                            : null;
                case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> null;
            };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private @Nullable Refusal check(Source source, PutRequest put) throws IOException {
        boolean isLeaseMissing = put.getLease() != 0 && !lessor.exists(put.getLease());
        if (isLeaseMissing && features.test(Feature.TXN_PUT_LEASE_FIRST)) {
            return Refusal.LEASE_NOT_FOUND;
        }
        if ((put.getIgnoreValue() || put.getIgnoreLease()) && !exists(source, put.getKey())) {
            return Refusal.KEY_NOT_FOUND;
        }
        return isLeaseMissing ? Refusal.LEASE_NOT_FOUND : null;
    }

    private static boolean exists(Source source, ByteString key) throws IOException {
        var query = RangeQuery.singleKey(key.toByteArray()).countOnly();
        return source.range(query, _ -> true) instanceof Outcome.Success<RangeSummary>(var rangeSummary)
                && rangeSummary.count() > 0;
    }

    /// Validates range revisions against the state before the transaction, so its own revision is still a future one.
    private static @Nullable Refusal checkRanges(Path path, long revision, long compactRevision) {
        int nestedIndex = 0;
        for (var op : path.ops()) {
            Refusal refusal = null;
            if (op.hasRequestTxn()) {
                refusal = checkRanges(path.nested().get(nestedIndex++), revision, compactRevision);
            } else if (op.hasRequestRange()) {
                refusal = checkRange(op.getRequestRange(), revision, compactRevision);
            }
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private static @Nullable Refusal checkRange(RangeRequest range, long revision, long compactRevision) {
        long requestedRevision = range.getRevision();
        if (requestedRevision > revision) {
            return Refusal.FUTURE_REVISION;
        }
        return requestedRevision != 0 && requestedRevision < compactRevision ? Refusal.COMPACTED : null;
    }

    // Third pass: execution

    private TxnResponse.Builder execute(WriteTxn txn, Path path, ResponseReads reads) throws IOException {
        var response = TxnResponse.newBuilder().setSucceeded(path.succeeded());
        int nestedIndex = 0;
        for (var op : path.ops()) {
            var result = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> result.setResponseRange(range(txn, op.getRequestRange(), reads));
                case REQUEST_PUT -> result.setResponsePut(checkedPut(txn, op.getRequestPut(), reads));
                case REQUEST_DELETE_RANGE ->
                    result.setResponseDeleteRange(delete(txn, op.getRequestDeleteRange(), reads));
                case REQUEST_TXN ->
                    result.setResponseTxn(execute(txn, path.nested().get(nestedIndex++), reads)
                            .setHeader(ResponseHeader.getDefaultInstance()));
                case REQUEST_NOT_SET -> {}
            }
            response.addResponses(result);
        }
        return response;
    }

    private static RangeResponse range(WriteTxn txn, RangeRequest request, ResponseReads reads) throws IOException {
        reads.beginOperation();
        return response(reads.read(txn, RangeRequests.spec(request)));
    }

    Outcome<PutResponse> put(WriteTxn txn, PutRequest put, ResponseReads reads) throws IOException {
        // Outside a transaction, every release checks the lease first.
        if (put.getLease() != 0 && !lessor.exists(put.getLease())) {
            return new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND);
        }
        var refusal = check(txn::range, put);
        return refusal != null ? new Outcome.Refused<>(refusal) : new Outcome.Success<>(checkedPut(txn, put, reads));
    }

    private static PutResponse checkedPut(WriteTxn txn, PutRequest put, ResponseReads reads) throws IOException {
        reads.beginOperation();
        var key = put.getKey().toByteArray();
        var previousKv = put.getIgnoreValue() || put.getIgnoreLease() ? txn.get(key) : null;
        if (previousKv == null && (put.getIgnoreValue() || put.getIgnoreLease())) {
            // This transaction deleted the key through an open-ended range. etcd admits such a request, then crashes
            // applying it, and again on every restart.
            return PutResponse.newBuilder().setHeader(header(txn.revision())).build();
        }
        var value = put.getIgnoreValue()
                ? UnsafeByteOperations.unsafeWrap(requireExisting(previousKv).value())
                : put.getValue();
        long lease = put.getIgnoreLease() ? requireExisting(previousKv).lease() : put.getLease();
        var response = PutResponse.newBuilder();
        if (put.getPrevKv()) {
            for (var previous :
                    reads.read(txn, RangeSpec.of(RangeQuery.singleKey(key))).kvs()) {
                response.setPrevKv(ResponseOutline.message(previous));
            }
        }
        txn.put(key, value, lease);
        return response.setHeader(header(txn.revision())).build();
    }

    private static KeyValue requireExisting(@Nullable KeyValue kv) {
        if (kv == null) {
            throw new IllegalStateException("a key disappeared after validation");
        }
        return kv;
    }

    DeleteRangeResponse delete(WriteTxn txn, DeleteRangeRequest request, ResponseReads reads) throws IOException {
        reads.beginOperation();
        var key = request.getKey().toByteArray();
        var end = request.getRangeEnd().toByteArray();
        var response = DeleteRangeResponse.newBuilder();
        if (request.getPrevKv()) {
            for (var previous :
                    reads.read(txn, RangeSpec.of(RangeQuery.between(key, end))).kvs()) {
                response.addPrevKvs(ResponseOutline.message(previous));
            }
        }
        var deleted = txn.deleteRange(key, end);
        return response.setDeleted(deleted).setHeader(header(txn.revision())).build();
    }

    // Messages

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    private static RangeResponse response(RangeBatch.Result result) {
        var response = RangeResponse.newBuilder()
                .setHeader(header(result.revision()))
                .setMore(result.more())
                .setCount(result.count());
        for (var kv : result.kvs()) {
            response.addKvs(ResponseOutline.message(kv));
        }
        return response.build();
    }
}

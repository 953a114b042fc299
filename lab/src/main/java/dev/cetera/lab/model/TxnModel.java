package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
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
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.mvcc.Outcome.Refused;
import dev.cetera.mvcc.Outcome.Success;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The execution of one request: its changes share a revision, and later operations see the effects of earlier ones.
/// Confined to one thread.
final class TxnModel {
    private final State state;
    private final RevisionState start;
    private final SortedTree<Long, Long> leases;
    private final List<Event> events = new ArrayList<>();
    private SortedTree<ByteString, KeyValue> keys;

    TxnModel(State state, RevisionState start, SortedTree<Long, Long> leases) {
        this.state = state;
        this.start = start;
        this.leases = leases;
        this.keys = start.keys();
    }

    /// Returns the current revision as this request sees it.
    private long revision() {
        return events.isEmpty() ? start.revision() : start.revision() + 1;
    }

    RevisionState revisionState() {
        return events.isEmpty() ? start : start.next(keys, events);
    }

    private State.Step succeed(Message response) {
        return new State.Step(
                events.isEmpty() ? state : state.withRevisionState(revisionState()), new Success<>(response));
    }

    // Single requests

    State.Step put(PutRequest put) {
        var error = validateLeaseFirst(put);
        return error != null ? state.reject(error) : succeed(applyPut(put));
    }

    State.Step delete(DeleteRangeRequest request) {
        return succeed(deleteRange(request));
    }

    State.Step range(RangeRequest request) {
        var error = validate(request);
        return error != null ? state.reject(error) : succeed(read(request));
    }

    State.Step txn(TxnRequest request) {
        var path = choosePath(request);
        var error = firstError(path, this::validate, _ -> null);
        if (error == null) {
            error = firstError(path, _ -> null, this::validateTxnRange);
        }
        if (error == null) {
            return succeed(run(path).setHeader(State.header(revision())).build());
        }
        // 3.6 validates the operations in order, and 3.7 also a put's lease before its key.
        Refusal inOrderError = Objects.requireNonNull(firstError(path, this::validate, this::validateTxnRange));
        Refusal leaseFirstError =
                Objects.requireNonNull(firstError(path, this::validateLeaseFirst, this::validateTxnRange));
        return new State.Step(state, new Refused<>(error), List.of(inOrderError, leaseFirstError));
    }

    void delete(ByteString key) {
        var previous = keys.get(key);
        if (previous != null) {
            keys = keys.without(key);
            events.add(Event.newBuilder()
                    .setType(Event.EventType.DELETE)
                    .setKv(KeyValue.newBuilder().setKey(key).setModRevision(start.revision() + 1))
                    .setPrevKv(previous)
                    .build());
        }
    }

    // Puts and deletes

    private @Nullable Refusal validate(PutRequest put) {
        if ((put.getIgnoreValue() || put.getIgnoreLease()) && keys.get(put.getKey()) == null) {
            return Refusal.KEY_NOT_FOUND;
        }
        return put.getLease() != 0 && leases.get(put.getLease()) == null ? Refusal.LEASE_NOT_FOUND : null;
    }

    private @Nullable Refusal validateLeaseFirst(PutRequest put) {
        return put.getLease() != 0 && leases.get(put.getLease()) == null ? Refusal.LEASE_NOT_FOUND : validate(put);
    }

    private PutResponse applyPut(PutRequest put) {
        long mainRevision = start.revision() + 1;
        var previous = keys.get(put.getKey());
        var kv = KeyValue.newBuilder()
                .setKey(put.getKey())
                .setCreateRevision(previous == null ? mainRevision : previous.getCreateRevision())
                .setModRevision(mainRevision)
                .setVersion(previous == null ? 1 : previous.getVersion() + 1)
                .setValue(put.getIgnoreValue() && previous != null ? previous.getValue() : put.getValue())
                .setLease(put.getIgnoreLease() && previous != null ? previous.getLease() : put.getLease())
                .build();
        keys = keys.with(put.getKey(), kv);
        var event = Event.newBuilder().setKv(kv);
        var response = PutResponse.newBuilder();
        if (previous != null) {
            event.setPrevKv(previous);
            if (put.getPrevKv()) {
                response.setPrevKv(previous);
            }
        }
        events.add(event.build());
        return response.setHeader(State.header(revision())).build();
    }

    private DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        var response = DeleteRangeResponse.newBuilder();
        for (var kv : keys.between(range.start(), range.end())) {
            delete(kv.getKey());
            response.setDeleted(response.getDeleted() + 1);
            if (request.getPrevKv()) {
                response.addPrevKvs(kv);
            }
        }
        return response.setHeader(State.header(revision())).build();
    }

    // Ranges

    private @Nullable Refusal validate(RangeRequest request) {
        if (request.getRevision() > start.revision()) {
            return Refusal.FUTURE_REVISION;
        }
        return request.getRevision() > 0 && request.getRevision() < state.compactRevision() ? Refusal.COMPACTED : null;
    }

    private RangeResponse read(RangeRequest request) {
        long requested = request.getRevision();
        var source = requested <= 0 ? keys : start.atRevision(requested).keys();
        return RangeModel.evaluate(source, request, revision());
    }

    // Transactions: evaluate the compares, validate the chosen operations, then run them

    /// The branch that a transaction takes.
    ///
    /// @param nested the paths of the nested transactions, in operation order
    private record Path(boolean succeeded, List<RequestOp> ops, List<Path> nested) {}

    private Path choosePath(TxnRequest request) {
        boolean succeeded = request.getCompareList().stream().allMatch(this::compareHolds);
        var ops = succeeded ? request.getSuccessList() : request.getFailureList();
        var nested = ops.stream()
                .filter(RequestOp::hasRequestTxn)
                .map(op -> choosePath(op.getRequestTxn()))
                .toList();
        return new Path(succeeded, ops, nested);
    }

    private boolean compareHolds(Compare compare) {
        var range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
        var matches = keys.between(range.start(), range.end());
        if (matches.isEmpty()) {
            return compare.getTarget() != Compare.CompareTarget.VALUE
                    && compareHolds(compare, KeyValue.getDefaultInstance());
        }
        return matches.stream().allMatch(kv -> compareHolds(compare, kv));
    }

    private static boolean compareHolds(Compare compare, KeyValue kv) {
        int order = switch (compare.getTarget()) {
            case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
            case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
            case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
            case LEASE -> Long.compare(kv.getLease(), compare.getLease());
            case VALUE -> ByteString.unsignedLexicographicalComparator().compare(kv.getValue(), compare.getValue());
            case UNRECOGNIZED -> 0;
        };
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case UNRECOGNIZED -> true;
        };
    }

    private interface Validator<T> {
        @Nullable
        Refusal check(T request);
    }

    private static @Nullable Refusal firstError(Path path, Validator<PutRequest> puts, Validator<RangeRequest> ranges) {
        int nested = 0;
        for (var op : path.ops()) {
            var error = switch (op.getRequestCase()) {
                case REQUEST_PUT -> puts.check(op.getRequestPut());
                case REQUEST_RANGE -> ranges.check(op.getRequestRange());
                case REQUEST_TXN -> firstError(path.nested().get(nested++), puts, ranges);
                case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> null;
            };
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    /// Validates the revision of a range in a transaction. Unlike in a standalone range, a negative revision counts
    /// as compacted.
    private @Nullable Refusal validateTxnRange(RangeRequest range) {
        long requested = range.getRevision();
        if (requested > start.revision()) {
            return Refusal.FUTURE_REVISION;
        }
        return requested != 0 && requested < state.compactRevision() ? Refusal.COMPACTED : null;
    }

    private TxnResponse.Builder run(Path path) {
        var response = TxnResponse.newBuilder().setSucceeded(path.succeeded());
        int nested = 0;
        for (var op : path.ops()) {
            var result = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_PUT -> result.setResponsePut(applyPut(op.getRequestPut()));
                case REQUEST_DELETE_RANGE -> result.setResponseDeleteRange(deleteRange(op.getRequestDeleteRange()));
                case REQUEST_RANGE -> result.setResponseRange(read(op.getRequestRange()));
                case REQUEST_TXN ->
                    result.setResponseTxn(
                            run(path.nested().get(nested++)).setHeader(ResponseHeader.getDefaultInstance()));
                case REQUEST_NOT_SET -> {}
            }
            response.addResponses(result);
        }
        return response;
    }
}

package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/// The keys and history of an [UnreliableStore], with the part of etcd's KV semantics that the recipes use. Guarded by
/// the store's lock.
final class ModelKeyspace {
    private final LongPredicate hasLease;
    private final Consumer<List<Event>> onCommit;
    private final List<Event> history = new ArrayList<>();

    long clusterId = 1;
    long revision = 1;
    long compactRevision;

    ModelKeyspace(LongPredicate hasLease, Consumer<List<Event>> onCommit) {
        this.hasLease = hasLease;
        this.onCommit = onCommit;
    }

    static boolean contains(ByteString start, ByteString end, KeyValue kv) {
        return new KeyRange(new Key(start), new Key(end)).contains(new Key(kv.getKey()));
    }

    ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setRevision(revision)
                .build();
    }

    List<Event> eventsFrom(long start) {
        return history.stream()
                .filter(event -> event.getKv().getModRevision() >= start)
                .toList();
    }

    void revertTo(long earlier) {
        history.removeIf(event -> event.getKv().getModRevision() > earlier);
        revision = earlier;
        compactRevision = Math.min(compactRevision, earlier);
    }

    /// @param atRevision 0 for the latest state, with the changes of the running transaction
    List<KeyValue> content(long atRevision) {
        var last = new TreeMap<String, Event>();
        for (var event : history) {
            if (atRevision == 0 || event.getKv().getModRevision() <= atRevision) {
                last.put(event.getKv().getKey().toStringUtf8(), event);
            }
        }
        return last.values().stream()
                .filter(event -> event.getType() == Event.EventType.PUT)
                .map(Event::getKv)
                .toList();
    }

    private List<KeyValue> find(ByteString start, ByteString end, long atRevision) {
        return content(atRevision).stream()
                .filter(kv -> contains(start, end, kv))
                .toList();
    }

    RangeResponse range(RangeRequest request) {
        long at = request.getRevision();
        if (at > revision || (at != 0 && at < compactRevision)) {
            throw (at > revision ? Refusal.FUTURE_REVISION : Refusal.COMPACTED)
                    .status()
                    .asRuntimeException();
        }
        var found = find(request.getKey(), request.getRangeEnd(), at);
        Comparator<KeyValue> order = request.getSortTarget() == RangeRequest.SortTarget.CREATE
                ? Comparator.comparingLong(KeyValue::getCreateRevision)
                : Comparator.comparing(kv -> kv.getKey().toStringUtf8());
        long maxCreate = request.getMaxCreateRevision();
        var kvs = found.stream()
                .filter(kv -> !request.getCountOnly() && (maxCreate == 0 || kv.getCreateRevision() <= maxCreate))
                .sorted(request.getSortOrder() == RangeRequest.SortOrder.DESCEND ? order.reversed() : order)
                .limit(request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit())
                // etcd 3.7 omits the lease too.
                .map(kv -> request.getKeysOnly()
                        ? kv.toBuilder().clearValue().clearLease().build()
                        : kv);
        return RangeResponse.newBuilder()
                .setHeader(header())
                .setCount(found.size())
                .addAllKvs(kvs.toList())
                .build();
    }

    TxnResponse txn(TxnRequest request) {
        try {
            var response = evaluate(request);
            commit();
            return response.setHeader(header()).build();
        } finally {
            revertTo(revision); // the changes of a transaction that was rejected
        }
    }

    private TxnResponse.Builder evaluate(TxnRequest request) {
        boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
        var response = TxnResponse.newBuilder().setSucceeded(succeeded);
        for (var op : succeeded ? request.getSuccessList() : request.getFailureList()) {
            var result = response.addResponsesBuilder();
            if (op.hasRequestRange()) {
                result.setResponseRange(range(op.getRequestRange()));
            } else if (op.hasRequestTxn()) {
                result.setResponseTxn(evaluate(op.getRequestTxn()));
            } else if (op.hasRequestPut()) {
                put(op.getRequestPut());
                result.setResponsePut(PutResponse.getDefaultInstance());
            } else {
                var found = find(
                        op.getRequestDeleteRange().getKey(),
                        op.getRequestDeleteRange().getRangeEnd(),
                        0);
                found.forEach(kv -> delete(kv.getKey()));
                result.setResponseDeleteRange(DeleteRangeResponse.newBuilder().setDeleted(found.size()));
            }
        }
        return response;
    }

    private boolean holds(Compare compare) {
        var found = find(compare.getKey(), compare.getRangeEnd(), revision);
        return found.isEmpty()
                ? holds(compare, KeyValue.getDefaultInstance())
                : found.stream().allMatch(kv -> holds(compare, kv));
    }

    private static boolean holds(Compare compare, KeyValue kv) {
        int order = switch (compare.getTarget()) {
            case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
            case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
            case LEASE -> Long.compare(kv.getLease(), compare.getLease());
            case VALUE -> ByteString.unsignedLexicographicalComparator().compare(kv.getValue(), compare.getValue());
            default -> throw new UnsupportedOperationException(compare.toString());
        };
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            default -> order != 0;
        };
    }

    /// Takes effect with [#commit].
    void put(PutRequest request) {
        if (request.getLease() != 0 && !hasLease.test(request.getLease())) {
            throw Refusal.LEASE_NOT_FOUND.status().asRuntimeException();
        }
        var kv = find(request.getKey(), ByteString.EMPTY, 0).stream()
                .findAny()
                .map(KeyValue::toBuilder)
                .orElseGet(() -> KeyValue.newBuilder().setKey(request.getKey()).setCreateRevision(revision + 1));
        kv.setValue(request.getValue())
                .setModRevision(revision + 1)
                .setVersion(kv.getVersion() + 1)
                .setLease(request.getIgnoreLease() ? kv.getLease() : request.getLease());
        history.add(Event.newBuilder().setKv(kv).build());
    }

    /// Takes effect with [#commit].
    void delete(ByteString key) {
        history.add(Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(key).setModRevision(revision + 1))
                .build());
    }

    void commit() {
        var events = eventsFrom(revision + 1);
        if (!events.isEmpty()) {
            revision++;
            onCommit.accept(events);
        }
    }
}

package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.model.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// What clients observed of individual revisions, regardless of who wrote them. It narrows down which operations with
/// unknown outcome can have produced a revision that no completed operation did. Immutable after construction.
///
/// Observations are only hints: if no order agrees with all of them, the search runs without them.
final class RevisionObservations {
    /// Records that a key did not change after one revision, up to and including another.
    private record UnchangedInterval(long after, long until) {}

    /// Records that a watch received all events of its range between two revisions, inclusive.
    private record Covered(KeyRange range, Set<FilterType> filters, long from, long until) {
        boolean covers(long revision, Event event) {
            return from <= revision
                    && revision <= until
                    && range.contains(event.getKv().getKey())
                    && !filters.contains(
                            event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
        }
    }

    private final Map<Long, Map<ByteString, KeyValue>> puts = new HashMap<>();
    private final Map<Long, Set<ByteString>> deletions = new HashMap<>();

    /// For each revision, the key orders in which watches received its events.
    private final Map<Long, Set<List<ByteString>>> orders = new HashMap<>();

    private final Map<ByteString, List<UnchangedInterval>> unchanged = new HashMap<>();
    private final List<Covered> covered = new ArrayList<>();

    /// For each observed revision, the time it was first observed. [#index] lowers it to the first observation of
    /// that or any later revision.
    private final TreeMap<Long, Long> knownBy = new TreeMap<>();

    /// For each revision, the invocation time of the last operation that saw it as the current revision.
    private final Map<Long, Long> lastRead = new HashMap<>();

    private RevisionObservations() {}

    /// The observations that the search relies on.
    enum Trust {
        /// Responses and watch events, assuming that watches are complete and ordered.
        ALL,
        /// Responses and watch events, without assuming that watches are complete or ordered.
        TOLD,
        ANSWERS
    }

    static RevisionObservations of(History history, Trust trust) {
        var revisionObservations = new RevisionObservations();
        history.operations().forEach(revisionObservations::add);
        if (trust != Trust.ANSWERS) {
            history.watches()
                    .forEach(watch -> watch.legs()
                            .forEach(watchStream -> revisionObservations.add(watchStream, history.settled())));
        }
        if (trust != Trust.ALL) {
            revisionObservations.covered.clear();
            revisionObservations.orders.clear();
        }
        revisionObservations.index();
        return revisionObservations;
    }

    // Queries

    /// Returns the newest revision that any client observed.
    long newest() {
        return Math.max(1, knownBy.lastKey());
    }

    /// Returns the time by which a client knew that the revision existed, or [Operation#NEVER] if none did.
    long knownBy(long revision) {
        var shown = knownBy.ceilingEntry(revision);
        return shown == null ? Operation.NEVER : shown.getValue();
    }

    /// Returns the invocation time of the last operation that saw this revision as current, or `Long.MIN_VALUE` if
    /// there is none. The next revision was created after that time.
    long lastReadOf(long revision) {
        return lastRead.getOrDefault(revision, Long.MIN_VALUE);
    }

    /// Returns whether these events are consistent with the observations of the revision.
    boolean allow(long revision, List<Event> events) {
        var wantedPuts = puts.getOrDefault(revision, Map.of());
        var wantedDeletions = deletions.getOrDefault(revision, Set.of());
        int foundPuts = 0;
        int foundDeletions = 0;
        for (var event : events) {
            var key = event.getKv().getKey();
            if (event.getType() == Event.EventType.PUT) {
                var wanted = wantedPuts.get(key);
                foundPuts += wanted != null ? 1 : 0;
                if (wanted == null ? isCovered(revision, event) : !wanted.equals(event.getKv())) {
                    return false;
                }
            } else {
                boolean wanted = wantedDeletions.contains(key);
                foundDeletions += wanted ? 1 : 0;
                if (!wanted && isCovered(revision, event)) {
                    return false;
                }
            }
            for (var span : unchanged.getOrDefault(key, List.of())) {
                if (span.after() < revision && revision <= span.until()) {
                    return false;
                }
            }
        }
        return foundPuts == wantedPuts.size()
                && foundDeletions == wantedDeletions.size()
                && isInOrder(revision, events);
    }

    private boolean isInOrder(long revision, List<Event> events) {
        var keys = events.stream().map(event -> event.getKv().getKey()).toList();
        for (var order : orders.getOrDefault(revision, Set.of())) {
            int before = -1;
            for (var key : order) {
                int place = keys.indexOf(key);
                if (place < before) {
                    return false;
                }
                before = place;
            }
        }
        return true;
    }

    private boolean isCovered(long revision, Event event) {
        return covered.stream().anyMatch(one -> one.covers(revision, event));
    }

    /// Returns all observed key-values by mod revision.
    Map<Long, Map<ByteString, KeyValue>> puts() {
        return puts;
    }

    // Recording

    private void add(Operation operation) {
        if (operation.outcome() instanceof Outcome.Answered(var response)) {
            long shown = Requests.header(response).getRevision();
            observeRevision(shown, operation.ended());
            var call = Call.of(operation);
            if (call != null && call.from() == call.until()) {
                lastRead.merge(call.from(), call.called(), Math::max);
            }
            add(operation.request(), response, shown);
        }
    }

    private void observeRevision(long revision, long at) {
        knownBy.merge(revision, at, Math::min);
    }

    /// Records the key-values in a response.
    ///
    /// @param shown the revision that the response reflects
    private void add(Message request, Message response, long shown) {
        switch (response) {
            case RangeResponse ranged
            when request instanceof RangeRequest range -> {
                long at = range.getRevision() > 0 ? range.getRevision() : shown;
                ranged.getKvsList().forEach(kv -> observeKeyValue(kv, at, range.getKeysOnly()));
            }
            case PutResponse put -> {
                if (put.hasPrevKv()) {
                    observeKeyValue(put.getPrevKv(), shown - 1, false);
                }
            }
            case DeleteRangeResponse deleted
            when request instanceof DeleteRangeRequest -> {
                for (var kv : deleted.getPrevKvsList()) {
                    observeKeyValue(kv, shown - 1, false);
                    deletions.computeIfAbsent(shown, _ -> new HashSet<>()).add(kv.getKey());
                }
            }
            case TxnResponse txn when request instanceof TxnRequest txnRequest -> add(txnRequest, txn, shown);
            default -> {}
        }
    }

    private void add(TxnRequest request, TxnResponse response, long shown) {
        var ops = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        for (int i = 0; i < Math.min(ops.size(), response.getResponsesCount()); i++) {
            add(ops.get(i), response.getResponses(i), shown);
        }
    }

    private void add(RequestOp op, ResponseOp response, long shown) {
        if (op.hasRequestTxn()) {
            add(op.getRequestTxn(), response.getResponseTxn(), shown);
        } else if (op.hasRequestRange()) {
            // The range may run between the transaction's own writes, and its header then has their revision. The keys
            // are known to be unchanged only up to the previous revision.
            var ranged = response.getResponseRange();
            add(op.getRequestRange(), ranged, ranged.getHeader().getRevision() - 1);
        } else if (op.hasRequestPut()) {
            add(op.getRequestPut(), response.getResponsePut(), shown);
        } else if (op.hasRequestDeleteRange()) {
            add(op.getRequestDeleteRange(), response.getResponseDeleteRange(), shown);
        }
    }

    /// Records that a key-value was current at a revision.
    private void observeKeyValue(KeyValue kv, long at, boolean withoutValue) {
        unchanged
                .computeIfAbsent(kv.getKey(), _ -> new ArrayList<>())
                .add(new UnchangedInterval(kv.getModRevision(), at));
        if (!withoutValue) {
            puts.computeIfAbsent(kv.getModRevision(), _ -> new HashMap<>()).putIfAbsent(kv.getKey(), kv);
        }
    }

    private void add(Watch.WatchStream watchStream, boolean settled) {
        var request = watchStream.request();
        long from = request.getStartRevision();
        long last = 0;
        for (var timedResponse : watchStream.told()) {
            var response = timedResponse.response();
            if (response.getCreated() && from <= 0) {
                from = response.getHeader().getRevision() + 1;
            }
            observeRevision(response.getHeader().getRevision(), timedResponse.at());
            if (ExpectedWatchStream.isBookmark(response)) {
                last = Math.max(last, response.getHeader().getRevision());
            }
            addOrder(response.getEventsList());
            for (var event : response.getEventsList()) {
                last = Math.max(last, event.getKv().getModRevision());
                observeRevision(event.getKv().getModRevision(), timedResponse.at());
                add(event);
            }
        }
        if (settled && watchStream.end() == Watch.End.HISTORY) {
            last = Operation.NEVER;
        }
        if (from > 0 && last > 0) {
            covered.add(
                    new Covered(ExpectedWatchStream.range(request), Set.copyOf(request.getFiltersList()), from, last));
        }
    }

    private void addOrder(List<Event> events) {
        var keys = new TreeMap<Long, List<ByteString>>();
        for (var event : events) {
            keys.computeIfAbsent(event.getKv().getModRevision(), _ -> new ArrayList<>())
                    .add(event.getKv().getKey());
        }
        keys.forEach((revision, order) -> {
            if (order.size() > 1) {
                orders.computeIfAbsent(revision, _ -> new HashSet<>()).add(order);
            }
        });
    }

    private void add(Event event) {
        long revision = event.getKv().getModRevision();
        if (event.getType() == Event.EventType.PUT) {
            observeKeyValue(event.getKv(), revision, false);
        } else {
            deletions
                    .computeIfAbsent(revision, _ -> new HashSet<>())
                    .add(event.getKv().getKey());
        }
        if (event.hasPrevKv()) {
            observeKeyValue(event.getPrevKv(), revision - 1, false);
        }
    }

    private void index() {
        knownBy.putIfAbsent(1L, Operation.NEVER);
        long earliest = Operation.NEVER;
        for (var shown : knownBy.descendingMap().entrySet()) {
            earliest = Math.min(earliest, shown.getValue());
            shown.setValue(earliest);
        }
    }
}

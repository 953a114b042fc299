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
    private record WatchedInterval(KeyRange range, Set<FilterType> filters, long from, long until) {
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
    private final Map<Long, Set<List<ByteString>>> eventOrders = new HashMap<>();

    private final Map<ByteString, List<UnchangedInterval>> unchangedIntervals = new HashMap<>();
    private final List<WatchedInterval> watchedIntervals = new ArrayList<>();

    /// For each observed revision, the time it was first observed. [#index] lowers it to the first observation of
    /// that or any later revision.
    private final TreeMap<Long, Long> firstObservedNanos = new TreeMap<>();

    /// For each revision, the invocation time of the last operation that saw it as the current revision.
    private final Map<Long, Long> lastReadNanos = new HashMap<>();

    private RevisionObservations() {}

    /// The observations that the search relies on.
    enum Trust {
        /// Responses and watch events, assuming that watches are complete and ordered.
        ALL,
        /// Responses and watch events, without assuming that watches are complete or ordered.
        WATCH_EVENTS,
        RESPONSES_ONLY
    }

    static RevisionObservations of(History history, Trust trust) {
        var revisionObservations = new RevisionObservations();
        history.operations().forEach(revisionObservations::add);
        if (trust != Trust.RESPONSES_ONLY) {
            history.watches()
                    .forEach(watch -> watch.streams()
                            .forEach(watchStream -> revisionObservations.add(watchStream, history.isSettled())));
        }
        if (trust != Trust.ALL) {
            revisionObservations.watchedIntervals.clear();
            revisionObservations.eventOrders.clear();
        }
        revisionObservations.index();
        return revisionObservations;
    }

    // Queries

    /// Returns the newest revision that any client observed.
    long newestRevision() {
        return Math.max(1, firstObservedNanos.lastKey());
    }

    /// Returns the time by which a client knew that the revision existed, or [Operation#NEVER] if none did.
    long firstObservedAt(long revision) {
        var entry = firstObservedNanos.ceilingEntry(revision);
        return entry == null ? Operation.NEVER : entry.getValue();
    }

    /// Returns the invocation time of the last operation that saw this revision as current, or `Long.MIN_VALUE` if
    /// there is none. The next revision was created after that time.
    long lastReadOf(long revision) {
        return lastReadNanos.getOrDefault(revision, Long.MIN_VALUE);
    }

    /// Returns whether these events are consistent with the observations of the revision.
    boolean isConsistentWith(long revision, List<Event> events) {
        var expectedPuts = puts.getOrDefault(revision, Map.of());
        var expectedDeletions = deletions.getOrDefault(revision, Set.of());
        int matchedPuts = 0;
        int matchedDeletions = 0;
        for (var event : events) {
            var key = event.getKv().getKey();
            if (event.getType() == Event.EventType.PUT) {
                var expected = expectedPuts.get(key);
                matchedPuts += expected != null ? 1 : 0;
                if (expected == null ? isCovered(revision, event) : !expected.equals(event.getKv())) {
                    return false;
                }
            } else {
                boolean expected = expectedDeletions.contains(key);
                matchedDeletions += expected ? 1 : 0;
                if (!expected && isCovered(revision, event)) {
                    return false;
                }
            }
            for (var interval : unchangedIntervals.getOrDefault(key, List.of())) {
                if (interval.after() < revision && revision <= interval.until()) {
                    return false;
                }
            }
        }
        return matchedPuts == expectedPuts.size()
                && matchedDeletions == expectedDeletions.size()
                && isInOrder(revision, events);
    }

    private boolean isInOrder(long revision, List<Event> events) {
        var keys = events.stream().map(event -> event.getKv().getKey()).toList();
        for (var order : eventOrders.getOrDefault(revision, Set.of())) {
            int previousPosition = -1;
            for (var key : order) {
                int position = keys.indexOf(key);
                if (position < previousPosition) {
                    return false;
                }
                previousPosition = position;
            }
        }
        return true;
    }

    private boolean isCovered(long revision, Event event) {
        return watchedIntervals.stream().anyMatch(interval -> interval.covers(revision, event));
    }

    /// Returns all observed key-values by mod revision.
    Map<Long, Map<ByteString, KeyValue>> puts() {
        return puts;
    }

    // Recording

    private void add(Operation operation) {
        if (operation.outcome() instanceof Outcome.Succeeded(var response)) {
            long headerRevision = Requests.header(response).getRevision();
            observeRevision(headerRevision, operation.endNanos());
            var call = Call.of(operation);
            if (call != null && call.minRevision() == call.maxRevision()) {
                lastReadNanos.merge(call.minRevision(), call.startNanos(), Math::max);
            }
            add(operation.request(), response, headerRevision);
        }
    }

    private void observeRevision(long revision, long timeNanos) {
        firstObservedNanos.merge(revision, timeNanos, Math::min);
    }

    /// Records the key-values in a response.
    ///
    /// @param headerRevision the revision that the response reflects
    private void add(Message request, Message response, long headerRevision) {
        switch (response) {
            case RangeResponse rangeResponse
            when request instanceof RangeRequest range -> {
                long readRevision = range.getRevision() > 0 ? range.getRevision() : headerRevision;
                rangeResponse.getKvsList().forEach(kv -> observeKeyValue(kv, readRevision, range.getKeysOnly()));
            }
            case PutResponse put -> {
                if (put.hasPrevKv()) {
                    observeKeyValue(put.getPrevKv(), headerRevision - 1, false);
                }
            }
            case DeleteRangeResponse deleteResponse
            when request instanceof DeleteRangeRequest -> {
                for (var kv : deleteResponse.getPrevKvsList()) {
                    observeKeyValue(kv, headerRevision - 1, false);
                    deletions
                            .computeIfAbsent(headerRevision, _ -> new HashSet<>())
                            .add(kv.getKey());
                }
            }
            case TxnResponse txn when request instanceof TxnRequest txnRequest -> add(txnRequest, txn, headerRevision);
            default -> {}
        }
    }

    private void add(TxnRequest request, TxnResponse response, long headerRevision) {
        var ops = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        for (int i = 0; i < Math.min(ops.size(), response.getResponsesCount()); i++) {
            add(ops.get(i), response.getResponses(i), headerRevision);
        }
    }

    private void add(RequestOp op, ResponseOp response, long headerRevision) {
        if (op.hasRequestTxn()) {
            add(op.getRequestTxn(), response.getResponseTxn(), headerRevision);
        } else if (op.hasRequestRange()) {
            // The range may run between the transaction's own writes, and its header then has their revision. The keys
            // are known to be unchanged only up to the previous revision.
            var rangeResponse = response.getResponseRange();
            add(op.getRequestRange(), rangeResponse, rangeResponse.getHeader().getRevision() - 1);
        } else if (op.hasRequestPut()) {
            add(op.getRequestPut(), response.getResponsePut(), headerRevision);
        } else if (op.hasRequestDeleteRange()) {
            add(op.getRequestDeleteRange(), response.getResponseDeleteRange(), headerRevision);
        }
    }

    /// Records that a key-value was current at a revision.
    private void observeKeyValue(KeyValue kv, long readRevision, boolean withoutValue) {
        unchangedIntervals
                .computeIfAbsent(kv.getKey(), _ -> new ArrayList<>())
                .add(new UnchangedInterval(kv.getModRevision(), readRevision));
        if (!withoutValue) {
            puts.computeIfAbsent(kv.getModRevision(), _ -> new HashMap<>()).putIfAbsent(kv.getKey(), kv);
        }
    }

    private void add(Watch.WatchStream watchStream, boolean settled) {
        var request = watchStream.request();
        long startRevision = request.getStartRevision();
        long lastRevision = 0;
        for (var timedResponse : watchStream.responses()) {
            var response = timedResponse.response();
            if (response.getCreated() && startRevision <= 0) {
                startRevision = response.getHeader().getRevision() + 1;
            }
            observeRevision(response.getHeader().getRevision(), timedResponse.receivedNanos());
            if (ExpectedWatchStream.isBookmark(response)) {
                lastRevision = Math.max(lastRevision, response.getHeader().getRevision());
            }
            addOrder(response.getEventsList());
            for (var event : response.getEventsList()) {
                lastRevision = Math.max(lastRevision, event.getKv().getModRevision());
                observeRevision(event.getKv().getModRevision(), timedResponse.receivedNanos());
                add(event);
            }
        }
        if (settled && watchStream.end() == Watch.End.STILL_OPEN) {
            lastRevision = Operation.NEVER;
        }
        if (startRevision > 0 && lastRevision > 0) {
            watchedIntervals.add(new WatchedInterval(
                    ExpectedWatchStream.range(request),
                    Set.copyOf(request.getFiltersList()),
                    startRevision,
                    lastRevision));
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
                eventOrders.computeIfAbsent(revision, _ -> new HashSet<>()).add(order);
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
        firstObservedNanos.putIfAbsent(1L, Operation.NEVER);
        long earliest = Operation.NEVER;
        for (var entry : firstObservedNanos.descendingMap().entrySet()) {
            earliest = Math.min(earliest, entry.getValue());
            entry.setValue(earliest);
        }
    }
}

package dev.cetera.apply;

import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import dev.cetera.mvcc.RangeSummary;
import dev.cetera.schema.KeyValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Collects the key-values of a range request: those that pass its filters, in the requested order, up to its limit.
/// Holds at most limit + 1 of them, and stops early when the memory budget is exhausted. As in etcd, a sort target
/// without a sort order sorts only the key-values that the limit admits in key order. Confined to one thread.
final class RangeCollector implements Predicate<KeyValue> {
    private final RangeRequest request;
    private final long limit;
    private final ResponseMemoryBudget.Reservation reservation;
    private final @Nullable Predicate<KeyValue> filter;
    /// Whether the whole range must be scanned to find the first results in sort order.
    private final boolean scansAll;
    private final Comparator<KeyValue> order;
    /// The results so far. If the whole range is scanned, this is a heap with the last result in sort order at its
    /// head.
    private final Queue<KeyValue> results;
    private boolean more;

    /// @param reservation the memory reservation for the key-values of the response
    RangeCollector(RangeRequest request, ResponseMemoryBudget.Reservation reservation) {
        this.request = request;
        this.limit = request.getLimit() <= 0 ? Long.MAX_VALUE : request.getLimit();
        this.reservation = reservation;
        this.filter = filter(request);
        this.scansAll =
                !RangeExecutor.isInKeyOrder(request) && (request.getSortOrder() != SortOrder.NONE || filter != null);
        this.order = order(request);
        this.results = scansAll ? new PriorityQueue<>(order.reversed()) : new ArrayDeque<>();
    }

    /// Returns how many key-values to fetch, or 0 for all. Fetching one beyond the limit reveals whether there are
    /// more.
    long fetchLimit() {
        return scansAll || filter != null || limit == Long.MAX_VALUE ? 0 : limit + 1;
    }

    /// Accepts the next key-value in key order. Returns false if the scan can stop.
    @Override
    public boolean test(KeyValue candidate) {
        if (filter != null && !filter.test(candidate)) {
            return true;
        }
        var kv = request.getKeysOnly() && request.getSortTarget() != SortTarget.VALUE
                ? candidate.withoutValue()
                : candidate;
        if (scansAll && results.size() == limit && !evictLastFor(kv)) {
            return true;
        }
        return reservation.admits(kv) && results.add(kv) && (scansAll || results.size() <= limit);
    }

    /// Evicts the last result in sort order if `kv` sorts before it. Returns whether it did.
    private boolean evictLastFor(KeyValue kv) {
        more = true;
        boolean before = order.compare(kv, results.element()) < 0;
        if (before) {
            reservation.discard(results.remove());
        }
        return before;
    }

    /// Returns the result once the scan has finished.
    RangeExecutor.Ranged ranged(RangeSummary rangeSummary) {
        var kvs = new ArrayList<>(results);
        if (!RangeExecutor.isInKeyOrder(request)) {
            kvs.sort(order);
        }
        boolean truncated = kvs.size() > limit;
        var first = truncated ? kvs.subList(0, (int) limit) : kvs;
        if (request.getKeysOnly() && request.getSortTarget() == SortTarget.VALUE) {
            first = first.stream().map(KeyValue::withoutValue).toList();
        }
        return new RangeExecutor.Ranged(first, more || truncated, rangeSummary.count(), rangeSummary.revision());
    }

    /// Returns the requested sort order, with ties in key order.
    private static Comparator<KeyValue> order(RangeRequest request) {
        Comparator<KeyValue> order = switch (request.getSortTarget()) {
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> KeyValue::compareValue;
            case KEY, UNRECOGNIZED -> KeyValue::compareKey;
        };
        return (request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order)
                .thenComparing(KeyValue::compareKey);
    }

    static @Nullable Predicate<KeyValue> filter(RangeRequest request) {
        long minMod = request.getMinModRevision();
        long maxMod = request.getMaxModRevision();
        long minCreate = request.getMinCreateRevision();
        long maxCreate = request.getMaxCreateRevision();
        if (minMod == 0 && maxMod == 0 && minCreate == 0 && maxCreate == 0) {
            return null;
        }
        return kv -> (maxMod == 0 || kv.modRevision() <= maxMod)
                && (minMod == 0 || kv.modRevision() >= minMod)
                && (maxCreate == 0 || kv.createRevision() <= maxCreate)
                && (minCreate == 0 || kv.createRevision() >= minCreate);
    }
}

package dev.cetera.apply;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeRequest.SortTarget;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeCursor;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeSummary;
import dev.cetera.mvcc.Store;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/// Executes a range request against the store: fetch, filter, sort and truncate to the limit, in that order.
public final class RangeExecutor {
    /// A source of key-values: a point-in-time view of the store, or a transaction that sees its own writes.
    @FunctionalInterface
    public interface Source {
        /// See [dev.cetera.mvcc.View#range].
        Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> taker) throws IOException;
    }

    /// The result of a range request, in the stored encoding.
    ///
    /// @param kvs the key-values, without values for a keys-only request
    /// @param more whether the limit truncated the result
    /// @param count the number of keys in the range, before filters and limit
    /// @param revision the store revision at the time of the read
    public record Ranged(List<KeyValue> kvs, boolean more, long count, long revision) {}

    private RangeExecutor() {}

    /// Returns the complete result, or an error if it exceeds the memory budget.
    ///
    /// @param reservation the memory reservation for the key-values of the response
    public static Outcome<Ranged> range(
            Source source, RangeRequest request, ResponseMemoryBudget.Reservation reservation) throws IOException {
        var rangeCollector = new RangeCollector(request, reservation);
        var query = new RangeQuery(
                request.getKey().toByteArray(),
                request.getRangeEnd().toByteArray(),
                request.getRevision(),
                rangeCollector.fetchLimit(),
                request.getCountOnly() ? RangeQuery.Projection.COUNT : RangeQuery.Projection.KEY_VALUES);
        return switch (source.range(query, rangeCollector)) {
            case Outcome.Refused<RangeSummary>(var reason) -> new Outcome.Refused<>(reason);
            case Outcome.Done<RangeSummary>(var rangeSummary) ->
                reservation.isExceeded()
                        ? new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE)
                        : new Outcome.Done<>(rangeCollector.ranged(rangeSummary));
        };
    }

    /// Opens a cursor that reads a result of any size incrementally. The caller must close it.
    ///
    /// @param request must satisfy [#isInKeyOrder] and not be count-only
    /// @param keep see [Store#list]
    public static Outcome<RangeCursor> list(Store store, RangeRequest request, long keep) throws IOException {
        var query = new RangeQuery(
                request.getKey().toByteArray(),
                request.getRangeEnd().toByteArray(),
                request.getRevision(),
                request.getLimit(),
                RangeQuery.Projection.KEY_VALUES);
        return store.list(query, shape(request), keep);
    }

    private static RangeCursor.Shape shape(RangeRequest request) {
        var keep = RangeCollector.filter(request);
        var keysOnly = request.getKeysOnly();
        if (keep == null) {
            return keysOnly ? KeyValue::withoutValue : RangeCursor.Shape.AS_STORED;
        }
        return kv -> !keep.test(kv) ? null : keysOnly ? kv.withoutValue() : kv;
    }

    /// Returns the maximum number of key-values to read, or 0 for the whole range. The limit does not bound the
    /// scan of a request that sorts or filters.
    public static long mostRead(RangeRequest request) {
        boolean all = RangeCollector.filter(request) != null
                || (request.getSortOrder() != SortOrder.NONE && !isInKeyOrder(request));
        return all ? 0 : Math.max(0, request.getLimit());
    }

    /// Returns whether the request asks for ascending key order, which needs no sorting.
    public static boolean isInKeyOrder(RangeRequest request) {
        return request.getSortTarget() == SortTarget.KEY && request.getSortOrder() != SortOrder.DESCEND;
    }
}

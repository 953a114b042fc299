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
    /// Where key-values come from: one moment of the store, or a transaction that sees its own changes.
    @FunctionalInterface
    public interface Source {
        /// As [dev.cetera.mvcc.View#range].
        Outcome<RangeSummary> range(RangeQuery query, Predicate<KeyValue> taker) throws IOException;
    }

    /// The answer in stored form.
    ///
    /// @param kvs      without values when the request wants keys only
    /// @param more     whether the limit cut something off
    /// @param count    keys in the range, before filters and limit
    /// @param revision of the store when it was read
    public record Ranged(List<KeyValue> kvs, boolean more, long count, long revision) {}

    private RangeExecutor() {}

    /// Answers as a whole, or refuses because there is no room for that.
    ///
    /// @param reservation for the key-values of the answer
    public static Outcome<Ranged> range(
            Source source, RangeRequest request, ResponseMemoryBudget.Reservation reservation) throws IOException {
        var rangeCollector = new RangeCollector(request, reservation);
        var query = new RangeQuery(
                request.getKey().toByteArray(),
                request.getRangeEnd().toByteArray(),
                request.getRevision(),
                rangeCollector.fetches(),
                request.getCountOnly() ? RangeQuery.Projection.COUNT : RangeQuery.Projection.KEY_VALUES);
        return switch (source.range(query, rangeCollector)) {
            case Outcome.Refused<RangeSummary>(var why) -> new Outcome.Refused<>(why);
            case Outcome.Done<RangeSummary>(var rangeSummary) ->
                reservation.isExceeded()
                        ? new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE)
                        : new Outcome.Done<>(rangeCollector.ranged(rangeSummary));
        };
    }

    /// Answers of any length, to be read piece by piece. The caller closes it.
    ///
    /// @param request one that [#isInKeyOrder], and wants more than a count
    /// @param keep    as of [Store#list]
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
        var bare = request.getKeysOnly();
        if (keep == null) {
            return bare ? KeyValue::withoutValue : RangeCursor.Shape.AS_STORED;
        }
        return kv -> !keep.test(kv) ? null : bare ? kv.withoutValue() : kv;
    }

    /// How many key-values have to be read at most, 0 for all in the range: a limit means little to a request that
    /// sorts or filters.
    public static long mostRead(RangeRequest request) {
        boolean all = RangeCollector.filter(request) != null
                || (request.getSortOrder() != SortOrder.NONE && !isInKeyOrder(request));
        return all ? 0 : Math.max(0, request.getLimit());
    }

    /// Whether the store answers in the request's order by itself.
    public static boolean isInKeyOrder(RangeRequest request) {
        return request.getSortTarget() == SortTarget.KEY && request.getSortOrder() != SortOrder.DESCEND;
    }
}

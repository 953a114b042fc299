package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeRequest.SortOrder;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;

/// The model of a range request: fetch, filter, sort, truncate. Ties keep key order, which is one of the orders that
/// etcd allows.
final class RangeModel {
    private RangeModel() {}

    static RangeResponse evaluate(SortedTree<ByteString, KeyValue> keys, RangeRequest request, long revision) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        var matches = keys.between(range.start(), range.end());
        var response =
                RangeResponse.newBuilder().setHeader(State.header(revision)).setCount(matches.size());
        if (request.getCountOnly()) {
            return response.build();
        }
        long limit = request.getLimit();
        var results = new ArrayList<>(
                matches.stream().filter(kv -> passesFilters(request, kv)).toList());
        boolean sorted = request.getSortOrder() != SortOrder.NONE;
        if (!sorted && limit > 0 && results.size() == matches.size() && !hasFilters(request)) {
            // With a sort target but no sort order, etcd sorts only the first `limit + 1` keys.
            results = new ArrayList<>(results.subList(0, (int) Math.min(results.size(), limit + 1)));
        }
        results.sort(order(request));
        boolean more = limit > 0 && results.size() > limit;
        for (var kv : more ? results.subList(0, (int) limit) : results) {
            response.addKvs(request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv);
        }
        return response.setMore(more).build();
    }

    private static boolean hasFilters(RangeRequest request) {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }

    private static boolean passesFilters(RangeRequest request, KeyValue kv) {
        return isWithin(request.getMinModRevision(), kv.getModRevision(), request.getMaxModRevision())
                && isWithin(request.getMinCreateRevision(), kv.getCreateRevision(), request.getMaxCreateRevision());
    }

    /// Returns whether the number is within the inclusive bounds, where 0 means unbounded.
    private static boolean isWithin(long min, long number, long max) {
        return (min == 0 || min <= number) && (max == 0 || number <= max);
    }

    private static Comparator<KeyValue> order(RangeRequest request) {
        var byteOrder = ByteString.unsignedLexicographicalComparator();
        Comparator<KeyValue> order = switch (request.getSortTarget()) {
            case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
            case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
            case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
            case VALUE -> Comparator.comparing(KeyValue::getValue, byteOrder);
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, byteOrder);
        };
        return request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order;
    }
}

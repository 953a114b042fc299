package dev.cetera.mvcc;

import dev.cetera.index.KeyVersion;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Which key-values of a range a response has, in which order and in which form.
///
/// @param query its limit applies last, after the filter and the sort
/// @param filter null to include all keys
public record RangeSpec(
        RangeQuery query, Order order, @Nullable Predicate<KeyVersion> filter, boolean keysOnly) {
    public enum Target {
        KEY,
        VERSION,
        CREATE_REVISION,
        MOD_REVISION,
        VALUE
    }

    /// A sort order. Ties are in ascending key order.
    ///
    /// @param candidates only this many keys, the first in key order, are sorted
    public record Order(Target target, boolean descending, long candidates) {
        public static final Order BY_KEY = new Order(Target.KEY, false, Long.MAX_VALUE);
    }

    /// Returns the key-values of a query as they are stored, in key order.
    public static RangeSpec of(RangeQuery query) {
        return new RangeSpec(query, Order.BY_KEY, null, false);
    }

    boolean needsSort() {
        return order.target != Target.KEY;
    }

    /// Returns the most keys that a read visits, or [Long#MAX_VALUE] for the whole range.
    public long maxVisited() {
        if (query.maxKeyValues() == 0) {
            return 0;
        }
        return filter != null ? Long.MAX_VALUE : needsSort() ? order.candidates : query.maxKeyValues();
    }
}

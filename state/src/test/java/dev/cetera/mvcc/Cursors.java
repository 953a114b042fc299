package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;

/// Helpers for tests of [RangeCursor].
final class Cursors {
    private Cursors() {}

    /// @param memoryBytes the memory for a sort, and also the spare memory
    static Outcome<RangeCursor> openAndMeasure(Store store, RangeSpec spec, long maxInlineBytes, long memoryBytes)
            throws IOException {
        var outcome = RangeCursor.open(store, spec);
        if (outcome instanceof Outcome.Success<RangeCursor>(var cursor)) {
            cursor.measure(maxInlineBytes, memoryBytes, () -> {}, new FixedSpareMemory(memoryBytes));
        }
        return outcome;
    }

    /// Returns a sort order without its rule for ties, which a stable sort of key-values in key order follows.
    static Comparator<KeyValue> comparator(RangeSpec.Order order) {
        Comparator<KeyValue> ascending = switch (order.target()) {
            case KEY -> Comparator.comparing(KeyValue::key, Arrays::compareUnsigned);
            case VERSION -> Comparator.comparingLong(KeyValue::version);
            case CREATE_REVISION -> Comparator.comparingLong(KeyValue::createRevision);
            case MOD_REVISION -> Comparator.comparingLong(KeyValue::modRevision);
            case VALUE -> Comparator.comparing(KeyValue::value, Arrays::compareUnsigned);
        };
        return order.descending() ? ascending.reversed() : ascending;
    }
}

package dev.cetera.mvcc;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A query for a key range at a revision, with a limit.
///
/// @param end empty for a single key, a single zero byte for all keys from `key` on, otherwise the exclusive end
/// @param revision 0 or less for the latest
/// @param limit the maximum number of key-values to return; 0 or less for all
public record RangeQuery(byte[] key, byte[] end, long revision, long limit, Projection projection) {
    /// What a query returns in addition to the key count.
    public enum Projection {
        KEY_VALUES,
        /// Key-values with only their revisions and version, which the index holds.
        NUMBERS,
        COUNT
    }

    private static final byte[] NO_END = {};

    public static RangeQuery singleKey(byte[] key) {
        return new RangeQuery(key, NO_END, 0, 0, Projection.KEY_VALUES);
    }

    public static RangeQuery between(byte[] key, byte[] end) {
        return new RangeQuery(key, end, 0, 0, Projection.KEY_VALUES);
    }

    public RangeQuery atRevision(long newRevision) {
        return new RangeQuery(key, end, newRevision, limit, projection);
    }

    public RangeQuery withLimit(long newLimit) {
        return new RangeQuery(key, end, revision, newLimit, projection);
    }

    public RangeQuery numbersOnly() {
        return new RangeQuery(key, end, revision, limit, Projection.NUMBERS);
    }

    public RangeQuery countOnly() {
        return new RangeQuery(key, end, revision, limit, Projection.COUNT);
    }

    boolean isOneKey() {
        return end.length == 0;
    }

    /// Returns the exclusive end of the range, or null if it is unbounded.
    byte @Nullable [] exclusiveEnd() {
        return exclusiveEnd(key, end);
    }

    static byte @Nullable [] exclusiveEnd(byte[] key, byte[] end) {
        if (end.length == 0) {
            return Arrays.copyOf(key, key.length + 1);
        }
        return end.length == 1 && end[0] == 0 ? null : end;
    }

    long maxKeyValues() {
        return projection == Projection.COUNT ? 0 : limit <= 0 ? Long.MAX_VALUE : limit;
    }
}

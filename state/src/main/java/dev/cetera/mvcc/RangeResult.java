package dev.cetera.mvcc;

import dev.cetera.schema.KeyValue;
import java.util.List;

/// The result of a range query.
///
/// @param kvs in key order, truncated to the limit
/// @param count the number of keys in the range, before the limit
/// @param revision the store revision at the time of the read, regardless of the requested revision
public record RangeResult(List<KeyValue> kvs, long count, long revision) {}

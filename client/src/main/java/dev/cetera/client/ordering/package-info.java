/// Monotonic reads. [OrderedKV] tracks the highest revision that it has seen, and retries on another member when a
/// response is older.
@NullMarked
package dev.cetera.client.ordering;

import org.jspecify.annotations.NullMarked;

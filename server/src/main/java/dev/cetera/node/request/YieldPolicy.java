package dev.cetera.node.request;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Decides whether the worker of a streamed response yields the processor after a chunk. That worker and an event loop
/// wake each other for every chunk, so when no processor is idle, small requests wait behind them. Yielding slows the
/// response, and is therefore done only if it is large and the member has other work. Thread-safe.
///
/// @param requests a number that grows with each request that the member receives or applies
record YieldPolicy(LongSupplier requests) {
    /// The largest response that never yields. It exceeds one value under the default request limit.
    static final long MAX_EXEMPT_BYTES = 2 << 20;

    /// Returns the condition for a response that starts now.
    BooleanSupplier forResponse(long bytes) {
        if (bytes <= MAX_EXEMPT_BYTES) {
            return () -> false;
        }
        long requestsAtStart = requests.getAsLong();
        return () -> requests.getAsLong() != requestsAtStart;
    }
}

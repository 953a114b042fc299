package dev.cetera.proxy.grpc.watch;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;

/// The memory bounds of watch coalescing. Immutable.
///
/// @param watchBufferBytes the size of the events that one upstream watch buffers for slow watchers, excluding its
///     latest response
/// @param budgetBytes the limit that applies separately to all buffered events, all unsent responses, and all watchers
/// @param fragmentBytes the size above which a response is split for a watcher that accepts fragments
public record WatchLimits(long watchBufferBytes, long budgetBytes, int fragmentBytes) {
    /// Returns the limits of the [HeapPlan].
    public static WatchLimits ofHeap(int fragmentBytes) {
        return new WatchLimits(16 << 20, HeapPlan.CURRENT.bytes(Budget.PROXY_WATCH), fragmentBytes);
    }
}

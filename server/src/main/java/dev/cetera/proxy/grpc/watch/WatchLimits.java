package dev.cetera.proxy.grpc.watch;

/// The memory bounds of watch coalescing. Immutable.
///
/// @param watchBufferBytes the events that one upstream watch keeps for slow watchers, beside its latest response
/// @param budgetBytes the limit, each for itself, of all buffered events, of all unsent responses, and of all watchers
/// @param fragmentBytes the size above which a response is split for a watcher that accepts fragments
public record WatchLimits(long watchBufferBytes, long budgetBytes, int fragmentBytes) {
    /// Each budget is an eighth of the heap.
    public static WatchLimits ofHeap(int fragmentBytes) {
        return new WatchLimits(16 << 20, Runtime.getRuntime().maxMemory() / 8, fragmentBytes);
    }
}

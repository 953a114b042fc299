package dev.cetera.watch;

/// Limits the memory that the events of one round or page use in addition to the changes themselves: previous values,
/// and the copies of short events that each response holds. Summed over all watchers, these could exceed the heap for a
/// single delete. Confined to one thread.
final class EventBudget {
    private long remainingBytes;

    EventBudget(long bytes) {
        this.remainingBytes = bytes;
    }

    /// Reserves bytes. Returns false and reserves nothing if they are not available.
    boolean tryReserve(long bytes) {
        if (bytes > remainingBytes) {
            return false;
        }
        remainingBytes -= bytes;
        return true;
    }

    /// Resets the budget for the next round.
    void reset(long bytes) {
        remainingBytes = bytes;
    }
}

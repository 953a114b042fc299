package dev.cetera.watch;

/// Limits the memory that the events of one round or page use in addition to the changes themselves: previous values,
/// and the copies of short events that each response holds. Summed over all watchers, these could exceed the heap for a
/// single delete. Confined to one thread.
final class EventBudget {
    private long remaining;

    EventBudget(long bytes) {
        this.remaining = bytes;
    }

    /// Reserves bytes. Returns false and reserves nothing if they are not available.
    boolean tryReserve(long bytes) {
        if (bytes > remaining) {
            return false;
        }
        remaining -= bytes;
        return true;
    }

    /// Resets the budget for the next round.
    void renew(long bytes) {
        remaining = bytes;
    }
}

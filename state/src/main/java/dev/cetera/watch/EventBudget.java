package dev.cetera.watch;

/// What the events of one round or page may take beside the changes themselves: previous values, and copies of
/// short events, which each response has its own of. One deletion may have more of them for all watchers together
/// than the heap has room for. Confined.
final class EventBudget {
    private long left;

    EventBudget(long bytes) {
        this.left = bytes;
    }

    /// Takes so many bytes, or none when they are not there.
    boolean tryTake(long bytes) {
        if (bytes > left) {
            return false;
        }
        left -= bytes;
        return true;
    }

    void giveBack(long bytes) {
        left += bytes;
    }

    /// For the next round.
    void renew(long bytes) {
        left = bytes;
    }
}

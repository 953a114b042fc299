package dev.cetera.http2;

import dev.cetera.memory.StallClock;

/// Decides when a stream whose client does not read must end, by the kind of its call. No stream ends while nothing is
/// in demand.
enum StallPolicy {
    /// A response that holds only unsent bytes.
    RESPONSE,
    /// A response that may also hold a view of the store or a file.
    TRANSFER,
    /// It holds little memory, and a Go client reopens its window only after several MiB.
    BACKUP,
    /// Watch events have their own budget, whose owner ends the stream.
    BIDIRECTIONAL,
    /// A watch in the middle of a large revision.
    BIDIRECTIONAL_TRANSFER;

    /// @param idleNanos for how long the stream has waited for its client
    /// @param isMemoryNeeded see [dev.cetera.memory.UnsentBudget#isContended]
    /// @param areViewsNeeded see [dev.cetera.memory.UnsentAccount#areViewsNeeded]
    boolean mustEnd(long idleNanos, long timeoutNanos, boolean isMemoryNeeded, boolean areViewsNeeded) {
        boolean endsForMemory = isMemoryNeeded && idleNanos >= StallClock.READ_STALL_NANOS;
        boolean endsForView = areViewsNeeded && idleNanos >= timeoutNanos;
        return switch (this) {
            case RESPONSE -> endsForMemory;
            case TRANSFER -> endsForMemory || endsForView;
            case BACKUP -> endsForView || (isMemoryNeeded && idleNanos >= timeoutNanos);
            case BIDIRECTIONAL -> false;
            case BIDIRECTIONAL_TRANSFER -> endsForView;
        };
    }

    /// Returns the policy while the call holds a view of the store or a file.
    StallPolicy inTransfer() {
        return switch (this) {
            case RESPONSE -> TRANSFER;
            case BIDIRECTIONAL -> BIDIRECTIONAL_TRANSFER;
            case TRANSFER, BACKUP, BIDIRECTIONAL_TRANSFER -> this;
        };
    }
}

package dev.cetera.node;

import org.jspecify.annotations.Nullable;

/// Receives the times that one request spends in the stages of a member, from any thread.
public interface StageListener {
    /// The listener of the request that the current thread starts. It is bound only for a request that is traced.
    ScopedValue<StageListener> CURRENT = ScopedValue.newInstance();

    /// Reports a stage that has ended. The times are those of the member's monotonic clock.
    void stageEnded(String name, long startNanos, long endNanos);

    static @Nullable StageListener current() {
        return CURRENT.isBound() ? CURRENT.get() : null;
    }
}

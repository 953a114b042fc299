package dev.cetera.node;

import java.util.function.BooleanSupplier;

/// The call on whose behalf a read runs. Thread-safe.
///
/// @param connection equal for the calls of one connection, which share a turn
public record CallOrigin(Object connection, BooleanSupplier isCancelled) {
    /// The origin of work that has no call, or does not end with it.
    public static final CallOrigin NONE = new CallOrigin("none", () -> false);
}

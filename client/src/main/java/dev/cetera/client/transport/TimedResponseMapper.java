package dev.cetera.client.transport;

/// Makes a result of an answer for which it matters when it was asked for.
@FunctionalInterface
public interface TimedResponseMapper<A, R> {
    /// The result, once there is an answer.
    ///
    /// @param sentNanos [System#nanoTime] before the attempt left that was answered
    R of(A answer, long sentNanos);
}

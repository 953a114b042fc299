package dev.cetera.client.transport;

/// Maps a response to a result that depends on when the request was sent.
@FunctionalInterface
public interface TimedResponseMapper<A, R> {
    /// The result, once there is an answer.
    ///
    /// @param sentNanos [System#nanoTime] before the attempt left that was answered
    R of(A answer, long sentNanos);
}

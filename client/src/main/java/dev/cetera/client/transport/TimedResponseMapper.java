package dev.cetera.client.transport;

/// Maps a response to a result that depends on when the request was sent.
@FunctionalInterface
public interface TimedResponseMapper<A, R> {
    /// Returns the result for a response.
    ///
    /// @param sentNanos [System#nanoTime] before the successful attempt was sent
    R map(A response, long sentNanos);
}

package dev.cetera.client.transport;

/// Determines when a failed request may be retried.
public enum RetryPolicy {
    /// Whenever the member or the way to it was not available: doing it twice is as good as once.
    ALWAYS,
    /// Only if it surely has not left this process: it might be done twice.
    IF_NOT_SENT
}

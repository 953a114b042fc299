package dev.cetera.client.call;

/// Determines when a failed request may be retried.
public enum RetryPolicy {
    /// The request is idempotent, and is retried whenever the member or the connection was unavailable.
    ALWAYS,
    /// The request is not idempotent, and is retried only if no member can have executed it.
    IF_NOT_SENT
}

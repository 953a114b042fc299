package dev.cetera.client;

import dev.cetera.client.EtcdException.Fate;

/// The caller's deadline expired. The message is "context deadline exceeded". If no endpoint was connected at that
/// time, the cause is a [ConnectionException] that names each endpoint and why it could not be reached.
public final class DeadlineException extends EtcdException {
    private static final long serialVersionUID = 1;

    DeadlineException(Fate fate) {
        super(Code.DEADLINE_EXCEEDED, "context deadline exceeded", fate);
    }

    /// Creates an instance for code that does its own waiting, such as the concurrency recipes.
    public static DeadlineException of(Fate fate) {
        return new DeadlineException(fate);
    }
}

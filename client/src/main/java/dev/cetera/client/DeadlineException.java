package dev.cetera.client;

/// The caller's deadline expired. The message is "context deadline exceeded".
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

package dev.cetera.client;

/// The caller canceled the call, by an interrupt or by canceling a future. The message is "context canceled".
public final class CanceledException extends EtcdException {
    private static final long serialVersionUID = 1;

    CanceledException(Fate fate) {
        super(Code.CANCELED, "context canceled", fate);
    }

    /// Creates an instance for code that does its own waiting, such as the concurrency recipes.
    public static CanceledException of(Fate fate) {
        return new CanceledException(fate);
    }
}

package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// The future of a call's response. Completing it early, by `cancel`, a timeout or an explicit result, cancels the
/// in-flight work before any dependent is notified, so that a late request does not undo what the dependents do next.
///
/// Futures derived with `thenApply` and similar methods are independent: completing one cancels nothing.
public abstract class CallFuture<T> extends CompletableFuture<T> {
    /// Set by a caller that completes the future early. The call's own result is then ignored.
    private volatile boolean abandoned;

    /// Cancels the in-flight work, if any. Its resulting failure is ignored.
    protected abstract void cancelInFlight();

    /// Lends the thread of a blocked caller to the call until it is done. By default it returns at once.
    public void workUntilDone() throws InterruptedException {}

    /// Returns whether the future is complete or being canceled, so that no more work is needed.
    public final boolean isDoneOrAbandoned() {
        return abandoned || isDone();
    }

    /// Completes the future with the call's result, unless it was canceled.
    public final void succeed(T result) {
        if (!abandoned) {
            super.complete(result);
        }
    }

    /// Completes the future with the call's failure, unless it was canceled.
    public final void fail(Throwable cause) {
        if (!abandoned) {
            super.completeExceptionally(cause);
        }
    }

    @Override
    public boolean complete(T value) {
        return completeEarly(() -> super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable cause) {
        return completeEarly(() -> super.completeExceptionally(cause));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return completeEarly(() -> super.cancel(mayInterruptIfRunning));
    }

    private boolean completeEarly(BooleanSupplier completion) {
        if (!isDone()) {
            abandoned = true;
            try {
                cancelInFlight();
            } catch (Throwable e) {
                // Canceling can fail for lack of memory. The future must complete anyway.
            }
        }
        return completion.getAsBoolean();
    }
}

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
    protected abstract void giveUp();

    /// Returns whether the future is complete or being canceled, so that no more work is needed.
    public final boolean isOver() {
        return abandoned || isDone();
    }

    /// Completes the future with the call's result, unless it was canceled.
    public final void succeed(T answer) {
        if (!abandoned) {
            super.complete(answer);
        }
    }

    /// Completes the future with the call's failure, unless it was canceled.
    public final void fail(Throwable why) {
        if (!abandoned) {
            super.completeExceptionally(why);
        }
    }

    @Override
    public boolean complete(T value) {
        return completeEarly(() -> super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable why) {
        return completeEarly(() -> super.completeExceptionally(why));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return completeEarly(() -> super.cancel(mayInterruptIfRunning));
    }

    private boolean completeEarly(BooleanSupplier end) {
        if (!isDone()) {
            abandoned = true;
            try {
                giveUp();
            } catch (Throwable e) {
                // Canceling can fail for lack of memory. The future must complete anyway.
            }
        }
        return end.getAsBoolean();
    }
}

package dev.cetera.client.transport;

import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// The future of a call's response. Completing it early, by `cancel`, a timeout or an explicit result, cancels the
/// in-flight work before any dependent is notified, so that a late request does not undo what the dependents do next.
///
/// Futures derived with `thenApply` and similar methods are independent: completing one cancels nothing.
public abstract class CallFuture<T> extends CompletableFuture<T> {
    /// Whoever sets it ends the future, and nothing is done for it any more.
    private volatile boolean givenUp;

    /// Ends what is under way, if anything is; what that says of its end is not heard.
    protected abstract void giveUp();

    /// Whether nothing more need be done for it.
    public final boolean isOver() {
        return givenUp || isDone();
    }

    /// Ends it with its answer, unless it is given up.
    public final void succeed(T answer) {
        if (!givenUp) {
            super.complete(answer);
        }
    }

    /// Ends it without an answer, unless it is given up.
    public final void fail(Throwable why) {
        if (!givenUp) {
            super.completeExceptionally(why);
        }
    }

    @Override
    public boolean complete(T value) {
        return endSooner(() -> super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable why) {
        return endSooner(() -> super.completeExceptionally(why));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return endSooner(() -> super.cancel(mayInterruptIfRunning));
    }

    private boolean endSooner(BooleanSupplier end) {
        if (!isDone()) {
            givenUp = true;
            try {
                giveUp();
            } catch (Throwable e) {
                // There may be no memory for it. Those who wait must hear of the end all the same.
            }
        }
        return end.getAsBoolean();
    }
}

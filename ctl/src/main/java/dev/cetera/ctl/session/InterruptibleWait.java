package dev.cetera.ctl.session;

import dev.cetera.client.CanceledException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;

/// Defines how signals interrupt a waiting command.
public final class InterruptibleWait {
    private InterruptibleWait() {}

    /// The reason that a wait ended.
    public enum Reason {
        SIGNAL,
        COMPLETED
    }

    /// Waits until a signal arrives or `future` completes. Returns immediately if a signal has already arrived.
    public static Reason untilSignalOr(CompletableFuture<?> future) {
        var reason = new CompletableFuture<Reason>();
        try (var _ = Signals.onSignal(() -> reason.complete(Reason.SIGNAL))) {
            var _ = future.whenComplete((result, failure) -> reason.complete(Reason.COMPLETED));
            return reason.get();
        } catch (CanceledException | InterruptedException e) {
            return Reason.SIGNAL;
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /// A blocking operation.
    public interface Step<T> {
        T run() throws CommandException, IOException, InterruptedException;
    }

    /// Runs a step that a signal interrupts. The thread is never interrupted after the step, so that it can release
    /// its resources.
    public static <T> T interruptibly(Step<T> step) throws CommandException, IOException, InterruptedException {
        var thread = Thread.currentThread();
        var mayInterrupt = new Semaphore(1);
        var signals = Signals.onSignal(() -> {
            if (mayInterrupt.tryAcquire()) {
                thread.interrupt();
                mayInterrupt.release();
            }
        });
        try {
            return step.run();
        } finally {
            signals.close();
            mayInterrupt.acquireUninterruptibly();
            var _ = Thread.interrupted();
        }
    }

    /// Runs a step that must complete: a signal ends the process only afterward. The step is not started if a
    /// signal has already arrived.
    public static <T> T uninterruptibly(Step<T> step) throws CommandException, IOException, InterruptedException {
        var finished = new Semaphore(0);
        var signals = Signals.onSignal(finished::acquireUninterruptibly);
        try {
            return step.run();
        } finally {
            finished.release();
            signals.close();
        }
    }
}

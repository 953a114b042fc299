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
    public enum End {
        SIGNAL,
        LOST
    }

    /// Waits until a signal arrives or `lost` completes. Returns immediately if a signal has already arrived.
    public static End untilSignalOr(CompletableFuture<?> lost) {
        var end = new CompletableFuture<End>();
        try (var _ = Signals.on(() -> end.complete(End.SIGNAL))) {
            var _ = lost.whenComplete((why, failure) -> end.complete(End.LOST));
            return end.get();
        } catch (CanceledException | InterruptedException e) {
            return End.SIGNAL;
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /// A blocking operation.
    public interface Step<T> {
        T take() throws CommandException, IOException, InterruptedException;
    }

    /// Runs a step that a signal interrupts. The thread is never interrupted after the step, so that it can release
    /// its resources.
    public static <T> T interruptibly(Step<T> what) throws CommandException, IOException, InterruptedException {
        var self = Thread.currentThread();
        var mayInterrupt = new Semaphore(1);
        var signals = Signals.on(() -> {
            if (mayInterrupt.tryAcquire()) {
                self.interrupt();
                mayInterrupt.release();
            }
        });
        try {
            return what.take();
        } finally {
            signals.close();
            mayInterrupt.acquireUninterruptibly();
            var _ = Thread.interrupted();
        }
    }

    /// Runs a step that must complete: a signal ends the process only afterward. The step is not started if a
    /// signal has already arrived.
    public static <T> T undisturbed(Step<T> what) throws CommandException, IOException, InterruptedException {
        var done = new Semaphore(0);
        var signals = Signals.on(done::acquireUninterruptibly);
        try {
            return what.take();
        } finally {
            done.release();
            signals.close();
        }
    }
}

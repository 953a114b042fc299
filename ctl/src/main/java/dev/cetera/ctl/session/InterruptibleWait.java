package dev.cetera.ctl.session;

import dev.cetera.client.CanceledException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;

/// Defines how signals interrupt a waiting command.
public final class InterruptibleWait {
    private InterruptibleWait() {}

    /// What ended a wait.
    public enum End {
        SIGNAL,
        LOST
    }

    /// Until a signal comes, which may have been before this, or `lost` is done.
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

    /// Something that may take long.
    public interface Step<T> {
        T take() throws CommandException, IOException, InterruptedException;
    }

    /// Does what a signal interrupts. It interrupts nothing after that: then the thread has things to give back.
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

    /// Does what must not be left half done: a signal ends the program only after it. It is not begun if one has come
    /// already.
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

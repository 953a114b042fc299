package dev.cetera.ctl.snapshot;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// A step that runs on a thread of its own, which does not keep the process alive. Thread-safe.
record Background<T>(FutureTask<T> task) {
    static <T> Background<T> start(String name, Callable<T> step) {
        var task = new FutureTask<>(step);
        Thread.ofPlatform().name(name).daemon().start(task);
        return new Background<>(task);
    }

    /// Returns the step's result, or throws its failure.
    T await() throws IOException {
        try {
            return task.get();
        } catch (ExecutionException e) {
            var cause = e.getCause() == null ? e : e.getCause();
            Throwables.throwIfInstanceOf(cause, IOException.class);
            Throwables.throwIfUnchecked(cause);
            throw new IOException(cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }
}

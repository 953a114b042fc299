package dev.cetera.lab.differential;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// The results of one action in the two clusters.
record Both<T>(T mixed, T reference) {
    interface Action<T> {
        T run() throws IOException, InterruptedException;
    }

    /// Runs two actions in parallel, and waits for both. If both fail, the failure of the all-Go cluster is thrown.
    static <T> Both<T> run(Action<T> inMixed, Action<T> inReference) {
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<T> mixed = executor.submit(inMixed::run);
            T reference = inReference.run();
            return new Both<>(mixed.get(), reference);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
        }
    }
}

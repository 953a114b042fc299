package dev.cetera.lab.differential;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// The results of one action in the two clusters.
record ResultPair<T>(T mixed, T reference) {
    interface Action<T> {
        T run() throws IOException, InterruptedException;
    }

    /// Runs two actions in parallel, and waits for both. If both fail, the failure of the all-Go cluster is thrown.
    static <T> ResultPair<T> run(Action<T> mixedAction, Action<T> referenceAction) {
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<T> mixed = executor.submit(mixedAction::run);
            T reference = referenceAction.run();
            return new ResultPair<>(mixed.get(), reference);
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

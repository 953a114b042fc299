package dev.cetera.lab.load;

import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// Counts the responses of any number of calls, for a thread that waits for them. Thread-safe.
final class Responses<T> implements StreamObserver<T> {
    /// The longest time without a response.
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Semaphore permits = new Semaphore(0);
    private final ToIntFunction<T> weigher;
    private volatile @Nullable Throwable failure;

    /// @param weigher returns what a response counts as, or throws if it is wrong
    Responses(ToIntFunction<T> weigher) {
        this.weigher = weigher;
    }

    /// Waits for `amount` beyond those that earlier calls waited for. Throws if a call has failed.
    void await(int amount) {
        try {
            for (int i = 0; i < amount && failure == null; i++) {
                if (!permits.tryAcquire(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                    throw new IllegalStateException("no response for " + TIMEOUT.toSeconds() + " s");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CompletionException(e);
        }
        if (failure != null) {
            throw new CompletionException(failure);
        }
    }

    @Override
    public void onNext(T response) {
        try {
            permits.release(weigher.applyAsInt(response));
        } catch (IllegalStateException e) {
            onError(e);
        }
    }

    @Override
    public synchronized void onError(Throwable error) {
        if (failure == null) {
            failure = error;
            permits.release();
        }
    }

    @Override
    public void onCompleted() {
        // Only responses count.
    }
}

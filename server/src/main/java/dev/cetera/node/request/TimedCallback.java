package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Callback;

/// Reports the time from its creation to its completion, then completes another callback. Immutable.
final class TimedCallback<T> implements Callback<T> {
    /// Receives the measurement.
    @FunctionalInterface
    interface Observer {
        void observe(boolean success, long nanos);
    }

    private final Callback<T> delegate;
    private final TimeSource time;
    private final Observer observer;
    private final long startNanos;

    TimedCallback(Callback<T> delegate, TimeSource time, Observer observer) {
        this.delegate = delegate;
        this.time = time;
        this.observer = observer;
        this.startNanos = time.nanos();
    }

    @Override
    public void onSuccess(T value) {
        observer.observe(true, time.nanos() - startNanos);
        delegate.onSuccess(value);
    }

    @Override
    public void onError(Refusal refusal) {
        observer.observe(false, time.nanos() - startNanos);
        delegate.onError(refusal);
    }
}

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

    private final Callback<T> next;
    private final TimeSource time;
    private final Observer observer;
    private final long began;

    TimedCallback(Callback<T> next, TimeSource time, Observer observer) {
        this.next = next;
        this.time = time;
        this.observer = observer;
        this.began = time.nanos();
    }

    @Override
    public void done(T value) {
        observer.observe(true, time.nanos() - began);
        next.done(value);
    }

    @Override
    public void refused(Refusal why) {
        observer.observe(false, time.nanos() - began);
        next.refused(why);
    }
}

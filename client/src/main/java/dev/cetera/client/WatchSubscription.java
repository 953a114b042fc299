package dev.cetera.client;

import java.util.concurrent.Flow;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Delivers a watcher's batches to a subscriber according to the rules of [Flow]. Confined to its serial executor.
final class WatchSubscription implements Flow.Subscription {
    private final Flow.Subscriber<? super WatchBatch> subscriber;
    private final SerialExecutor serial;
    private volatile @Nullable Watcher watcher;
    private volatile boolean canceled;
    private long demand;
    private boolean subscribed;
    private boolean ended;

    WatchSubscription(Flow.Subscriber<? super WatchBatch> subscriber, SerialExecutor serial) {
        this.subscriber = subscriber;
        this.serial = serial;
    }

    void start(Function<Runnable, Watcher> factory) {
        serial.execute(() -> {
            subscriber.onSubscribe(this);
            subscribed = true;
            if (!canceled) {
                watcher = factory.apply(() -> serial.execute(this::deliver));
                deliver();
            }
        });
    }

    @Override
    public void request(long count) {
        serial.execute(() -> {
            if (count <= 0) {
                fail(new IllegalArgumentException("subscription demand must be positive: " + count));
                return;
            }
            demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
            deliver();
        });
    }

    @Override
    public void cancel() {
        canceled = true;
        serial.execute(this::release);
    }

    /// Delivers one batch if there is demand. Each batch is a separate task, so that a busy watch shares the
    /// executor fairly with others.
    private void deliver() {
        var currentWatcher = watcher;
        if (!subscribed || currentWatcher == null || ended || canceled || demand == 0) {
            return;
        }
        var endCause = currentWatcher.end();
        var batch = currentWatcher.poll();
        if (batch == null) {
            if (endCause != null) {
                fail(endCause);
            }
            return;
        }
        demand--;
        try {
            subscriber.onNext(batch);
        } catch (Throwable e) {
            canceled = true; // a subscriber that throws is treated as canceled
            release();
            throw e;
        }
        serial.execute(this::deliver);
    }

    private void fail(RuntimeException cause) {
        if (!ended && !canceled) {
            ended = true;
            release();
            subscriber.onError(cause);
        }
    }

    private void release() {
        ended = true;
        var currentWatcher = watcher;
        if (currentWatcher != null) {
            currentWatcher.close();
        }
    }
}

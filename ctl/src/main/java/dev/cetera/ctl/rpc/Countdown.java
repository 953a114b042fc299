package dev.cetera.ctl.rpc;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// A timeout that runs only while this process is idle, and therefore waits for a member.
///
/// A new JVM loads classes and computes its side of a TLS handshake during its first calls. Under a CPU limit that
/// takes seconds, where etcdctl takes milliseconds. Confined to one thread.
public final class Countdown {
    /// Most responses arrive within the first slice of a wait, which reads no statistics.
    private static final long FIRST_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /// The times of parallel threads add up, and the excess is dropped at the end of each slice.
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /// A shorter slice counts in full, because reading the statistics could take all of it.
    private static final long MIN_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /// More CPU time than a start takes. After it all time counts, so that a wait also ends in a busy process.
    private static final long MAX_CPU_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier clock;
    private final Supplier<SchedulerTimes> scheduler;
    private long remainingNanos;
    private long cpuNanos;

    public Countdown(Duration timeout) {
        this(timeout, System::nanoTime, SchedulerTimes::read);
    }

    Countdown(Duration timeout, LongSupplier clock, Supplier<SchedulerTimes> scheduler) {
        this.remainingNanos = timeout.toNanos();
        this.clock = clock;
        this.scheduler = scheduler;
    }

    /// Returns the time that is left for further waits. It is zero or negative after the expiry.
    public Duration remaining() {
        return Duration.ofNanos(remainingNanos);
    }

    /// Waits for a result, as [Future#get(long, TimeUnit)] does.
    public <T> T await(Future<T> future) throws ExecutionException, InterruptedException, TimeoutException {
        long sliceNanos = Math.clamp(remainingNanos / 10, 0, FIRST_SLICE_NANOS);
        remainingNanos -= Math.min(sliceNanos, waitFor(future, sliceNanos));
        if (!future.isDone()) {
            countIdleTime(future);
        }
        return future.get(0, TimeUnit.NANOSECONDS);
    }

    private void countIdleTime(Future<?> future) throws InterruptedException {
        var before = scheduler.get();
        while (remainingNanos > 0 && !future.isDone()) {
            long waitedNanos = waitFor(future, Math.min(remainingNanos, SLICE_NANOS));
            var after = scheduler.get();
            var used = after.since(before);
            before = after;
            cpuNanos += used.runningNanos();
            boolean countsInFull = cpuNanos > MAX_CPU_NANOS || remainingNanos < MIN_SLICE_NANOS;
            long busyNanos = countsInFull ? 0 : used.runningNanos() + used.queuedNanos();
            remainingNanos -= Math.max(0, waitedNanos - busyNanos);
        }
    }

    /// Waits until the future is done or the slice has ended, and returns the elapsed time.
    private long waitFor(Future<?> future, long sliceNanos) throws InterruptedException {
        long startNanos = clock.getAsLong();
        try {
            var _ = future.get(sliceNanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            // The caller takes the outcome from the future.
        }
        return clock.getAsLong() - startNanos;
    }
}

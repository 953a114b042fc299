package dev.cetera.lab.load;

import io.grpc.Status;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/// The state that the clients of one load share: the request budget, the latency histogram and the error counts.
///
/// Thread-safe: clients call it from the transport's threads, and the command from its own.
final class Meter {
    /// The highest recordable latency. Latencies are recorded with three significant digits.
    static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(10);

    /// The delay after a failed request, so that clients do not spin on a server that is down.
    private static final long AFTER_ERROR_MILLIS = 20;

    private final Recorder recorder = new Recorder(MAX_NANOS, 3);
    private final ConcurrentHashMap<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final AtomicLong remainingRequests;
    private final ScheduledExecutorService scheduler;
    private volatile boolean stopped;

    /// Creates a meter that admits `total` requests. [Long#MAX_VALUE] means no limit.
    Meter(long total, ScheduledExecutorService scheduler) {
        this.remainingRequests = new AtomicLong(total);
        this.scheduler = scheduler;
    }

    /// Returns a scheduler for meters. It discards tasks submitted after shutdown, because responses can still
    /// arrive after a run ends.
    static ScheduledExecutorService newScheduler() {
        return new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name("later").daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
    }

    /// Returns whether the caller may send one more request.
    boolean admit() {
        return !stopped && remainingRequests.getAndDecrement() > 0;
    }

    boolean isStopped() {
        return stopped;
    }

    void stop() {
        stopped = true;
    }

    void recordLatency(long latencyNanos) {
        recorder.recordValue(Math.clamp(latencyNanos, 0, MAX_NANOS));
    }

    /// Counts an error, unless the meter has stopped: errors caused by the end of the run do not count.
    void recordFailure(String error) {
        if (!stopped) {
            recordError(error);
        }
    }

    /// Counts an error, even if the meter has stopped.
    void recordError(String error) {
        errors.computeIfAbsent(error, _ -> new LongAdder()).increment();
    }

    void recordFailure(Status status) {
        recordFailure(status.getCode() + (status.getDescription() == null ? "" : ": " + status.getDescription()));
    }

    void retryAfterError(Runnable task) {
        var _ = scheduler.schedule(task, AFTER_ERROR_MILLIS, TimeUnit.MILLISECONDS);
    }

    /// Runs `task` when [System#nanoTime] has reached `nanos`.
    void scheduleAt(long nanos, Runnable task) {
        var _ = scheduler.schedule(task, nanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    /// Returns the latencies recorded since the last call.
    Histogram takeInterval() {
        return recorder.getIntervalHistogram();
    }

    Map<String, Long> errors() {
        var sum = new TreeMap<String, Long>();
        errors.forEach((error, count) -> sum.put(error, count.sum()));
        return sum;
    }

    void reset() {
        recorder.reset();
        errors.clear();
    }
}

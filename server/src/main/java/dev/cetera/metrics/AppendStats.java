package dev.cetera.metrics;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// The statistics of raft appends that `/v2/stats/self` and `/v2/stats/leader` report. Thread-safe.
public final class AppendStats {
    /// Appends in one direction. The rates cover the latest samples, and are 0 after a second without any.
    public record Traffic(long count, double perSecond, double bytesPerSecond) {}

    /// The appends sent to one follower, with their send latencies in milliseconds.
    public record Follower(
            long successes,
            long failures,
            double current,
            double sum,
            double sumOfSquares,
            double minimum,
            double maximum) {
        /// The initial statistics, with the minimum that etcd reports before the first sample.
        private static final Follower NONE = new Follower(0, 0, 0, 0, 0, 0x1p63, 0);

        public double average() {
            return successes == 0 ? 0 : sum / successes;
        }

        public double standardDeviation() {
            return successes == 0 ? 0 : Math.sqrt(Math.max(0, sumOfSquares / successes - average() * average()));
        }

        private Follower withSuccess(int count, double millis) {
            return new Follower(
                    successes + count,
                    failures,
                    millis,
                    sum + count * millis,
                    sumOfSquares + count * millis * millis,
                    Math.min(minimum, millis),
                    Math.max(maximum, millis));
        }

        private Follower withFailure() {
            return new Follower(successes, failures + 1, current, sum, sumOfSquares, minimum, maximum);
        }
    }

    private static final int SAMPLES = 200;
    private static final long SECOND_NANOS = 1_000_000_000;

    /// The running totals after one sample.
    private record Totals(long nanos, long count, long bytes) {}

    private static final class Window {
        @GuardedBy("this")
        private final Deque<Totals> samples = new ArrayDeque<>();

        @GuardedBy("this")
        private Totals last = new Totals(0, 0, 0);

        synchronized void add(long nanos, int count, long bytes) {
            if (samples.size() == SAMPLES) {
                samples.removeFirst();
            }
            last = new Totals(nanos, last.count + count, last.bytes + bytes);
            samples.add(last);
        }

        synchronized Traffic traffic(long nanos) {
            var first = samples.peekFirst();
            if (first == null || last.nanos <= first.nanos || nanos - last.nanos > SECOND_NANOS) {
                return new Traffic(last.count, 0, 0);
            }
            double seconds = (double) (last.nanos - first.nanos) / SECOND_NANOS;
            return new Traffic(last.count, (last.count - first.count) / seconds, (last.bytes - first.bytes) / seconds);
        }
    }

    private final LongSupplier clock;
    private final Instant startTime = Instant.now();
    private final Window sent = new Window();
    private final Window received = new Window();
    private final Map<Long, Follower> followers = new ConcurrentHashMap<>();
    private volatile Instant leaderSince = startTime;

    AppendStats(LongSupplier clock) {
        this.clock = clock;
    }

    public void leaderChanged() {
        leaderSince = Instant.now();
    }

    /// Records appends that were sent together.
    public void appendsSent(long to, int count, long bytes, long elapsedNanos) {
        sent.add(clock.getAsLong(), count, bytes);
        followers.compute(
                to, (_, stats) -> (stats == null ? Follower.NONE : stats).withSuccess(count, elapsedNanos / 1e6));
    }

    public void sendFailed(long to) {
        followers.compute(to, (_, stats) -> (stats == null ? Follower.NONE : stats).withFailure());
    }

    public void appendReceived(long bytes) {
        received.add(clock.getAsLong(), 1, bytes);
    }

    public Instant startTime() {
        return startTime;
    }

    public Instant leaderSince() {
        return leaderSince;
    }

    public Traffic sent() {
        return sent.traffic(clock.getAsLong());
    }

    public Traffic received() {
        return received.traffic(clock.getAsLong());
    }

    public Follower follower(long id) {
        return followers.getOrDefault(id, Follower.NONE);
    }
}

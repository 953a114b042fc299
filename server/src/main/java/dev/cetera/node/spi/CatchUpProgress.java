package dev.cetera.node.spi;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.golang.GoDuration;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// How far a member is with the work that keeps it from serving current data. It logs the progress of a long phase, and
/// is the source of the metrics and the cluster status. Thread-safe.
public final class CatchUpProgress {
    /// The phases, in the order in which a member passes through them.
    public enum Phase {
        TRANSFER("receiving a snapshot"),
        VERIFICATION("verifying a snapshot"),
        INDEX("rebuilding the key index"),
        REPLAY("replaying the log");

        private final String description;

        Phase(String description) {
            this.description = description;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// The progress of one phase.
    ///
    /// @param fraction the finished part, from 0 to 1
    /// @param secondsLeft an estimate from the average rate so far, or -1 if there is none
    public record State(Phase phase, double fraction, long secondsLeft) {
        /// Returns a text such as "receiving a snapshot: 40% done, about 1m30s left".
        public String description() {
            return phase.description + ": " + (int) (fraction * 100) + "% done"
                    + (secondsLeft < 0 ? "" : ", about " + GoDuration.format(secondsLeft * SECOND) + " left");
        }
    }

    private static final Log LOG = Log.of("etcdserver");
    private static final long SECOND = 1_000_000_000;
    private static final long LOG_INTERVAL_NANOS = 5 * SECOND;

    /// A longer estimate only shows that the work has nearly stopped.
    private static final long MAX_SECONDS_LEFT = 7 * 24 * 3600;

    private final TimeSource time;

    @GuardedBy("this")
    private @Nullable Phase phase;

    @GuardedBy("this")
    private double fraction;

    /// The fraction at `startNanos`, from which the rate is measured.
    @GuardedBy("this")
    private double startFraction;

    @GuardedBy("this")
    private long startNanos;

    @GuardedBy("this")
    private long lastLogNanos;

    @GuardedBy("this")
    private long steps;

    public CatchUpProgress(TimeSource time) {
        this.time = time;
    }

    /// Begins a phase or records its progress. [Phase#REPLAY] does not interrupt another phase.
    public synchronized void update(Phase newPhase, double completedFraction) {
        if (newPhase == Phase.REPLAY && phase != null && phase != newPhase) {
            return;
        }
        long now = time.nanos();
        double clamped = Math.clamp(completedFraction, 0, 1);
        if (phase != newPhase) {
            lastLogNanos = now;
        }
        if (phase != newPhase || clamped <= startFraction) {
            startFraction = clamped;
            startNanos = now;
        }
        steps += phase != newPhase || clamped > fraction ? 1 : 0;
        phase = newPhase;
        fraction = clamped;
        if (now - lastLogNanos >= LOG_INTERVAL_NANOS) {
            lastLogNanos = now;
            LOG.info(state(newPhase).description());
        }
    }

    /// Ends a phase, unless another one has begun since.
    public synchronized void end(Phase endedPhase) {
        if (phase == endedPhase) {
            phase = null;
        }
    }

    /// Records the progress of an index rebuild, which ends with the fraction 1.
    public synchronized void updateIndexing(double completedFraction) {
        update(Phase.INDEX, completedFraction);
        if (completedFraction >= 1) {
            end(Phase.INDEX);
        }
    }

    /// Returns null unless the member is catching up.
    public synchronized @Nullable State current() {
        return phase == null ? null : state(phase);
    }

    /// Returns a counter that grows whenever a phase begins or advances.
    public synchronized long steps() {
        return steps;
    }

    @GuardedBy("this")
    private State state(Phase currentPhase) {
        double elapsedSeconds = (double) (time.nanos() - startNanos) / SECOND;
        double secondsLeft = elapsedSeconds * (1 - fraction) / (fraction - startFraction);
        return new State(
                currentPhase,
                fraction,
                elapsedSeconds >= 1 && secondsLeft <= MAX_SECONDS_LEFT ? (long) Math.ceil(secondsLeft) : -1);
    }
}

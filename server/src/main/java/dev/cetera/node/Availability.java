package dev.cetera.node;

import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Counter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// Whether a member can serve requests that need a quorum. It holds the calls of clients that are known to retry while
/// that is in doubt: raft has not seen them, so they can still be refused as safe to repeat.
///
/// Guarded by its own lock; callbacks run outside it.
public final class Availability {
    /// The attempts that etcd's client makes. Refusals are paced so that these outlast the request timeout.
    private static final int CLIENT_ATTEMPTS = 100;

    private static final int MAX_HELD = 65_536;

    public enum State {
        SERVING(null),
        /// The leader is silent, which may be an ordinary election.
        IN_DOUBT(null),
        NO_QUORUM("it cannot reach a leader with a quorum"),
        DISK_STALLED("its disk has stalled");

        private final @Nullable String reason;

        State(@Nullable String reason) {
            this.reason = reason;
        }

        /// Returns why the member refuses calls, or null if it does not.
        public @Nullable String reason() {
            return reason;
        }
    }

    private record HeldCall(long sinceNanos, Runnable start, Runnable refuse) {}

    private final TimeSource time;
    private final long paceNanos;
    private final Executor executor;
    private final Counter refusals;
    private final ArrayDeque<HeldCall> held = new ArrayDeque<>();
    private final Set<Runnable> listeners = new LinkedHashSet<>();
    private volatile State state = State.SERVING;
    private boolean wasUnavailable;
    private boolean isClosed;

    /// Creates the state of a member that serves.
    ///
    /// @param executor starts the calls that were held
    public Availability(TimeSource time, long requestTimeoutNanos, Executor executor, Counter refusals) {
        this.time = time;
        this.paceNanos = requestTimeoutNanos / CLIENT_ATTEMPTS;
        this.executor = executor;
        this.refusals = refusals;
    }

    public State state() {
        return state;
    }

    public boolean isUnavailable() {
        return state.reason() != null;
    }

    /// Runs exactly one of the two actions: `start` once the member serves, or `refuse` once it is known not to.
    public void hold(Runnable start, Runnable refuse) {
        synchronized (this) {
            if (state != State.SERVING && !isClosed && held.size() < MAX_HELD) {
                held.add(new HeldCall(time.nanos(), start, refuse));
                return;
            }
        }
        start.run();
    }

    /// Counts a stream that was ended so that its client moves to another member.
    public void countRefusal() {
        refusals.increment();
    }

    /// Adds a listener that runs at each tick while the member is unavailable, and once afterwards.
    public synchronized void addListener(Runnable listener) {
        listeners.add(listener);
    }

    public synchronized void removeListener(Runnable listener) {
        listeners.remove(listener);
    }

    public void set(State next) {
        state = next;
        if (next == State.SERVING) {
            startHeld();
        }
    }

    /// Starts the held calls of a member that stops, which fail like any other.
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        startHeld();
    }

    private void startHeld() {
        List<HeldCall> calls;
        synchronized (this) {
            calls = List.copyOf(held);
            held.clear();
        }
        for (var call : calls) {
            try {
                executor.execute(call.start());
            } catch (RejectedExecutionException _) {
                call.refuse().run();
            }
        }
    }

    /// Refuses the calls that are due, and notifies the listeners.
    public void tick(long nowNanos) {
        var due = new ArrayList<Runnable>();
        synchronized (this) {
            boolean isUnavailable = isUnavailable();
            while (isUnavailable && !held.isEmpty() && nowNanos - held.element().sinceNanos() >= paceNanos) {
                refusals.increment();
                due.add(held.remove().refuse());
            }
            if (isUnavailable || wasUnavailable) {
                due.addAll(listeners);
            }
            wasUnavailable = isUnavailable;
        }
        due.forEach(Runnable::run);
    }
}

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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Whether a member can serve requests that need a quorum. It holds the calls of clients that are known to retry while
/// that is in doubt: raft has not seen them, so they can still be refused as safe to repeat.
///
/// Guarded by its own lock; callbacks run outside it.
public final class Availability {
    /// The attempts that etcd's client makes. Refusals are paced so that these last as long as with etcd.
    private static final int CLIENT_ATTEMPTS = 100;

    /// For how long a call that requires a leader is sent to other members before it gets etcd's error.
    private static final long LEADER_SEARCH_NANOS = 250_000_000;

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

    /// What a member that cannot serve knows about the other voters.
    ///
    /// @param mayServe false if they are known to have no quorum without this member
    /// @param isAnyServing whether one of them is known to serve
    /// @param haveFailover whether all of them take part in failover
    public record Peers(boolean mayServe, boolean isAnyServing, boolean haveFailover) {}

    /// One attempt of a call.
    ///
    /// @param fingerprint a hash that is equal for all attempts of the call
    /// @param timeoutNanos the time until its deadline, or [#NO_TIMEOUT]
    public record Attempt(int fingerprint, long timeoutNanos) {
        public static final long NO_TIMEOUT = Long.MAX_VALUE;
    }

    private record HeldCall(long sinceNanos, long delayNanos, Runnable start, Runnable refuse) {}

    private final TimeSource time;
    private final long requestTimeoutNanos;
    private final long paceNanos;
    private final Executor executor;
    private final Counter refusals;
    private final ArrayDeque<HeldCall> held = new ArrayDeque<>();
    private final Set<Runnable> listeners = new LinkedHashSet<>();
    private final RetryTracker retries = new RetryTracker();
    private volatile State state = State.SERVING;
    private volatile Peers peers = new Peers(true, false, true);
    private volatile boolean expectsLeader;
    private boolean isClosed;

    /// Creates the state of a member that serves.
    ///
    /// @param executor starts the calls that were held
    public Availability(TimeSource time, long requestTimeoutNanos, Executor executor, Counter refusals) {
        this.time = time;
        this.requestTimeoutNanos = requestTimeoutNanos;
        this.paceNanos = requestTimeoutNanos / CLIENT_ATTEMPTS;
        this.executor = executor;
        this.refusals = refusals;
    }

    public State state() {
        return state;
    }

    /// Returns whether a transfer among unequal priorities has begun within the last election timeout. The member
    /// knows no leader for a round trip then, which must not fail the calls that require one.
    public boolean expectsLeader() {
        return expectsLeader;
    }

    public void setExpectsLeader(boolean isExpected) {
        expectsLeader = isExpected;
    }

    /// Returns whether this member cannot serve, and another may.
    public boolean isRedirecting() {
        return state.reason() != null && peers.mayServe();
    }

    /// Returns whether clients should give up their connections. That needs evidence that another member serves: a
    /// balancer without one refuses connections, and gRPC's backoff then outlasts the fault.
    public boolean shouldClientsReconnect() {
        return isRedirecting() && peers.isAnyServing();
    }

    public Peers peers() {
        return peers;
    }

    public void setPeers(Peers known) {
        peers = known;
    }

    /// Returns whether a call that requires a leader is refused as safe to repeat, and counts that. A call that keeps
    /// coming back has no other member, and its caller wants to learn promptly that there is no leader.
    public synchronized boolean redirectsWithoutLeader(Attempt attempt) {
        boolean redirects = isRedirecting()
                && attempt.timeoutNanos() > LEADER_SEARCH_NANOS
                && retries.record(attempt, time.nanos(), _ -> 0) < LEADER_SEARCH_NANOS;
        if (redirects) {
            refusals.increment();
        }
        return redirects;
    }

    /// Like [#hold], for a call that etcd's client also repeats after a timeout, so that each of its attempts lasts a
    /// request timeout with etcd. The first attempts are refused promptly, and those that come back ever later.
    public void holdRepeatable(Attempt attempt, Runnable start, Runnable refuse) {
        long holdNanos = paceNanos;
        if (attempt.timeoutNanos() > requestTimeoutNanos) {
            synchronized (this) {
                holdNanos = backoffNanos(retries.record(attempt, time.nanos(), this::backoffNanos));
            }
        }
        holdFor(holdNanos, start, refuse);
    }

    /// The maximum exceeds the request timeout, to make up for the short first attempts.
    private long backoffNanos(long ageNanos) {
        return Math.clamp(ageNanos / 2, paceNanos, requestTimeoutNanos / 5 * 6);
    }

    /// Runs exactly one of the two actions: `refuse` if the member redirects, and otherwise `start`.
    public void hold(Runnable start, Runnable refuse) {
        holdFor(paceNanos, start, refuse);
    }

    private void holdFor(long nanos, Runnable start, Runnable refuse) {
        synchronized (this) {
            if (state != State.SERVING && !isClosed && held.size() < MAX_HELD) {
                held.add(new HeldCall(time.nanos(), nanos, start, refuse));
                return;
            }
        }
        start.run();
    }

    /// Counts a stream that was ended so that its client moves to another member.
    public void countRefusal() {
        refusals.increment();
    }

    /// Adds a listener that runs at each tick while the member redirects.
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
            retries.clear();
        }
        calls.forEach(this::start);
    }

    private void start(HeldCall call) {
        try {
            executor.execute(call.start());
        } catch (RejectedExecutionException _) {
            call.refuse().run();
        }
    }

    /// Refuses the calls that are due, and notifies the listeners. If no member serves, calls are held only for the
    /// time of an election, and then wait as they do with etcd.
    public void tick(long nowNanos) {
        var due = new ArrayList<Runnable>();
        synchronized (this) {
            if (isRedirecting()) {
                takeHeld(call -> nowNanos - call.sinceNanos() >= call.delayNanos())
                        .forEach(call -> due.add(call.refuse()));
                refusals.add(due.size());
                due.addAll(listeners);
            } else if (state.reason() != null) {
                takeHeld(call -> nowNanos - call.sinceNanos() >= requestTimeoutNanos / 3)
                        .forEach(call -> due.add(() -> start(call)));
            }
        }
        due.forEach(Runnable::run);
    }

    private List<HeldCall> takeHeld(Predicate<HeldCall> isDue) {
        var taken = held.stream().filter(isDue).toList();
        held.removeIf(isDue);
        return taken;
    }
}

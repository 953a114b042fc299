package dev.cetera.node;

import dev.cetera.cluster.MemberId;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Assessment.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Publishes a member's latest [Assessment], and holds the probes that wait for its disk.
///
/// Guarded by its own lock; callbacks run outside it.
public final class MemberHealth {
    private static final int MAX_WAITERS = 65_536;

    private record Waiter(Supplier<Verdict> check, Consumer<Boolean> onResult) {}

    private final TimeSource time;
    private final long requestTimeoutNanos;
    private final List<Waiter> waiters = new ArrayList<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Assessment current = Assessment.HEALTHY;
    private volatile List<Long> splitPeers = List.of();
    private boolean isClosed;

    public MemberHealth(TimeSource time, long requestTimeoutNanos) {
        this.time = time;
        this.requestTimeoutNanos = requestTimeoutNanos;
    }

    public Assessment current() {
        return current;
    }

    public void publish(Assessment assessment) {
        current = assessment;
    }

    /// Records the former members that have called since a recovery removed them.
    public void setSplitPeers(List<Long> peers) {
        splitPeers = peers;
    }

    /// Returns [Assessment#faults], and a split of the cluster, which fails no probe.
    public List<String> faults() {
        var splits = splitPeers.stream()
                .map(peer -> "split from former member " + MemberId.text(peer)
                        + ", which may hold writes of a second cluster");
        return Stream.concat(current.faults().stream(), splits).toList();
    }

    /// Reports whether a check passes, once it is no longer pending.
    public void probe(Function<Assessment, Verdict> check, Consumer<Boolean> onResult) {
        await(() -> check.apply(current), onResult);
    }

    /// Reports true once the member is ready, or false after the request timeout.
    public void awaitReady(Consumer<Boolean> onResult) {
        long deadlineNanos = time.nanos() + requestTimeoutNanos;
        await(
                () -> {
                    if (current.readiness() == Verdict.PASS) {
                        return Verdict.PASS;
                    }
                    return time.nanos() - deadlineNanos < 0 ? Verdict.PENDING : Verdict.FAIL;
                },
                onResult);
    }

    private void await(Supplier<Verdict> check, Consumer<Boolean> onResult) {
        var verdict = check.get();
        if (verdict != Verdict.PENDING || !enqueue(new Waiter(check, onResult))) {
            onResult.accept(verdict == Verdict.PASS);
        }
    }

    private synchronized boolean enqueue(Waiter waiter) {
        return !isClosed && waiters.size() < MAX_WAITERS && waiters.add(waiter);
    }

    /// Adds a listener that runs at each tick. It must not block.
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /// Completes the probes that have a result, and notifies the listeners.
    public void tick() {
        checkWaiters();
        listeners.forEach(Runnable::run);
    }

    /// Fails the pending probes of a member that stops.
    public void close() {
        synchronized (this) {
            isClosed = true;
        }
        checkWaiters();
    }

    private void checkWaiters() {
        List<Waiter> taken;
        synchronized (this) {
            taken = List.copyOf(waiters);
            waiters.clear();
        }
        taken.forEach(waiter -> await(waiter.check(), waiter.onResult()));
    }
}

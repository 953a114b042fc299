package dev.cetera.node;

import dev.cetera.cluster.MemberId;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.Assessment.Probes;
import dev.cetera.node.Assessment.Verdict;
import dev.cetera.recovery.LogStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
    private volatile LogStatus logStatus = LogStatus.COMPLETE;
    private volatile @Nullable String abstentionWait;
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

    /// Records the members of a second cluster with this ID that have called.
    public void setSplitPeers(List<Long> peers) {
        splitPeers = peers;
    }

    public List<Long> splitPeers() {
        return splitPeers;
    }

    /// Records whether the member's log is complete.
    ///
    /// @param wait what a member that abstains waits for, as the end of the sentence "The member is ..."; null
    ///     unless it is stuck
    public void setLogStatus(LogStatus status, @Nullable String wait) {
        logStatus = status;
        abstentionWait = wait;
    }

    public LogStatus logStatus() {
        return logStatus;
    }

    /// See [#setLogStatus].
    public @Nullable String abstentionWait() {
        return abstentionWait;
    }

    /// Returns [Assessment#faults], the wait of a member that abstains, and a split of the cluster, which fails no
    /// probe.
    public List<String> faults() {
        var splits = splitPeers.stream()
                .map(peer -> "split from former member " + MemberId.text(peer)
                        + ", which may hold writes of a second cluster");
        return Stream.of(current.faults().stream(), Stream.ofNullable(abstentionWait), splits)
                .flatMap(faults -> faults)
                .toList();
    }

    /// Reports whether the member is alive, once that is no longer pending.
    public void probeLiveness(Consumer<Boolean> onResult) {
        await(() -> current.probes().liveness(), onResult);
    }

    /// Reports whether a check passes, after the overdue disk operations. It waits for one disk after the other,
    /// because two slow ones may never be on time together.
    public void probe(Predicate<Probes> check, Consumer<Boolean> onResult) {
        await(
                () -> check.test(current.probes()) ? current.probes().service() : Verdict.FAIL,
                serves -> await(
                        () -> serves && check.test(current.probes())
                                ? current.probes().durability()
                                : Verdict.FAIL,
                        onResult));
    }

    /// Probes the member's health, but first gives a failing or backlogged member the request timeout to recover.
    public void awaitHealthy(Consumer<Boolean> onResult) {
        long deadlineNanos = time.nanos() + requestTimeoutNanos;
        await(
                () -> (current.probes().isHealthy() && !current.probes().isBacklogged())
                                || time.nanos() - deadlineNanos >= 0
                        ? Verdict.PASS
                        : Verdict.PENDING,
                _ -> probe(Probes::isHealthy, onResult));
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

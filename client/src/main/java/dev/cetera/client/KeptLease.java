package dev.cetera.client;

import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// One lease that a [KeepAliveManager] renews.
///
/// A lease lives for at least its TTL from the moment its renewal was *sent*, because the member cannot have renewed it
/// earlier. The client relies on the lease for that long, less a safety margin. `onLost` therefore runs before a member
/// can expire the lease, unless this process was paused or the application had no thread for the callback.
///
/// Confined to the manager's serial executor, except for the methods of [KeepAlive].
final class KeptLease implements KeepAlive {
    private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final long id;
    private final LeaseListener listener;
    private final Executor clientExecutor;
    private final SerialExecutor listenerQueue;
    private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();
    private volatile long aliveUntilNanos;
    private volatile long atRiskFromNanos;
    private volatile boolean released;
    private boolean isRiskReported;

    /// When the request was sent from which the TTL counts.
    long startNanos;

    long ttlNanos;
    long renewAtNanos;

    /// Whether the current stream has a renewal of this lease, and (next field) since when.
    boolean inFlight;

    long sentNanos;

    /// The number of streams that a member has ended at this lease since its last renewal.
    int rejections;

    /// False until the first renewal if the grant may already be from another history than the earlier leases.
    boolean isOfKnownHistory;

    KeptLease(
            long id,
            long startNanos,
            long ttlNanos,
            LeaseListener listener,
            Executor clientExecutor,
            Executor listenerExecutor) {
        this.id = id;
        this.listener = listener;
        this.clientExecutor = clientExecutor;
        this.listenerQueue = new SerialExecutor(clientExecutor, listenerExecutor);
        extend(startNanos, ttlNanos);
    }

    void extend(long newStartNanos, long newTtlNanos) {
        startNanos = newStartNanos;
        ttlNanos = newTtlNanos;
        renewAtNanos = startNanos + ttlNanos / 3;
        atRiskFromNanos = startNanos + ttlNanos / 2;
        aliveUntilNanos = startNanos + ttlNanos - Math.min(ttlNanos / 10, MAX_MARGIN_NANOS);
        isRiskReported = false;
        inFlight = false;
        rejections = 0;
        isOfKnownHistory = true;
    }

    long remainingNanos(long now) {
        return aliveUntilNanos - now;
    }

    boolean isReleased() {
        return released;
    }

    void reportRiskIfDue(long now) {
        if (!isRiskReported && now - atRiskFromNanos >= 0) {
            notifyListener(LeaseListener::onAtRisk);
            isRiskReported = true;
        }
    }

    void notifyListener(Consumer<LeaseListener> callback) {
        listenerQueue.execute(() -> {
            if (!released) {
                callback.accept(listener);
            }
        });
    }

    void markLost(EtcdException cause) {
        aliveUntilNanos = System.nanoTime() - 1;
        // The future completes on a separate task. On the listener's executor a busy listener would delay it, and on
        // the manager's its dependents would delay all other leases.
        if (!released) {
            clientExecutor.execute(() -> lost.completeInternal(cause));
        }
        notifyListener(target -> {
            released = true;
            lost.completeInternal(cause); // the future must be complete before the listener runs
            target.onLost(cause);
        });
    }

    @Override
    public long leaseId() {
        return id;
    }

    @Override
    public boolean isAlive() {
        return !released && remainingNanos(System.nanoTime()) > 0;
    }

    @Override
    public Duration remaining() {
        return Duration.ofNanos(released ? 0 : Math.max(0, remainingNanos(System.nanoTime())));
    }

    @Override
    public boolean isAtRisk() {
        return !isAlive() || System.nanoTime() - atRiskFromNanos >= 0;
    }

    @Override
    public CompletableFuture<EtcdException> lost() {
        return lost;
    }

    @Override
    public void close() {
        released = true;
    }
}

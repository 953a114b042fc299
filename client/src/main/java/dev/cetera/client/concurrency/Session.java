package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Lease;
import dev.cetera.client.LeaseListener;
import dev.cetera.client.RefusedException;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A lease that is kept alive while this process runs. Attached keys are deleted when the session is closed, or when
/// the process dies or loses contact with the cluster for longer than the TTL.
///
/// Locks and elections use additional leases, one for each acquisition. These share the session's TTL and
/// lifetime: losing any of them loses the session.
public final class Session implements AutoCloseable {
    /// The default TTL, 60 seconds.
    public static final Duration DEFAULT_TTL = Duration.ofSeconds(60);

    /// Whether a session can be relied on.
    public enum State {
        /// Its leases are renewed in time.
        RENEWING,
        /// Half of the TTL has passed without a renewal. Its locks are still held, but their work should pause.
        AT_RISK,
        /// It has ended for good.
        LOST
    }

    private final Client client;
    private final LeasePool pool;
    private final HeldKeyWatches watches;

    /// Null for the private session of one acquisition of a [Coordinator], which has only its waiter key's lease.
    private final @Nullable KeepAlive lease;

    private final WaiterLeases waiterLeases;
    private final SessionMonitor monitor;
    private final AtomicBoolean isLossReported = new AtomicBoolean();
    private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();

    private Session(Client client, Duration ttl, Function<LeaseListener, KeepAlive> keepAlive) {
        this(new LeasePool(client, ttl), new HeldKeyWatches(client), keepAlive);
    }

    /// @param keepAlive null for a private session, which shares its pool and is never closed
    Session(LeasePool pool, HeldKeyWatches watches, @Nullable Function<LeaseListener, KeepAlive> keepAlive) {
        this.client = pool.client();
        this.pool = pool;
        this.watches = watches;
        this.monitor = new SessionMonitor(client);
        this.lease = keepAlive == null ? null : keepAlive.apply(monitor);
        this.waiterLeases = new WaiterLeases(pool, monitor, this::markLost);
        monitor.start(this::state, waiterLeases::onResumed, this::markLost);
        if (lease != null) {
            var unused = lease.lost().thenAccept(this::markLost);
        }
    }

    /// Grants a lease with [#DEFAULT_TTL] and keeps it alive.
    public static Session open(Client client) {
        return open(client, DEFAULT_TTL);
    }

    /// Grants a lease and keeps it alive.
    ///
    /// @param ttl how long other clients wait after this process dies; [#DEFAULT_TTL] if zero or negative, as in
    ///     etcd's Go client
    public static Session open(Client client, Duration ttl) {
        var effectiveTtl = orDefault(ttl);
        return of(client, effectiveTtl, client.lease().grant(effectiveTtl));
    }

    /// The asynchronous form of [#open(Client, Duration)].
    static CompletableFuture<Session> openAsync(Client client, Duration ttl) {
        var effectiveTtl = orDefault(ttl);
        return client.lease().async().grant(effectiveTtl).thenApply(grant -> of(client, effectiveTtl, grant));
    }

    private static Session of(Client client, Duration ttl, Lease.GrantResponse grant) {
        return new Session(client, ttl, listener -> client.lease().keepAlive(grant, listener, Runnable::run));
    }

    /// Opens a session on an existing lease.
    ///
    /// @param ttl the TTL of the leases for locks and elections; [#DEFAULT_TTL] if zero or negative
    public static Session on(Client client, long leaseId, Duration ttl) {
        return new Session(
                client, orDefault(ttl), listener -> client.lease().keepAlive(leaseId, listener, Runnable::run));
    }

    private static Duration orDefault(Duration ttl) {
        return ttl.isNegative() || ttl.isZero() ? DEFAULT_TTL : ttl;
    }

    /// Returns the client that this session uses.
    public Client client() {
        return client;
    }

    /// Returns the ID of the session's lease, for attaching keys.
    public long leaseId() {
        return Objects.requireNonNull(lease).leaseId();
    }

    /// Returns whether the session can be relied on, according to the local clock. It becomes false before the cluster
    /// gives anything that the session holds to another client.
    public boolean isAlive() {
        return isOwnLeaseAlive() && waiterLeases.areAlive();
    }

    /// Returns how long [#isAlive] stays true without another renewal, for work that needs time to stop. The leases
    /// last longer by a tenth of their TTL, and by at most 500 ms.
    public Duration remaining() {
        return isLossReported.get()
                ? Duration.ZERO
                : waiterLeases.remaining(lease == null ? pool.ttl() : lease.remaining());
    }

    /// Returns the state according to the local clock. A closed session counts as lost.
    public State state() {
        if (!isAlive()) {
            return State.LOST;
        }
        return (lease != null && lease.isAtRisk()) || waiterLeases.areAtRisk() ? State.AT_RISK : State.RENEWING;
    }

    /// Calls `listener` with the current state, and then with each change until the session is closed. The calls are
    /// in order, on the client's own threads.
    public void onStateChange(Consumer<State> listener) {
        monitor.add(listener);
    }

    /// A constant-time variant of [#isAlive] that ignores the waiter leases, for waiters that check their own. The
    /// loss of another waiter's lease ends the session slightly later.
    boolean isOwnLeaseAlive() {
        return !isLossReported.get() && (lease == null || lease.isAlive());
    }

    /// Returns a future that completes with the cause when the session is lost, before another client can acquire what
    /// it held.
    public CompletableFuture<EtcdException> lost() {
        return lost;
    }

    /// Marks the session as lost. Its keys are not deleted here, because their holders are only now being notified;
    /// they remain until they are released or expire. All renewals stop first, since dependents of `lost` may wait
    /// for the expiry.
    void markLost(EtcdException cause) {
        if (isLossReported.compareAndSet(false, true)) {
            stopRenewing(cause);
            monitor.publish(State.LOST);
            lost.completeInternal(cause);
        }
    }

    private void stopRenewing(EtcdException cause) {
        if (lease != null) {
            lease.close();
            pool.close();
        }
        waiterLeases.orphan(cause);
    }

    /// Stops renewing the leases without revoking them. Attached keys remain until the leases expire.
    public void orphan() {
        monitor.stop();
        stopRenewing(new ClientException(ClientException.Reason.LOCK_LOST));
    }

    /// Ends the session and deletes all attached keys. If the session was already lost, the cleanup runs in the
    /// background. An interrupted thread waits for it at most one second, and keeps its flag.
    @Override
    public void close() {
        boolean wasAlive = isAlive(); // the clock detects a loss before `lost` completes
        orphan();
        waiterLeases.revokeAll();
        if (!wasAlive) {
            // Probably no member is reachable, and the caller must be free to react to the loss now.
            var unused = pool.revoke(leaseId());
            return;
        }
        try {
            var timeout = client.config().timeout();
            client.lease()
                    .within(timeout.isZero() || timeout.compareTo(pool.ttl()) > 0 ? pool.ttl() : timeout)
                    .revoke(leaseId());
        } catch (RefusedException e) {
            if (!e.is(Refusal.LEASE_NOT_FOUND)) {
                throw e; // a lease that is already gone needs no revocation
            }
        } catch (CanceledException e) {
            var unused = pool.revoke(leaseId());
        } catch (DeadlineException e) {
            var unused = pool.revoke(leaseId());
            throw e;
        }
        var unused = Waits.awaitRelease(pool.pendingRevocations(), Waits.FOREVER);
    }

    LeasePool pool() {
        return pool;
    }

    HeldKeyWatches watches() {
        return watches;
    }

    WaiterLeases waiterLeases() {
        return waiterLeases;
    }
}

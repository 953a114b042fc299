package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.RefusedException;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/// A lease that is kept alive as long as this process runs. What is attached to it goes when the session is
/// closed, or when the process dies or loses the cluster for longer than the lease's time.
///
/// Locks and elections have leases of their own beside it, as many as are had at the same time, which share
/// the session's time and fate: one that is lost is the session's loss.
public final class Session implements AutoCloseable {
    public static final Duration DEFAULT_TTL = Duration.ofSeconds(60);

    private final Client client;
    private final Duration ttl;
    private final KeepAlive lease;
    private final WaiterLeasePool waiterLeases;
    private final AtomicBoolean losing = new AtomicBoolean();
    private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();

    private Session(Client client, Duration ttl, KeepAlive lease) {
        this.client = client;
        this.ttl = ttl;
        this.lease = lease;
        this.waiterLeases = new WaiterLeasePool(client, ttl, this::lose);
        var unused = lease.lost().thenAccept(this::lose);
    }

    public static Session open(Client client) {
        return open(client, DEFAULT_TTL);
    }

    /// Grants a lease and keeps it alive.
    ///
    /// @param ttl how long others wait after this process has died; [#DEFAULT_TTL] if it is zero or less, as with
    ///     etcd's own client
    public static Session open(Client client, Duration ttl) {
        var lasting = orDefault(ttl);
        return new Session(client, lasting, client.lease().hold(lasting, why -> {}));
    }

    /// On a lease that is there.
    ///
    /// @param ttl that of the leases of locks and elections; [#DEFAULT_TTL] if it is zero or less
    public static Session on(Client client, long leaseId, Duration ttl) {
        return new Session(client, orDefault(ttl), client.lease().keepAlive(leaseId, why -> {}));
    }

    private static Duration orDefault(Duration ttl) {
        return ttl.isNegative() || ttl.isZero() ? DEFAULT_TTL : ttl;
    }

    public Client client() {
        return client;
    }

    public long leaseId() {
        return lease.leaseId();
    }

    /// Whether it may be relied upon, by this side's clock: false before the members give anything of it to
    /// others.
    public boolean isAlive() {
        return stands() && waiterLeases.areAlive();
    }

    /// The same for who has a place and looks at its lease himself: it costs no more when there are thousands. That
    /// another place has lost its lease ends the session a little later.
    boolean stands() {
        return !lost.isDone() && lease.isAlive();
    }

    /// Done with the reason when the session is lost; that is before anybody else can have what it held.
    public CompletableFuture<EtcdException> lost() {
        return lost;
    }

    /// Places that are still there go when their holders let go of them, or when their time is over; not at once,
    /// as their holders are only now told. But they aren't renewed any more by then, since whoever hears of the
    /// loss may wait for them.
    private void lose(EtcdException why) {
        if (losing.compareAndSet(false, true)) {
            waiterLeases.release();
            lost.give(why);
        }
    }

    /// No more renewals, but what is attached stays until the leases' time is over.
    public void orphan() {
        lease.close();
        waiterLeases.release();
    }

    /// Ends the session, and with it all that is attached. What is left of one that was lost ends in the
    /// background.
    @Override
    public void close() {
        boolean reliable = isAlive(); // by the clock, which says so before `lost` is done
        lease.close();
        var gone = waiterLeases.close();
        if (!reliable) {
            // Most likely no member can be reached, and whoever lost the session has to act on that now.
            var unused = waiterLeases.end(lease);
            return;
        }
        try {
            client.lease().within(ttl).revoke(leaseId());
        } catch (RefusedException e) {
            if (!e.is(Refusal.LEASE_NOT_FOUND)) {
                throw e; // one that is gone is what was wanted
            }
        } catch (CanceledException e) {
            var unused = waiterLeases.end(lease); // this thread must not wait, but the members can be told
            throw e;
        }
        WaiterKey.await(gone);
    }

    WaiterLeasePool waiterLeases() {
        return waiterLeases;
    }
}

package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.client.transport.CallFailure;
import dev.cetera.client.transport.ReadOnlyFuture;
import dev.cetera.client.transport.StreamCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps all leases of one client alive over a single stream. Each lease is renewed after a third of its TTL. A late
/// response ends the stream, and all leases fail over to another member.
///
/// A lease lives for at least its TTL from the moment its renewal was *sent*, because the member cannot have renewed it
/// earlier. The client relies on the lease for that long, less a safety margin. `onLost` therefore runs before a member
/// can expire the lease, unless this process was paused or the application had no thread for the callback.
///
/// Confined to its serial executor, except for the [KeptLease] methods that the application calls.
final class KeepAliveManager {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MAX_ANSWER_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long LAST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final CallInvoker calls;
    private final Executor listeners;
    private final SerialExecutor serial;
    /// In the order in which they are renewed when several are due: whichever is added again becomes the last.
    private final Set<KeptLease> held = Collections.newSetFromMap(new LinkedHashMap<>(16, 0.75f, true));
    /// Renewals that were sent over the stream and not answered, oldest first.
    private final ArrayList<InFlightRenewal> sent = new ArrayList<>();

    private @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private @Nullable StreamCall<?, ?> failed;
    /// When the stream was asked for.
    private long begunNanos;

    private boolean open;
    /// Of [#tick], as long as leases are held.
    private @Nullable ScheduledFuture<?> ticks;

    private boolean closed;
    private long pauseNanos = FIRST_PAUSE_NANOS;
    private long openAgainNanos = System.nanoTime();

    private record InFlightRenewal(KeptLease lease, long nanos) {}

    /// @param listeners runs what they are told, and nothing that another lease needs
    KeepAliveManager(CallInvoker calls, Executor listeners) {
        this.calls = calls.requiringLeader();
        this.listeners = listeners;
        this.serial = new SerialExecutor(calls.transport().executor());
        calls.transport().whenClosed(this::close);
    }

    KeepAlive keep(long id, long askedNanos, long ttlSeconds, LeaseListener listener) {
        return added(new KeptLease(id, listener, askedNanos, TimeUnit.SECONDS.toNanos(ttlSeconds)));
    }

    KeepAlive keep(long id, LeaseListener listener) {
        var fresh = new KeptLease(id, listener, System.nanoTime(), FIRST_RENEWAL_NANOS);
        fresh.dueNanos = System.nanoTime();
        return added(fresh);
    }

    void close() {
        serial.execute(this::loseAll);
    }

    private KeepAlive added(KeptLease fresh) {
        serial.execute(() -> {
            if (closed) {
                lose(fresh, new ClosedException(EtcdException.Fate.UNKNOWN));
            } else if (!fresh.released) {
                held.add(fresh);
                tick();
            }
        });
        return fresh;
    }

    // ---- serial executor only ----

    private void loseAll() {
        closed = true;
        for (var lease : new ArrayList<>(held)) {
            lose(lease, new ClosedException(EtcdException.Fate.UNKNOWN));
        }
    }

    /// What goes wrong in one tick is made good by the next: nothing stops them but the end of the client.
    private void tick() {
        if (ticks == null && !held.isEmpty()) {
            ticks = calls.transport().every(() -> serial.execute(this::tick), TICK_NANOS);
        }
        long now = System.nanoTime();
        for (var lease : new ArrayList<>(held)) {
            if (lease.aliveUntilNanos - now <= 0) {
                lose(lease, new RefusedException(Refusal.LEASE_NOT_FOUND));
            }
        }
        if (held.isEmpty()) {
            if (ticks != null) {
                ticks.cancel(false);
                ticks = null;
            }
            if (stream != null) {
                giveUp(stream);
            }
            return;
        }
        if (stream == null) {
            if (openAgainNanos - now <= 0) {
                begunNanos = now;
                stream = calls.open(LeaseGrpc.getLeaseKeepAliveMethod(), failed, new ResponseListener());
            }
        } else if (isLate(now)) {
            giveUp(stream);
        } else if (open) {
            renewDue(stream, now);
        }
    }

    /// Whether the stream has been silent for too long. One that doesn't open may only lack a connection, but to
    /// ask for another costs nothing.
    private boolean isLate(long now) {
        return open
                ? sent.stream().anyMatch(renewal -> now - renewal.nanos > renewal.lease.responseTimeoutNanos())
                : now - begunNanos > MAX_ANSWER_NANOS;
    }

    /// Doesn't wait to hear that it has ended: for want of memory that may never be told.
    private void giveUp(StreamCall<?, ?> silent) {
        ended(silent);
        silent.cancel();
    }

    private void renewDue(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> over, long now) {
        for (var lease : held) {
            if (!lease.asked && lease.dueNanos - now <= 0) {
                sent.add(new InFlightRenewal(lease, System.nanoTime()));
                lease.asked = true;
                over.send(LeaseKeepAliveRequest.newBuilder().setID(lease.id).build());
            }
        }
    }

    private void answered(LeaseKeepAliveResponse answer) {
        pauseNanos = FIRST_PAUSE_NANOS;
        failed = null;
        for (Iterator<InFlightRenewal> each = sent.iterator(); each.hasNext(); ) {
            var renewal = each.next();
            if (renewal.lease.id == answer.getID()) {
                each.remove();
                renewed(renewal, answer);
                return;
            }
        }
    }

    private void renewed(InFlightRenewal renewal, LeaseKeepAliveResponse answer) {
        var lease = renewal.lease;
        lease.asked = false;
        if (!held.contains(lease)) {
            return;
        }
        if (answer.getTTL() <= 0) {
            lose(lease, new RefusedException(Refusal.LEASE_NOT_FOUND));
            return;
        }
        lease.live(renewal.nanos, TimeUnit.SECONDS.toNanos(answer.getTTL()));
        var news = new Lease.KeepAliveResponse(Protos.header(answer.getHeader()), answer.getID(), answer.getTTL());
        lease.delivery.execute(() -> {
            if (!lease.released) {
                lease.listener.onRenewed(news);
            }
        });
    }

    private void ended(StreamCall<?, ?> gone) {
        if (stream != gone) {
            return;
        }
        stream = null;
        open = false;
        failed = gone;
        if (!sent.isEmpty()) {
            // Members renew one after the other, and end the stream over one that they refuse: if it was this one's
            // fault, it mustn't be in the way of the others again.
            var first = sent.get(0).lease;
            if (held.contains(first)) {
                held.add(first);
            }
        }
        sent.forEach(renewal -> renewal.lease.asked = false);
        sent.clear();
        openAgainNanos = System.nanoTime() + pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, LAST_PAUSE_NANOS);
    }

    private void lose(KeptLease lease, EtcdException why) {
        lease.aliveUntilNanos = System.nanoTime() - 1;
        // Not behind a listener that is busy: whoever looks at the future or asks isAlive() must not wait for it.
        // And not here, where all other leases would wait for what the user does then.
        if (!lease.released) {
            calls.transport().executor().execute(() -> lease.lost.give(why));
        }
        lease.delivery.execute(() -> {
            if (!lease.released) {
                lease.released = true;
                lease.lost.give(why); // if it is not yet: who hears of it here finds it there
                lease.listener.onLost(why);
            }
        });
        held.remove(lease); // only now: if there was no memory to tell of it, the next tick does
    }

    private final class ResponseListener implements StreamCall.Listener<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        @Override
        public void opened(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> opened, String endpoint) {
            opened.request(1);
            serial.execute(() -> {
                if (stream == opened) {
                    open = true;
                    tick();
                }
            });
        }

        @Override
        public void message(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> from, LeaseKeepAliveResponse answer) {
            from.request(1);
            serial.execute(() -> {
                if (stream == from) {
                    answered(answer);
                }
            });
        }

        @Override
        public void closed(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> gone, @Nullable CallFailure failure) {
            serial.execute(() -> ended(gone));
        }
    }

    /// One lease that is kept alive. `dueNanos` and `asked` are confined to the serial executor; the volatile fields
    /// are shared.
    private final class KeptLease implements KeepAlive {
        private final long id;
        private final LeaseListener listener;
        private final SerialExecutor delivery;
        private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();
        private volatile long aliveUntilNanos;
        private volatile boolean released;
        private long ttlNanos;
        private long dueNanos;
        private boolean asked;

        KeptLease(long id, LeaseListener listener, long fromNanos, long ttlNanos) {
            this.id = id;
            this.listener = listener;
            this.delivery = new SerialExecutor(calls.transport().executor(), listeners);
            live(fromNanos, ttlNanos);
        }

        private void live(long fromNanos, long newTtlNanos) {
            ttlNanos = newTtlNanos;
            dueNanos = fromNanos + ttlNanos / 3;
            aliveUntilNanos = fromNanos + ttlNanos - Math.min(ttlNanos / 10, MAX_MARGIN_NANOS);
        }

        /// How long an answer may take; leaves time to ask others before all is over.
        private long responseTimeoutNanos() {
            return Math.min(ttlNanos / 6, MAX_ANSWER_NANOS);
        }

        @Override
        public long leaseId() {
            return id;
        }

        @Override
        public boolean isAlive() {
            return !released && aliveUntilNanos - System.nanoTime() > 0;
        }

        @Override
        public CompletableFuture<EtcdException> lost() {
            return lost;
        }

        @Override
        public void close() {
            released = true;
            serial.execute(() -> held.remove(this));
        }
    }
}

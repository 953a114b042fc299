package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.ReadOnlyFuture;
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
    private static final long MAX_RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final CallInvoker calls;
    private final Executor listeners;
    private final SerialExecutor serial;
    /// The leases in renewal order. Adding a lease again moves it to the end.
    private final Set<KeptLease> held = Collections.newSetFromMap(new LinkedHashMap<>(16, 0.75f, true));
    /// The renewals that await a response on the current stream, oldest first.
    private final ArrayList<InFlightRenewal> sent = new ArrayList<>();

    private @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private @Nullable StreamCall<?, ?> failed;
    /// When the current stream was requested.
    private long streamRequestedNanos;

    private boolean open;
    /// The periodic [#tick]; null while no lease is held.
    private @Nullable ScheduledFuture<?> ticks;

    private boolean closed;
    private long pauseNanos = FIRST_PAUSE_NANOS;
    private long reopenNanos = System.nanoTime();

    private record InFlightRenewal(KeptLease lease, long nanos) {}

    /// Creates a manager without a stream.
    ///
    /// @param listeners runs the listeners' callbacks, and no work that other leases depend on
    KeepAliveManager(CallInvoker calls, Executor listeners) {
        this.calls = calls.requiringLeader();
        this.listeners = listeners;
        this.serial = new SerialExecutor(calls.transport().executor());
        calls.transport().whenClosed(this::close);
    }

    KeepAlive keep(long id, long requestedNanos, long ttlSeconds, LeaseListener listener) {
        return register(new KeptLease(id, listener, requestedNanos, TimeUnit.SECONDS.toNanos(ttlSeconds)));
    }

    KeepAlive keep(long id, LeaseListener listener) {
        var fresh = new KeptLease(id, listener, System.nanoTime(), FIRST_RENEWAL_NANOS);
        fresh.dueNanos = System.nanoTime();
        return register(fresh);
    }

    void close() {
        serial.execute(this::loseAll);
    }

    private KeepAlive register(KeptLease fresh) {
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

    // Serial executor only

    private void loseAll() {
        closed = true;
        for (var lease : new ArrayList<>(held)) {
            lose(lease, new ClosedException(EtcdException.Fate.UNKNOWN));
        }
    }

    /// Expires leases, maintains the stream and sends due renewals. If a tick fails, the next one repeats its work.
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
                abandonStream(stream);
            }
            return;
        }
        if (stream == null) {
            if (reopenNanos - now <= 0) {
                streamRequestedNanos = now;
                stream = calls.open(LeaseGrpc.getLeaseKeepAliveMethod(), failed, new ResponseListener());
            }
        } else if (hasTimedOut(now)) {
            abandonStream(stream);
        } else if (open) {
            renewDue(stream, now);
        }
    }

    /// Returns whether a renewal or the opening of the stream has timed out. A stream that has not opened may only
    /// be waiting for a connection, but replacing it is harmless.
    private boolean hasTimedOut(long now) {
        return open
                ? sent.stream().anyMatch(renewal -> now - renewal.nanos > renewal.lease.responseTimeoutNanos())
                : now - streamRequestedNanos > MAX_RESPONSE_NANOS;
    }

    /// Cancels the stream and treats it as closed at once, because its close callback may be lost if memory runs out.
    private void abandonStream(StreamCall<?, ?> silent) {
        handleClose(silent);
        silent.cancel();
    }

    private void renewDue(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> target, long now) {
        for (var lease : held) {
            if (!lease.inFlight && lease.dueNanos - now <= 0) {
                sent.add(new InFlightRenewal(lease, System.nanoTime()));
                lease.inFlight = true;
                target.send(LeaseKeepAliveRequest.newBuilder().setID(lease.id).build());
            }
        }
    }

    private void handleResponse(LeaseKeepAliveResponse response) {
        pauseNanos = FIRST_PAUSE_NANOS;
        failed = null;
        for (Iterator<InFlightRenewal> each = sent.iterator(); each.hasNext(); ) {
            var renewal = each.next();
            if (renewal.lease.id == response.getID()) {
                each.remove();
                renewed(renewal, response);
                return;
            }
        }
    }

    private void renewed(InFlightRenewal renewal, LeaseKeepAliveResponse response) {
        var lease = renewal.lease;
        lease.inFlight = false;
        if (!held.contains(lease)) {
            return;
        }
        if (response.getTTL() <= 0) {
            lose(lease, new RefusedException(Refusal.LEASE_NOT_FOUND));
            return;
        }
        lease.extend(renewal.nanos, TimeUnit.SECONDS.toNanos(response.getTTL()));
        var result =
                new Lease.KeepAliveResponse(Protos.header(response.getHeader()), response.getID(), response.getTTL());
        lease.delivery.execute(() -> {
            if (!lease.released) {
                lease.listener.onRenewed(result);
            }
        });
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private void handleClose(StreamCall<?, ?> closedStream) {
        if (stream != closedStream) {
            return;
        }
        stream = null;
        open = false;
        failed = closedStream;
        if (!sent.isEmpty()) {
            // Members renew in order and end the stream when they reject a renewal. The oldest pending lease may be the
            // cause, so it moves to the end, where it cannot block the others again.
            var first = sent.get(0).lease;
            if (held.contains(first)) {
                held.add(first);
            }
        }
        sent.forEach(renewal -> renewal.lease.inFlight = false);
        sent.clear();
        reopenNanos = System.nanoTime() + pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
    }

    private void lose(KeptLease lease, EtcdException cause) {
        lease.aliveUntilNanos = System.nanoTime() - 1;
        // The future completes on a separate task. On the delivery executor a busy listener would delay it, and on this
        // executor its dependents would delay all other leases.
        if (!lease.released) {
            calls.transport().executor().execute(() -> lease.lost.give(cause));
        }
        lease.delivery.execute(() -> {
            if (!lease.released) {
                lease.released = true;
                lease.lost.give(cause); // the future must be complete before the listener runs
                lease.listener.onLost(cause);
            }
        });
        held.remove(lease); // last, so that the next tick retries if the notification ran out of memory
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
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
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> from, LeaseKeepAliveResponse response) {
            from.request(1);
            serial.execute(() -> {
                if (stream == from) {
                    handleResponse(response);
                }
            });
        }

        @Override
        public void closed(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> closedStream, @Nullable CallFailure failure) {
            serial.execute(() -> handleClose(closedStream));
        }
    }

    /// One lease that is kept alive. Its plain fields are confined to the serial executor; the volatile fields are
    /// shared.
    private final class KeptLease implements KeepAlive {
        private final long id;
        private final LeaseListener listener;
        private final SerialExecutor delivery;
        private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();
        private volatile long aliveUntilNanos;
        private volatile boolean released;
        private long ttlNanos;
        private long dueNanos;
        private boolean inFlight;

        KeptLease(long id, LeaseListener listener, long fromNanos, long ttlNanos) {
            this.id = id;
            this.listener = listener;
            this.delivery = new SerialExecutor(calls.transport().executor(), listeners);
            extend(fromNanos, ttlNanos);
        }

        private void extend(long fromNanos, long newTtlNanos) {
            ttlNanos = newTtlNanos;
            dueNanos = fromNanos + ttlNanos / 3;
            aliveUntilNanos = fromNanos + ttlNanos - Math.min(ttlNanos / 10, MAX_MARGIN_NANOS);
        }

        /// Returns the timeout of a renewal, which leaves time to try other members before the lease expires.
        private long responseTimeoutNanos() {
            return Math.min(ttlNanos / 6, MAX_RESPONSE_NANOS);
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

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
    private static final long MAX_RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_RENEWAL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final CallInvoker calls;
    private final Executor listenerExecutor;
    private final SerialExecutor serial;
    /// The leases in renewal order. Adding a lease again moves it to the end.
    private final Set<KeptLease> leases = Collections.newSetFromMap(new LinkedHashMap<>(16, 0.75f, true));
    /// The renewals that await a response on the current stream, oldest first.
    private final ArrayList<InFlightRenewal> inFlightRenewals = new ArrayList<>();

    private @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private @Nullable StreamCall<?, ?> failedStream;
    /// When the current stream was requested.
    private long streamRequestedNanos;

    private boolean isStreamOpen;
    /// The periodic [#tick]; null while no lease is held.
    private @Nullable ScheduledFuture<?> tickTask;

    private boolean closed;
    private long backoffNanos = INITIAL_BACKOFF_NANOS;
    private long reopenAtNanos = System.nanoTime();

    private record InFlightRenewal(KeptLease lease, long sentNanos) {}

    /// Creates a manager without a stream.
    ///
    /// @param listenerExecutor runs the listeners' callbacks, and no work that other leases depend on
    KeepAliveManager(CallInvoker calls, Executor listenerExecutor) {
        this.calls = calls.requiringLeader();
        this.listenerExecutor = listenerExecutor;
        this.serial = new SerialExecutor(calls.transport().executor());
        calls.transport().whenClosed(this::close);
    }

    KeepAlive keepAlive(long id, long requestedNanos, long ttlSeconds, LeaseListener listener) {
        return register(new KeptLease(id, listener, requestedNanos, TimeUnit.SECONDS.toNanos(ttlSeconds)));
    }

    KeepAlive keepAlive(long id, LeaseListener listener) {
        var lease = new KeptLease(id, listener, System.nanoTime(), FIRST_RENEWAL_TIMEOUT_NANOS);
        lease.renewAtNanos = System.nanoTime();
        return register(lease);
    }

    void close() {
        serial.execute(this::markAllLost);
    }

    private KeepAlive register(KeptLease lease) {
        serial.execute(() -> {
            if (closed) {
                markLost(lease, new ClosedException(EtcdException.Fate.UNKNOWN));
            } else if (!lease.released) {
                leases.add(lease);
                tick();
            }
        });
        return lease;
    }

    // Serial executor only

    private void markAllLost() {
        closed = true;
        for (var lease : new ArrayList<>(leases)) {
            markLost(lease, new ClosedException(EtcdException.Fate.UNKNOWN));
        }
    }

    /// Expires leases, maintains the stream and sends due renewals. If a tick fails, the next one repeats its work.
    private void tick() {
        if (tickTask == null && !leases.isEmpty()) {
            tickTask = calls.transport().schedulePeriodic(() -> serial.execute(this::tick), TICK_NANOS);
        }
        long now = System.nanoTime();
        for (var lease : new ArrayList<>(leases)) {
            if (lease.aliveUntilNanos - now <= 0) {
                markLost(lease, new RefusedException(Refusal.LEASE_NOT_FOUND));
            }
        }
        if (leases.isEmpty()) {
            if (tickTask != null) {
                tickTask.cancel(false);
                tickTask = null;
            }
            if (stream != null) {
                abandonStream(stream);
            }
            return;
        }
        if (stream == null) {
            if (reopenAtNanos - now <= 0) {
                streamRequestedNanos = now;
                stream = calls.redirectable()
                        .open(LeaseGrpc.getLeaseKeepAliveMethod(), failedStream, new ResponseListener());
            }
        } else if (hasTimedOut(now)) {
            abandonStream(stream);
        } else if (isStreamOpen) {
            renewDue(stream, now);
        }
    }

    /// Returns whether a renewal or the opening of the stream has timed out. A stream that has not opened may only
    /// be waiting for a connection, but replacing it is harmless.
    private boolean hasTimedOut(long now) {
        return isStreamOpen
                ? inFlightRenewals.stream()
                        .anyMatch(renewal -> now - renewal.sentNanos > renewal.lease.responseTimeoutNanos())
                : now - streamRequestedNanos > MAX_RESPONSE_TIMEOUT_NANOS;
    }

    /// Cancels the stream and treats it as closed at once, because its close callback may be lost if memory runs out.
    private void abandonStream(StreamCall<?, ?> staleStream) {
        handleClose(staleStream);
        staleStream.cancel();
    }

    private void renewDue(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> currentStream, long now) {
        for (var lease : leases) {
            if (!lease.inFlight && lease.renewAtNanos - now <= 0) {
                inFlightRenewals.add(new InFlightRenewal(lease, System.nanoTime()));
                lease.inFlight = true;
                currentStream.send(
                        LeaseKeepAliveRequest.newBuilder().setID(lease.id).build());
            }
        }
    }

    private void handleResponse(LeaseKeepAliveResponse response) {
        backoffNanos = INITIAL_BACKOFF_NANOS;
        failedStream = null;
        for (Iterator<InFlightRenewal> iterator = inFlightRenewals.iterator(); iterator.hasNext(); ) {
            var renewal = iterator.next();
            if (renewal.lease.id == response.getID()) {
                iterator.remove();
                handleRenewal(renewal, response);
                return;
            }
        }
    }

    private void handleRenewal(InFlightRenewal renewal, LeaseKeepAliveResponse response) {
        var lease = renewal.lease;
        lease.inFlight = false;
        if (!leases.contains(lease)) {
            return;
        }
        if (response.getTTL() <= 0) {
            markLost(lease, new RefusedException(Refusal.LEASE_NOT_FOUND));
            return;
        }
        lease.extend(renewal.sentNanos, TimeUnit.SECONDS.toNanos(response.getTTL()));
        var result =
                new Lease.KeepAliveResponse(Protos.header(response.getHeader()), response.getID(), response.getTTL());
        lease.listenerQueue.execute(() -> {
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
        isStreamOpen = false;
        failedStream = closedStream;
        if (!inFlightRenewals.isEmpty()) {
            // Members renew in order and end the stream when they reject a renewal. The oldest pending lease may be the
            // cause, so it moves to the end, where it cannot block the others again.
            var oldest = inFlightRenewals.get(0).lease;
            if (leases.contains(oldest)) {
                leases.add(oldest);
            }
        }
        inFlightRenewals.forEach(renewal -> renewal.lease.inFlight = false);
        inFlightRenewals.clear();
        reopenAtNanos = System.nanoTime() + backoffNanos;
        backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    }

    private void markLost(KeptLease lease, EtcdException cause) {
        lease.aliveUntilNanos = System.nanoTime() - 1;
        // The future completes on a separate task. On the delivery executor a busy listener would delay it, and on this
        // executor its dependents would delay all other leases.
        if (!lease.released) {
            calls.transport().executor().execute(() -> lease.lost.completeInternal(cause));
        }
        lease.listenerQueue.execute(() -> {
            if (!lease.released) {
                lease.released = true;
                lease.lost.completeInternal(cause); // the future must be complete before the listener runs
                lease.listener.onLost(cause);
            }
        });
        leases.remove(lease); // last, so that the next tick retries if the notification ran out of memory
    }

    @SuppressWarnings("ReferenceEquality") // compares stream identity
    private final class ResponseListener implements StreamCall.Listener<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        @Override
        public void onOpen(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> openedStream, String endpoint) {
            openedStream.request(1);
            serial.execute(() -> {
                if (stream == openedStream) {
                    isStreamOpen = true;
                    tick();
                }
            });
        }

        @Override
        public void onMessage(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> sourceStream,
                LeaseKeepAliveResponse response) {
            sourceStream.request(1);
            serial.execute(() -> {
                if (stream == sourceStream) {
                    handleResponse(response);
                }
            });
        }

        @Override
        public void onClose(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> closedStream, @Nullable CallFailure failure) {
            serial.execute(() -> handleClose(closedStream));
        }
    }

    /// One lease that is kept alive. Its plain fields are confined to the serial executor; the volatile fields are
    /// shared.
    private final class KeptLease implements KeepAlive {
        private final long id;
        private final LeaseListener listener;
        private final SerialExecutor listenerQueue;
        private final ReadOnlyFuture<EtcdException> lost = new ReadOnlyFuture<>();
        private volatile long aliveUntilNanos;
        private volatile boolean released;
        private long ttlNanos;
        private long renewAtNanos;
        private boolean inFlight;

        KeptLease(long id, LeaseListener listener, long startNanos, long ttlNanos) {
            this.id = id;
            this.listener = listener;
            this.listenerQueue = new SerialExecutor(calls.transport().executor(), listenerExecutor);
            extend(startNanos, ttlNanos);
        }

        private void extend(long startNanos, long newTtlNanos) {
            ttlNanos = newTtlNanos;
            renewAtNanos = startNanos + ttlNanos / 3;
            aliveUntilNanos = startNanos + ttlNanos - Math.min(ttlNanos / 10, MAX_MARGIN_NANOS);
        }

        /// Returns the timeout of a renewal, which leaves time to try other members before the lease expires.
        private long responseTimeoutNanos() {
            return Math.min(ttlNanos / 6, MAX_RESPONSE_TIMEOUT_NANOS);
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
            serial.execute(() -> leases.remove(this));
        }
    }
}

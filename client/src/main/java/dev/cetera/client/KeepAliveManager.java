package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps all leases of one client alive over a single stream. Each lease is renewed after a third of its TTL. When a
/// response is late, all leases fail over to a new stream. The old one stays open, because its responses still count.
///
/// Confined to its serial executor, except for the methods that submit work to it.
final class KeepAliveManager {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SLOW_RESPONSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MAX_RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long FIRST_RENEWAL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /// Further renewals wait in the client, where an urgent one can pass the others.
    private static final int MAX_IN_FLIGHT = 2048;

    private static final int MAX_LATE_STREAMS = 8;

    /// Any key shows whether a revision exists. Where it may not be read, only the cluster ID is compared.
    private static final Key PROBE_KEY = Key.of("health");

    private final CallInvoker calls;
    private final Executor listenerExecutor;
    private final SerialExecutor serial;
    private final HistoryCheck history;
    private final Set<KeptLease> leases = new LinkedHashSet<>();

    /// The leases to renew, in the order of urgency at the last tick.
    private ArrayDeque<KeptLease> due = new ArrayDeque<>();

    private @Nullable RenewalStream stream;
    private final ArrayDeque<RenewalStream> lateStreams = new ArrayDeque<>();
    private @Nullable StreamCall<?, ?> failedCall;

    /// Why the last stream has failed; null after a response.
    private @Nullable EtcdException lastFailure;

    /// The periodic [#tick]; null while the manager is idle.
    private @Nullable ScheduledFuture<?> tickTask;

    /// The new leases. Thread-safe, as is the next field.
    private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();

    /// Whether a further tick is certain.
    private volatile boolean isTicking;

    private long idleSinceNanos = System.nanoTime();

    private boolean closed;
    private long backoffNanos = INITIAL_BACKOFF_NANOS;
    private long reopenAtNanos = System.nanoTime();
    private long tickEndNanos = System.nanoTime();

    private record Arrival(KeptLease lease, Header header) {}

    private record Renewal(KeptLease lease, long sentNanos) {
        boolean canExtend() {
            return lease.isAlive() && sentNanos - lease.startNanos >= 0;
        }
    }

    /// Creates a manager without a stream.
    ///
    /// @param listenerExecutor runs the listeners' callbacks by default, and no work that other leases depend on
    KeepAliveManager(CallInvoker calls, Executor listenerExecutor) {
        this.calls = calls.requiringLeader();
        this.listenerExecutor = listenerExecutor;
        this.serial = new SerialExecutor(calls.transport().executor());
        this.history = new HistoryCheck(calls, serial);
        calls.transport().whenClosed(this::close);
    }

    Executor listenerExecutor() {
        return listenerExecutor;
    }

    KeepAlive keepAlive(Lease.GrantResponse grant, LeaseListener listener, Executor executor) {
        long ttlNanos = TimeUnit.SECONDS.toNanos(grant.ttl());
        return register(
                new KeptLease(
                        grant.id(),
                        grant.askedNanos(),
                        ttlNanos,
                        listener,
                        calls.transport().executor(),
                        executor),
                grant.header());
    }

    KeepAlive keepAlive(long id, LeaseListener listener, Executor executor) {
        var lease = new KeptLease(
                id,
                System.nanoTime(),
                FIRST_RENEWAL_TIMEOUT_NANOS,
                listener,
                calls.transport().executor(),
                executor);
        lease.renewAtNanos = lease.startNanos;
        return register(lease, Header.NONE);
    }

    void close() {
        serial.execute(() -> {
            closed = true;
            tick();
        });
    }

    /// While the ticks run, the next one takes the lease over, so a short hold wakes no thread.
    private KeepAlive register(KeptLease lease, Header header) {
        arrivals.add(new Arrival(lease, header));
        if (!isTicking) {
            serial.execute(this::startTicking);
        }
        return lease;
    }

    // Serial executor only

    /// Each lease that arrives during a tick asks for this, so it must not cost a tick for each.
    private void startTicking() {
        if (!isTicking) {
            tick();
        }
    }

    private void admitArrivals() {
        for (var arrival = arrivals.poll(); arrival != null; arrival = arrivals.poll()) {
            arrival.lease.isOfKnownHistory = history.isContinuedBy(arrival.header);
            if (leases.isEmpty()) {
                history.record(arrival.header);
            }
            leases.add(arrival.lease);
            idleSinceNanos = System.nanoTime();
        }
    }

    /// Skips the ticks that have queued up behind a long one.
    private void tickIfDue() {
        if (System.nanoTime() - tickEndNanos >= TICK_NANOS / 2) {
            tick();
            tickEndNanos = System.nanoTime();
        }
    }

    /// Expires leases, maintains the streams and sends due renewals. If a tick fails, the next one repeats its work.
    private void tick() {
        isTicking = false; // before the arrivals are taken, so that a later one is not missed if the ticks end
        admitArrivals();
        if (tickTask == null && !leases.isEmpty()) {
            tickTask = calls.transport().schedulePeriodic(() -> serial.execute(this::tickIfDue), TICK_NANOS);
        }
        long now = System.nanoTime();
        if (stream != null && stream.isOpen && stream.isResumed && !stream.hasResponded && stream.pending.isEmpty()) {
            // The checks for a restore wait for the first response, so one lease is renewed early.
            leases.stream().findFirst().ifPresent(lease -> lease.renewAtNanos = now);
        }
        boolean isLate = scanLeases(now);
        if (!leases.isEmpty()) {
            idleSinceNanos = now;
        }
        // A stream that has failed may have missed a restore, so the next lease begins anew.
        boolean isIdle = leases.isEmpty()
                && (closed || failedCall != null || now - idleSinceNanos >= CallInvoker.IDLE_STREAM_NANOS);
        // A stream that has not opened may only be waiting for a connection, but replacing it is harmless.
        if (stream != null
                && (isLate || isIdle || (!stream.isOpen && now - stream.requestedNanos > MAX_RESPONSE_TIMEOUT_NANOS))) {
            lateStreams.add(stream);
            leave(stream);
        }
        for (var late : List.copyOf(lateStreams)) {
            if (lateStreams.size() > MAX_LATE_STREAMS || late.pending.stream().noneMatch(Renewal::canExtend)) {
                lateStreams.remove(late);
                late.call.cancel();
            }
        }
        if (isIdle) {
            history.clear();
            failedCall = null;
            if (tickTask != null) {
                tickTask.cancel(false);
                tickTask = null;
            }
        } else if (stream == null && reopenAtNanos - now <= 0) {
            stream = new RenewalStream();
        }
        isTicking = tickTask != null && !closed;
        renewDue();
    }

    /// Returns whether a renewal is so late that only enough time remains to try other members.
    private boolean scanLeases(long now) {
        boolean isLate = false;
        var found = new ArrayList<KeptLease>();
        for (var iterator = leases.iterator(); iterator.hasNext(); ) {
            var lease = iterator.next();
            if (lease.isReleased()) {
                iterator.remove();
            } else if (closed || lease.remainingNanos(now) <= 0) {
                lease.markLost(closed ? new ClosedException(EtcdException.Fate.UNKNOWN) : notRenewed(lease));
                iterator.remove(); // last, so that the next tick retries if the notification ran out of memory
            } else if (lease.renewAtNanos - now <= 0) {
                lease.reportRiskIfDue(now);
                if (lease.inFlight) {
                    isLate |= now - lease.sentNanos > responseTimeoutNanos(lease.ttlNanos);
                } else {
                    found.add(lease);
                }
            }
        }
        found.sort(Comparator.<KeptLease>comparingInt(lease -> lease.rejections)
                .thenComparingLong(lease -> lease.remainingNanos(now)));
        due = new ArrayDeque<>(found);
        return isLate;
    }

    /// A lease is at risk a sixth of the TTL after its renewal was due, and a leader is then revoked. Half of that
    /// time is left for another member, unless a healthy but distant one could not respond in the first half.
    private static long responseTimeoutNanos(long ttlNanos) {
        long untilRisk = ttlNanos / 6;
        return Math.min(Math.max(untilRisk / 2, Math.min(untilRisk, SLOW_RESPONSE_NANOS)), MAX_RESPONSE_TIMEOUT_NANOS);
    }

    /// Returns the cause for a lease that is only presumed lost.
    private EtcdException notRenewed(KeptLease lease) {
        var unreachable = EtcdException.from(calls.transport().deadlineFailure(null, true))
                .getCause();
        var reason = unreachable != null ? unreachable : lastFailure;
        var failure = new ConnectionException(
                "lease " + Long.toHexString(lease.leaseId()) + " was not renewed in time: "
                        + (reason == null ? "no member has responded" : reason.getMessage()),
                EtcdException.Fate.UNKNOWN);
        failure.initCause(reason);
        return failure;
    }

    private void renewDue() {
        while (stream != null && stream.isOpen && stream.pending.size() < MAX_IN_FLIGHT && !due.isEmpty()) {
            var lease = due.remove();
            if (lease.isAlive()) {
                lease.sentNanos = System.nanoTime();
                stream.pending.add(new Renewal(lease, lease.sentNanos));
                lease.inFlight = true;
                stream.call.send(LeaseKeepAliveRequest.newBuilder()
                        .setID(lease.leaseId())
                        .build());
            }
        }
    }

    /// Stops sending on the current stream.
    private void leave(RenewalStream current) {
        stream = null;
        failedCall = current.call;
        current.pending.forEach(renewal -> renewal.lease.inFlight = false);
        reopenAtNanos = System.nanoTime() + backoffNanos;
        backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    }

    private final class RenewalStream implements StreamCall.Listener<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        final long requestedNanos = System.nanoTime();

        /// The renewals that await a response, oldest first.
        final ArrayDeque<Renewal> pending = new ArrayDeque<>();

        final StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
                calls.redirectable().open(LeaseGrpc.getLeaseKeepAliveMethod(), failedCall, this);

        boolean isOpen;
        private final boolean isResumed = failedCall != null;
        private boolean hasResponded;

        @Override
        public void onOpen(StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> opened, String endpoint) {
            opened.request(MAX_IN_FLIGHT);
            serial.execute(() -> {
                isOpen = true;
                renewDue();
            });
        }

        @Override
        public void onMessage(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> source, LeaseKeepAliveResponse response) {
            source.request(1);
            serial.execute(() -> handleResponse(response));
        }

        @Override
        public void onClose(
                StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> source, @Nullable CallFailure failure) {
            serial.execute(() -> handleClose(failure == null ? null : EtcdException.from(failure)));
        }

        private void handleResponse(LeaseKeepAliveResponse response) {
            admitArrivals();
            backoffNanos = INITIAL_BACKOFF_NANOS;
            lastFailure = null;
            var header = Protos.header(response.getHeader());
            if (!hasResponded || history.isOtherCluster(header)) {
                var earlier =
                        leases.stream().filter(lease -> lease.isOfKnownHistory).toList();
                history.verify(
                        header,
                        PROBE_KEY,
                        cause -> earlier.forEach(
                                lease -> lease.notifyListener(listener -> listener.onHistoryChanged(cause))));
                if (isResumed) {
                    leases.forEach(lease -> lease.notifyListener(listener -> listener.onResumed(lease.leaseId())));
                }
                hasResponded = true;
            }
            history.record(header);
            for (var iterator = pending.iterator(); iterator.hasNext(); ) {
                var renewal = iterator.next();
                if (renewal.lease.leaseId() == response.getID()) {
                    iterator.remove();
                    apply(renewal, new Lease.KeepAliveResponse(header, response.getID(), response.getTTL()));
                    break;
                }
            }
            renewDue();
        }

        private void apply(Renewal renewal, Lease.KeepAliveResponse response) {
            var lease = renewal.lease;
            if (!renewal.canExtend()) {
                return;
            }
            if (response.ttl() <= 0) {
                lease.markLost(new RefusedException(Refusal.LEASE_NOT_FOUND));
                leases.remove(lease);
            } else {
                lease.extend(renewal.sentNanos, TimeUnit.SECONDS.toNanos(response.ttl()));
                lease.notifyListener(listener -> listener.onRenewed(response));
            }
        }

        private void handleClose(@Nullable EtcdException failure) {
            lateStreams.remove(this);
            if (equals(stream)) {
                lastFailure = failure;
                // Members renew in order and end the stream when they reject a renewal. The oldest pending lease may be
                // the cause, so it goes last from now on, where it cannot block the others again.
                // A stale token is not its fault, and the next stream has a new one.
                if (failure != null
                        && !failure.mayPass()
                        && !CallFailure.isStaleToken(failure.text())
                        && !pending.isEmpty()) {
                    pending.element().lease.rejections++;
                }
                leave(this);
            }
        }
    }
}

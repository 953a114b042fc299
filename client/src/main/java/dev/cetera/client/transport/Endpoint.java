package dev.cetera.client.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.call.TransportConfig;
import dev.cetera.endpoint.EndpointAddress;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One endpoint and its connection. A lost connection is reestablished with a backoff from 100 ms to 3 s.
///
/// A hung peer does not close its connection. A connection is therefore probed when it is silent while calls are open,
/// or after a call that got no response. If the probe times out, the connection is replaced and its calls fail. The
/// probe is a health check, because etcd treats frequent HTTP/2 pings as abuse. Any response counts, even
/// `UNIMPLEMENTED`.
///
/// Guarded by its lock, except for the volatile fields, the counters and the concurrent set.
final class Endpoint {
    private static final long INITIAL_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 3000;
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);
    static final MethodDescriptor<byte[], byte[]> HEALTH_CHECK = MethodDescriptor.<byte[], byte[]>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .setRequestMarshaller(new OpaqueMarshaller())
            .setResponseMarshaller(new OpaqueMarshaller())
            .build();

    private final EndpointAddress endpointAddress;
    private final Function<EndpointAddress, ManagedChannel> connector;
    private final ScheduledExecutorService timer;
    private final TransportConfig transportConfig;
    private final Runnable onReady;
    private final Redialer redialer = new Redialer(this);

    /// The channels of the [Redialer], and those that it has replaced.
    private final Set<ManagedChannel> otherChannels = ConcurrentHashMap.newKeySet();

    /// An application-supplied channel, or null. It is assumed to be connected, and is never closed.
    private final @Nullable Channel externalChannel;

    /// The close actions of the calls on an application-supplied channel, which stays open when this endpoint closes.
    private final Set<Runnable> externalCalls = ConcurrentHashMap.newKeySet();

    private final CallOptions options;
    private final MemberState member = new MemberState();
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private @Nullable ManagedChannel channel;

    @GuardedBy("lock")
    private boolean closed;

    @GuardedBy("lock")
    private boolean retired;

    @GuardedBy("lock")
    private long backoffMillis = INITIAL_BACKOFF_MILLIS;

    /// Whether a [#retry] is scheduled.
    @GuardedBy("lock")
    private boolean isRetryScheduled;

    /// Why the latest connection attempt failed; null if none has failed since the last connection.
    private volatile @Nullable Status connectFailure;

    private volatile boolean ready;
    /// The number of connections that the client has closed.
    private final AtomicInteger connectionGeneration = new AtomicInteger();
    private final AtomicInteger openCalls = new AtomicInteger();
    private final AtomicInteger openHealthChecks = new AtomicInteger();
    private volatile long lastResponseNanos = System.nanoTime();

    /// Whether a call has started since the last response. It stays set when a call times out, so that the peer is
    /// still probed.
    private volatile boolean awaitingResponse;

    Endpoint(
            EndpointAddress endpointAddress,
            Function<EndpointAddress, ManagedChannel> connector,
            ScheduledExecutorService timer,
            TransportConfig transportConfig,
            Runnable onReady) {
        this.endpointAddress = endpointAddress;
        this.connector = connector;
        this.timer = timer;
        this.transportConfig = transportConfig;
        this.onReady = onReady;
        this.channel = connector.apply(endpointAddress);
        this.externalChannel = null;
        this.options = CallOptions.DEFAULT;
    }

    Endpoint(
            EndpointAddress endpointAddress,
            Channel externalChannel,
            CallOptions options,
            Function<EndpointAddress, ManagedChannel> connector,
            ScheduledExecutorService timer,
            TransportConfig transportConfig) {
        this.endpointAddress = endpointAddress;
        this.connector = connector;
        this.timer = timer;
        this.transportConfig = transportConfig;
        this.onReady = () -> {};
        this.externalChannel = externalChannel;
        this.options = options;
        this.ready = true;
    }

    /// Starts connecting.
    void start() {
        if (externalChannel != null) {
            return;
        }
        trackState(currentChannel());
        if (transportConfig.probing() != TransportConfig.Probing.NONE) {
            scheduleProbe(transportConfig.probeInterval().toNanos());
        }
    }

    /// Returns the base options of calls.
    CallOptions options() {
        return options;
    }

    EndpointAddress address() {
        return endpointAddress;
    }

    MemberState member() {
        return member;
    }

    boolean isReady() {
        return ready;
    }

    @Nullable
    Status connectFailure() {
        return connectFailure;
    }

    <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions callOptions) {
        if (externalChannel != null) {
            return externalChannel.newCall(method, callOptions);
        }
        return currentChannel().newCall(method, callOptions);
    }

    /// Returns a number that changes when the client closes a connection, before the calls on it fail.
    int connectionGeneration() {
        return connectionGeneration.get();
    }

    private ManagedChannel currentChannel() {
        lock.lock();
        try {
            if (channel == null) {
                throw new IllegalStateException("endpoint has no channel");
            }
            return channel;
        } finally {
            lock.unlock();
        }
    }

    /// Records the start of a call.
    ///
    /// @param closeAction ends the call if closing the endpoint does not; may run more than once
    void onCallStart(Runnable closeAction) {
        if (externalChannel != null) {
            externalCalls.add(closeAction);
            if (isClosed()) {
                transportConfig.executor().execute(closeAction);
            }
        }
        boolean isFirstCall = openCalls.getAndIncrement() == 0;
        if (isFirstCall && !awaitingResponse) {
            lastResponseNanos = System.nanoTime(); // silence without calls does not count
        }
        awaitingResponse = true;
    }

    void onCallEnd(Runnable closeAction) {
        externalCalls.remove(closeAction);
        openCalls.decrementAndGet();
    }

    boolean hasOpenCalls() {
        return openCalls.get() > 0 || openHealthChecks.get() > 0;
    }

    void recordResponse() {
        awaitingResponse = false;
        lastResponseNanos = System.nanoTime();
    }

    /// Stops accepting calls, and closes the connection after a grace period for those in flight.
    void retire(Runnable onClosed) {
        @Nullable ManagedChannel lastChannel;
        lock.lock();
        try {
            retired = true;
            ready = false;
            lastChannel = channel;
        } finally {
            lock.unlock();
        }
        if (lastChannel != null) {
            lastChannel.shutdown();
            schedule(
                    () -> {
                        close();
                        onClosed.run();
                    },
                    GRACE_NANOS);
        }
    }

    void close() {
        @Nullable ManagedChannel lastChannel;
        lock.lock();
        try {
            closed = true;
            ready = false;
            connectionGeneration.incrementAndGet();
            lastChannel = channel;
        } finally {
            lock.unlock();
        }
        if (lastChannel != null) {
            lastChannel.shutdownNow();
        }
        otherChannels.forEach(ManagedChannel::shutdownNow);
        externalCalls.forEach(transportConfig.executor()::execute);
    }

    /// Applies the channel's connectivity state, now and on every change.
    @SuppressWarnings("ReferenceEquality") // compares channel identity
    private void trackState(ManagedChannel trackedChannel) {
        boolean becameReady;
        boolean hasFailed;
        lock.lock();
        try {
            if (closed || retired || trackedChannel != channel) {
                return;
            }
            var state = trackedChannel.getState(true);
            becameReady = state == ConnectivityState.READY && !ready;
            ready = state == ConnectivityState.READY;
            hasFailed = state == ConnectivityState.TRANSIENT_FAILURE;
            if (ready) {
                backoffMillis = INITIAL_BACKOFF_MILLIS;
                connectFailure = null;
            } else if (hasFailed && !isRetryScheduled) {
                isRetryScheduled = true;
                scheduleRetry();
            }
            trackedChannel.notifyWhenStateChanged(state, () -> trackState(trackedChannel));
        } finally {
            lock.unlock();
        }
        if (becameReady) {
            onReady.run();
        } else if (hasFailed) {
            recordFailure(trackedChannel);
        }
    }

    /// gRPC reveals why a channel is down only by failing a call, which it does locally and at once.
    private void recordFailure(ManagedChannel failedChannel) {
        if (failedChannel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
            return;
        }
        checkHealth(failedChannel, status -> {
            if (!ready && status.getCode() != Status.Code.DEADLINE_EXCEEDED && !isClosed()) {
                connectFailure = status;
            }
        });
    }

    @GuardedBy("lock")
    private void scheduleRetry() {
        long delayMillis = backoffMillis * ThreadLocalRandom.current().nextInt(80, 121) / 100;
        backoffMillis = Math.min(MAX_BACKOFF_MILLIS, backoffMillis * 8 / 5);
        schedule(this::retry, TimeUnit.MILLISECONDS.toNanos(delayMillis));
    }

    /// Reconnects, and repeats until the channel is ready. A channel reports only the start of an outage, and its
    /// own backoff grows to two minutes.
    private void retry() {
        @Nullable ManagedChannel failedChannel = null;
        lock.lock();
        try {
            isRetryScheduled = !closed && !retired && !ready;
            if (isRetryScheduled) {
                failedChannel = channel;
                scheduleRetry();
            }
        } finally {
            lock.unlock();
        }
        if (failedChannel != null) {
            recordFailure(failedChannel);
            failedChannel.resetConnectBackoff();
        }
    }

    void schedule(Runnable task, long delayNanos) {
        try {
            var unused = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (java.util.concurrent.RejectedExecutionException e) {
            ready = false; // the client is closed
        }
    }

    private void scheduleProbe(long delayNanos) {
        schedule(this::probe, Math.max(delayNanos, TimeUnit.MILLISECONDS.toNanos(1)));
    }

    private void probe() {
        long intervalNanos = transportConfig.probeInterval().toNanos();
        long idleNanos = System.nanoTime() - lastResponseNanos;
        boolean needsProbe =
                transportConfig.probing() == TransportConfig.Probing.ALL || openCalls.get() > 0 || awaitingResponse;
        if (!ready || !needsProbe || idleNanos < intervalNanos) {
            if (!isClosed()) {
                scheduleProbe(ready && needsProbe ? intervalNanos - idleNanos : intervalNanos);
            }
            return;
        }
        var probedChannel = currentChannel();
        long responseNanosBefore = lastResponseNanos;
        checkHealth(probedChannel, status -> {
            if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && lastResponseNanos == responseNanosBefore) {
                restart(probedChannel);
            } else {
                recordResponse();
                redialer.check();
            }
            if (!isClosed()) {
                scheduleProbe(intervalNanos);
            }
        });
    }

    private void checkHealth(ManagedChannel targetChannel, Consumer<Status> onClose) {
        openHealthChecks.incrementAndGet();
        var call = targetChannel.newCall(
                HEALTH_CHECK,
                CallOptions.DEFAULT.withDeadlineAfter(
                        transportConfig.probeTimeout().toNanos(), TimeUnit.NANOSECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        openHealthChecks.decrementAndGet();
                        onClose.accept(status);
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(new byte[0]);
        call.halfClose();
    }

    private boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    /// Replaces a hung connection. Its calls fail as after a connection loss.
    @SuppressWarnings("ReferenceEquality") // compares channel identity
    private void restart(ManagedChannel hungChannel) {
        @Nullable ManagedChannel newChannel = null;
        lock.lock();
        try {
            if (!closed && !retired && channel == hungChannel) {
                ready = false;
                connectionGeneration.incrementAndGet();
                newChannel = connector.apply(endpointAddress);
                channel = newChannel;
                awaitingResponse = false;
            }
        } finally {
            lock.unlock();
        }
        hungChannel.shutdownNow();
        if (newChannel != null) {
            trackState(newChannel);
        }
    }

    Redialer redialer() {
        return redialer;
    }

    /// Returns a further channel to the address, which closes with this endpoint. Returns null if it can have none.
    @Nullable
    ManagedChannel dialAgain() {
        lock.lock();
        try {
            if (closed || retired || channel == null) {
                return null;
            }
            otherChannels.removeIf(ManagedChannel::isTerminated);
            var candidate = connector.apply(endpointAddress);
            otherChannels.add(candidate);
            return candidate;
        } finally {
            lock.unlock();
        }
    }

    /// Moves new calls and open streams to a channel from [#dialAgain]. Unary calls end where they are.
    void adopt(ManagedChannel candidate) {
        var streams = List.copyOf(member.calls);
        lock.lock();
        try {
            if (closed || retired) {
                return;
            }
            otherChannels.add(currentChannel().shutdown());
            channel = candidate;
        } finally {
            lock.unlock();
        }
        trackState(candidate);
        streams.stream().filter(MemberState.Evictable::isRetryable).forEach(MemberState.Evictable::evict);
    }

    /// Marshals messages whose content is ignored.
    private static final class OpaqueMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            return new byte[0];
        }
    }
}

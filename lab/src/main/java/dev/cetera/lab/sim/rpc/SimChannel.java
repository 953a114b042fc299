package dev.cetera.lab.sim.rpc;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.MethodDescriptor;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A client channel to one host. Calls reach the member's gRPC services in serialized form, as over a socket, with
/// random delays. They fail when the host stops or is cut off.
///
/// Clients and members are both confined to the simulation thread. Call deadlines and executors are ignored; the
/// [EventQueue] is the only clock.
public final class SimChannel extends Channel {
    /// The server end of the channel.
    public interface Target {
        /// Counts an event for the report.
        default void countEvent(String event) {}

        /// Returns the member's services, or null if no member is serving clients.
        @Nullable
        HandlerRegistry services();

        /// Returns the member's incarnation number. A call ends with the incarnation that it reached.
        int incarnation();

        /// Sets the name of the method being invoked; null after the invocation.
        void setCurrentMethod(@Nullable String method);

        /// Schedules an action, which is dropped if the given incarnation has ended.
        void schedule(int incarnation, long delayNanos, EventQueue.Action action);
    }

    private static final int DEFAULT_WINDOW_BYTES = 64 << 10;

    private final String name;
    private final Target target;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final Set<SimCall<?, ?>> calls = new LinkedHashSet<>();
    private boolean cut;
    private long extraNanos;
    private int brokenCalls;

    /// The bytes of responses that clients have not read, as counted by the member.
    private long unsentBytes;

    public SimChannel(String name, Target target, EventQueue eventQueue, Trace trace, Random random) {
        this.name = name;
        this.target = target;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        // Some clients read slowly, so that members encounter streams that are not ready.
        int window = random.nextInt(4) == 0 ? 200 + random.nextInt(3_000) : DEFAULT_WINDOW_BYTES;
        long maxExtraDelayNanos = random.nextInt(20) == 0 ? random.nextInt(300) * EventQueue.MILLISECOND : 0;
        return new SimCall<>(this, method, window, maxExtraDelayNanos);
    }

    @Override
    public String authority() {
        return name;
    }

    // Faults

    /// Blocks all traffic and breaks the calls in flight.
    public void cut() {
        cut = true;
        breakAll(5_000);
    }

    /// Adds latency to all messages.
    public void slowDown(long nanos) {
        extraNanos = nanos;
    }

    public void heal() {
        cut = false;
        extraNanos = 0;
    }

    /// Breaks all calls because the member has stopped.
    public void onMemberStopped() {
        unsentBytes = 0;
        breakAll(random.nextInt(4) == 0 ? 5_000 : 50);
    }

    private void breakAll(int maxMillis) {
        for (var call : List.copyOf(calls)) {
            brokenCalls++;
            call.disconnect((1 + random.nextInt(maxMillis)) * EventQueue.MILLISECOND);
        }
    }

    /// Returns the number of broken calls.
    public int brokenCalls() {
        return brokenCalls;
    }

    /// Returns the member's count of unsent response bytes.
    public long unsentBytes() {
        return unsentBytes;
    }

    // Used by calls

    boolean isOpen() {
        return !cut && target.services() != null;
    }

    Target target() {
        return target;
    }

    EventQueue eventQueue() {
        return eventQueue;
    }

    Random random() {
        return random;
    }

    long delay() {
        return (50 + random.nextInt(800)) * EventQueue.MICROSECOND + extraNanos;
    }

    void onCallStarted(SimCall<?, ?> call) {
        calls.add(call);
    }

    void onCallEnded(SimCall<?, ?> call) {
        calls.remove(call);
    }

    void unsentBytes(int delta) {
        unsentBytes += delta;
    }

    void trace(Object... parts) {
        trace.add(parts);
    }

    String name() {
        return name;
    }
}

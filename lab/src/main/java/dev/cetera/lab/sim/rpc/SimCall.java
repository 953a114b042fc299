package dev.cetera.lab.sim.rpc;

import dev.cetera.api.Refusal;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The client side of a simulated call, and its transport. Messages in either direction arrive late and in order, or
/// not at all. Confined to the simulation thread.
final class SimCall<Q, A> extends ClientCall<Q, A> {
    /// An item in flight to the client.
    private sealed interface Part {
        record Message(byte[] bytes) implements Part {}

        record Headers(Metadata headers) implements Part {}

        record Close(Status status, Metadata trailers) implements Part {}
    }

    private final SimChannel channel;
    private final MethodDescriptor<Q, A> method;
    private final long maxExtraDelayNanos;

    /// The flow-control window: the bytes that the server may send before the client reads any.
    private int window;

    /// The actions in flight to the server. Each delivery takes the head of the queue, which preserves order under
    /// any delay.
    private final ArrayDeque<EventQueue.Action> toServer = new ArrayDeque<>();

    private final ArrayDeque<Part> toClient = new ArrayDeque<>();
    private long lastArrivalAtServer;
    private long lastArrivalAtClient;

    private @Nullable Listener<A> listener;
    private @Nullable SimServerCall<?, ?> server;

    /// The incarnation of the member that the call reached; 0 before it connects.
    private int incarnation;

    /// Whether the connection is lost.
    private boolean disconnected;

    /// Whether the call has ended for the client, by a status or by its own cancellation.
    private boolean ended;

    // Received by the client
    private final ArrayDeque<Part> received = new ArrayDeque<>();
    private int demand;
    private boolean delivering;

    /// The bytes that the server has sent and the client has not read.
    private long unreadBytes;

    SimCall(SimChannel channel, MethodDescriptor<Q, A> method, int window, long maxExtraDelayNanos) {
        this.channel = channel;
        this.method = method;
        this.window = window;
        this.maxExtraDelayNanos = maxExtraDelayNanos;
    }

    String methodName() {
        return Objects.requireNonNullElse(method.getBareMethodName(), method.getFullMethodName());
    }

    SimChannel channel() {
        return channel;
    }

    // Client side

    @Override
    public void start(Listener<A> responseListener, Metadata headers) {
        listener = responseListener;
        // The probes of a stream that requires a leader expect etcd's error.
        if ((method.getType() == MethodDescriptor.MethodType.UNARY || !headers.containsKey(MetadataKeys.HAS_LEADER))
                && channel.random().nextBoolean()) {
            headers.put(MetadataKeys.FAILOVER, "true");
        }
        channel.onCallStarted(this);
        channel.eventQueue().schedule(wireDelay(), () -> connect(headers));
        lastArrivalAtServer = channel.eventQueue().now();
    }

    @Override
    public void sendMessage(Q message) {
        var bytes = SimMarshalling.bytes(method.streamRequest(message));
        channel.trace(channel.name(), "receives:", methodName(), new SimMarshalling.TracedMessage(message, bytes));
        sendToServer(() -> requireServer().onMessageReceived(bytes));
    }

    @Override
    public void halfClose() {
        sendToServer(() -> requireServer().onHalfClosed());
    }

    @Override
    public void request(int messages) {
        demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + messages);
        if (!received.isEmpty()) {
            channel.eventQueue().schedule(0, this::deliver);
        }
    }

    @Override
    public void cancel(@Nullable String reason, @Nullable Throwable cause) {
        if (ended) {
            return;
        }
        ended = true;
        toClient.clear();
        received.clear();
        sendToServer(() -> requireServer().onCancelled());
        var status = Status.CANCELLED.withDescription(reason).withCause(cause);
        channel.eventQueue().schedule(0, () -> notifyClosed(status, new Metadata()));
    }

    @Override
    public boolean isReady() {
        return listener != null && !ended && !disconnected;
    }

    private SimServerCall<?, ?> requireServer() {
        return Objects.requireNonNull(server);
    }

    private Listener<A> requireListener() {
        return Objects.requireNonNull(listener);
    }

    // Transport

    private long wireDelay() {
        return channel.delay() + (maxExtraDelayNanos == 0 ? 0 : channel.random().nextLong(maxExtraDelayNanos));
    }

    private void connect(Metadata headers) {
        var services = channel.target().services();
        if (disconnected || services == null || !channel.isOpen()) {
            disconnect((1 + channel.random().nextInt(1_000)) * EventQueue.MILLISECOND);
            return;
        }
        incarnation = channel.target().incarnation();
        channel.target().schedule(incarnation, 0, () -> {
            if (disconnected) {
                return;
            }
            var serverCall = SimServerCall.start(this, services, method.getFullMethodName(), headers);
            server = serverCall;
            // Deliver what the client sent while connecting.
            for (int i = toServer.size(); i > 0; i--) {
                runNextOnServer();
            }
        });
        channel.eventQueue().schedule(wireDelay(), () -> {
            if (!ended && !disconnected) {
                requireListener().onReady();
            }
        });
    }

    private void sendToServer(EventQueue.Action action) {
        if (disconnected) {
            return;
        }
        toServer.add(action);
        lastArrivalAtServer = Math.max(lastArrivalAtServer, channel.eventQueue().now() + wireDelay());
        channel.eventQueue().scheduleAt(lastArrivalAtServer, () -> {
            if (server != null) {
                channel.target().schedule(incarnation, 0, this::runNextOnServer);
            }
        });
    }

    /// Runs the next queued action on the server's host.
    private void runNextOnServer() throws Exception {
        var action = toServer.poll();
        if (action != null && !disconnected) {
            action.run();
        }
    }

    private void sendToClient(Part part) {
        if (disconnected || ended) {
            return;
        }
        toClient.add(part);
        lastArrivalAtClient = Math.max(lastArrivalAtClient, channel.eventQueue().now() + wireDelay());
        channel.eventQueue().scheduleAt(lastArrivalAtClient, () -> {
            var first = toClient.poll();
            if (first != null) {
                received.add(first);
                deliver();
            }
        });
    }

    private void deliver() {
        if (delivering) {
            return;
        }
        delivering = true;
        while (!ended && !received.isEmpty() && (demand > 0 || !(received.peek() instanceof Part.Message))) {
            switch (received.remove()) {
                case Part.Headers(var headers) -> requireListener().onHeaders(headers);
                case Part.Message(var bytes) -> deliverMessage(bytes);
                case Part.Close(var status, var trailers) -> {
                    ended = true;
                    channel.trace(
                            channel.name(), "ends:", methodName(), String.valueOf(status.getCode()), text(status));
                    notifyClosed(status, trailers);
                }
            }
        }
        delivering = false;
    }

    private static String text(Status status) {
        return Objects.requireNonNullElse(status.getDescription(), "");
    }

    private void deliverMessage(byte[] bytes) {
        demand--;
        var message = method.parseResponse(new ByteArrayInputStream(bytes));
        channel.trace(channel.name(), "responds:", methodName(), new SimMarshalling.TracedMessage(message, bytes));
        boolean wasWindowFull = unreadBytes >= window;
        unreadBytes -= bytes.length;
        if (wasWindowFull && unreadBytes < window && !disconnected && server != null) {
            channel.target()
                    .schedule(incarnation, wireDelay(), () -> requireServer().onWindowOpen());
        }
        requireListener().onMessage(message);
    }

    private void notifyClosed(Status status, Metadata trailers) {
        channel.onCallEnded(this);
        if (server != null && !disconnected) {
            scheduleOnServer(wireDelay(), () -> requireServer().onStatusDelivered());
        }
        requireListener().onClose(status, trailers);
    }

    /// Breaks the connection. Only items already in flight to the client may still arrive, and each side notices
    /// the loss at a different time.
    void disconnect(long clientDelayNanos) {
        if (disconnected) {
            return;
        }
        disconnected = true;
        channel.onCallEnded(this);
        toServer.clear();
        if (channel.random().nextBoolean()) {
            toClient.clear();
        }
        if (server != null) {
            channel.target()
                    .schedule(
                            incarnation,
                            channel.random().nextInt(5_000) * EventQueue.MILLISECOND,
                            () -> requireServer().onCancelled());
        }
        channel.eventQueue().schedule(clientDelayNanos, () -> {
            if (!ended) {
                ended = true;
                channel.trace(channel.name(), "loses the connection of", methodName());
                notifyClosed(Status.UNAVAILABLE.withDescription("the connection is lost"), new Metadata());
            }
        });
    }

    // Server side

    boolean isWindowOpen() {
        return unreadBytes < window && !disconnected;
    }

    /// Makes the call ready only when the client has read everything.
    void readyOnlyWhenDrained() {
        window = 1;
    }

    /// Updates the member's count of unsent response bytes for this connection.
    void addUnsentBytes(int delta) {
        if (channel.target().incarnation() == incarnation) {
            channel.unsentBytes(delta);
        }
    }

    void sendResponse(Metadata headers) {
        sendToClient(new Part.Headers(headers));
    }

    void sendResponse(byte[] message) {
        unreadBytes += message.length;
        sendToClient(new Part.Message(message));
    }

    void sendClose(Status status, Metadata trailers) {
        if (method.getType() == MethodDescriptor.MethodType.BIDI_STREAMING
                && text(status).equals(Refusal.REDIRECTED)) {
            channel.target().countEvent("redirected " + methodName());
        }
        sendToClient(new Part.Close(status, trailers));
    }

    void setCurrentMethod(@Nullable String methodName) {
        channel.target().setCurrentMethod(methodName);
    }

    /// Schedules an action on the server's host.
    void scheduleOnServer(long delayNanos, EventQueue.Action action) {
        channel.target().schedule(incarnation, delayNanos, action);
    }
}

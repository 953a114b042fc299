package dev.cetera.lab.sim;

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
    private final long slowness;

    /// The flow-control window: the bytes that the server may send before the client reads any.
    private int window;

    /// The actions in flight to the server. Each delivery takes the head of the queue, which preserves order under
    /// any delay.
    private final ArrayDeque<EventQueue.Action> toServer = new ArrayDeque<>();

    private final ArrayDeque<Part> toClient = new ArrayDeque<>();
    private long lastToServer;
    private long lastToClient;

    private @Nullable Listener<A> listener;
    private @Nullable SimServerCall<?, ?> server;

    /// The incarnation of the member that the call reached; 0 before it connects.
    private int life;

    /// Whether the connection is lost.
    private boolean broken;

    /// Whether the call has ended for the client, by a status or by its own cancellation.
    private boolean ended;

    // Received by the client
    private final ArrayDeque<Part> arrived = new ArrayDeque<>();
    private int wanted;
    private boolean delivering;

    /// The bytes that the server has sent and the client has not read.
    private long unreadBytes;

    SimCall(SimChannel channel, MethodDescriptor<Q, A> method, int window, long slowness) {
        this.channel = channel;
        this.method = method;
        this.window = window;
        this.slowness = slowness;
    }

    String what() {
        return Objects.requireNonNullElse(method.getBareMethodName(), method.getFullMethodName());
    }

    SimChannel channel() {
        return channel;
    }

    // Client side

    @Override
    public void start(Listener<A> responses, Metadata headers) {
        listener = responses;
        channel.begun(this);
        channel.eventQueue().in(wireDelay(), () -> connect(headers));
        lastToServer = channel.eventQueue().now();
    }

    @Override
    public void sendMessage(Q message) {
        var bytes = SimMarshalling.bytes(method.streamRequest(message));
        channel.trace(channel.name(), "receives:", what(), new SimMarshalling.TracedMessage(message, bytes));
        sendToServer(() -> requireServer().arrived(bytes));
    }

    @Override
    public void halfClose() {
        sendToServer(() -> requireServer().halfClosed());
    }

    @Override
    public void request(int messages) {
        wanted = (int) Math.min(Integer.MAX_VALUE, (long) wanted + messages);
        if (!arrived.isEmpty()) {
            channel.eventQueue().in(0, this::deliver);
        }
    }

    @Override
    public void cancel(@Nullable String why, @Nullable Throwable cause) {
        if (ended) {
            return;
        }
        ended = true;
        toClient.clear();
        arrived.clear();
        sendToServer(() -> requireServer().cancelled());
        var status = Status.CANCELLED.withDescription(why).withCause(cause);
        channel.eventQueue().in(0, () -> notifyClosed(status, new Metadata()));
    }

    @Override
    public boolean isReady() {
        return listener != null && !ended && !broken;
    }

    private SimServerCall<?, ?> requireServer() {
        return Objects.requireNonNull(server);
    }

    private Listener<A> requireListener() {
        return Objects.requireNonNull(listener);
    }

    // Transport

    private long wireDelay() {
        return channel.delay() + (slowness == 0 ? 0 : channel.random().nextLong(slowness));
    }

    private void connect(Metadata headers) {
        var services = channel.target().services();
        if (broken || services == null || !channel.isOpen()) {
            breakOff((1 + channel.random().nextInt(1_000)) * EventQueue.MILLISECOND);
            return;
        }
        life = channel.target().life();
        channel.target().soon(life, 0, () -> {
            if (broken) {
                return;
            }
            var begun = SimServerCall.begin(this, services, method.getFullMethodName(), headers);
            server = begun;
            // Deliver what the client sent while connecting.
            for (int i = toServer.size(); i > 0; i--) {
                next();
            }
        });
        channel.eventQueue().in(wireDelay(), () -> {
            if (!ended && !broken) {
                requireListener().onReady();
            }
        });
    }

    private void sendToServer(EventQueue.Action step) {
        if (broken) {
            return;
        }
        toServer.add(step);
        lastToServer = Math.max(lastToServer, channel.eventQueue().now() + wireDelay());
        channel.eventQueue().at(lastToServer, () -> {
            if (server != null) {
                channel.target().soon(life, 0, this::next);
            }
        });
    }

    /// Runs the next queued action on the server's host.
    private void next() throws Exception {
        var step = toServer.poll();
        if (step != null && !broken) {
            step.happen();
        }
    }

    private void sendToClient(Part part) {
        if (broken || ended) {
            return;
        }
        toClient.add(part);
        lastToClient = Math.max(lastToClient, channel.eventQueue().now() + wireDelay());
        channel.eventQueue().at(lastToClient, () -> {
            var first = toClient.poll();
            if (first != null) {
                arrived.add(first);
                deliver();
            }
        });
    }

    private void deliver() {
        if (delivering) {
            return;
        }
        delivering = true;
        while (!ended && !arrived.isEmpty() && (wanted > 0 || !(arrived.peek() instanceof Part.Message))) {
            switch (arrived.remove()) {
                case Part.Headers(var headers) -> requireListener().onHeaders(headers);
                case Part.Message(var bytes) -> deliverMessage(bytes);
                case Part.Close(var status, var trailers) -> {
                    ended = true;
                    channel.trace(channel.name(), "ends:", what(), String.valueOf(status.getCode()), text(status));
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
        wanted--;
        var message = method.parseResponse(new ByteArrayInputStream(bytes));
        channel.trace(channel.name(), "responds:", what(), new SimMarshalling.TracedMessage(message, bytes));
        boolean full = unreadBytes >= window;
        unreadBytes -= bytes.length;
        if (full && unreadBytes < window && !broken && server != null) {
            channel.target().soon(life, wireDelay(), () -> requireServer().ready());
        }
        requireListener().onMessage(message);
    }

    private void notifyClosed(Status status, Metadata trailers) {
        channel.ended(this);
        if (server != null && !broken) {
            later(wireDelay(), () -> requireServer().ended());
        }
        requireListener().onClose(status, trailers);
    }

    /// Breaks the connection. Only items already in flight to the client may still arrive, and each side notices
    /// the loss at a different time.
    void breakOff(long clientNotices) {
        if (broken) {
            return;
        }
        broken = true;
        channel.ended(this);
        toServer.clear();
        if (channel.random().nextBoolean()) {
            toClient.clear();
        }
        if (server != null) {
            channel.target()
                    .soon(
                            life,
                            channel.random().nextInt(5_000) * EventQueue.MILLISECOND,
                            () -> requireServer().cancelled());
        }
        channel.eventQueue().in(clientNotices, () -> {
            if (!ended) {
                ended = true;
                channel.trace(channel.name(), "loses the connection of", what());
                notifyClosed(Status.UNAVAILABLE.withDescription("the connection is lost"), new Metadata());
            }
        });
    }

    // Server side

    boolean isWindowOpen() {
        return unreadBytes < window && !broken;
    }

    /// Makes the call ready only when the client has read everything.
    void readyOnlyWhenDrained() {
        window = 1;
    }

    /// Updates the member's count of unsent response bytes for this connection.
    void unsent(int change) {
        if (channel.target().life() == life) {
            channel.unsent(change);
        }
    }

    void sent(Metadata headers) {
        sendToClient(new Part.Headers(headers));
    }

    void sent(byte[] message) {
        unreadBytes += message.length;
        sendToClient(new Part.Message(message));
    }

    void closed(Status status, Metadata trailers) {
        sendToClient(new Part.Close(status, trailers));
    }

    void setCurrentMethod(@Nullable String what) {
        channel.target().setCurrentMethod(what);
    }

    /// Schedules an action on the server's host.
    void later(long delayNanos, EventQueue.Action what) {
        channel.target().soon(life, delayNanos, what);
    }
}

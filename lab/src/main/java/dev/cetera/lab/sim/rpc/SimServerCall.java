package dev.cetera.lab.sim.rpc;

import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.rpc.ChunkedResponseSink;
import io.grpc.Attributes;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The server side of a [SimCall]. All its methods run on the member's host. Confined to the simulation thread.
final class SimServerCall<Q, A> extends ServerCall<Q, A> {
    private final SimCall<?, ?> client;
    private final MethodDescriptor<Q, A> method;
    private final SimStreamWriter streamWriter;
    private final Attributes attributes;
    private final ArrayDeque<byte[]> received = new ArrayDeque<>();
    private @Nullable Listener<Q> listener;
    private int demand;
    private boolean delivering;
    private boolean halfClosed;
    private boolean headersSent;
    private boolean closed;
    private boolean cancelled;

    private SimServerCall(SimCall<?, ?> client, MethodDescriptor<Q, A> method) {
        this.client = client;
        this.method = method;
        this.streamWriter = new SimStreamWriter(client, this);
        // Half of the calls lack a direct connection, as in-process calls do.
        this.attributes = client.channel().random().nextBoolean()
                ? Attributes.EMPTY
                : Attributes.newBuilder()
                        .set(ChunkedResponseSink.KEY, streamWriter)
                        .build();
    }

    /// Starts the call on the service that implements the method.
    static SimServerCall<?, ?> start(SimCall<?, ?> client, HandlerRegistry services, String method, Metadata headers) {
        return start(client, Objects.requireNonNull(services.lookupMethod(method, null), method), headers);
    }

    private static <Q, A> SimServerCall<Q, A> start(
            SimCall<?, ?> client, ServerMethodDefinition<Q, A> method, Metadata headers) {
        var call = new SimServerCall<>(client, method.getMethodDescriptor());
        call.listener = method.getServerCallHandler().startCall(call, headers);
        client.scheduleOnServer(0, call::onWindowOpen);
        return call;
    }

    // Transport events

    void onMessageReceived(byte[] message) {
        received.add(message);
        deliver();
    }

    void onHalfClosed() {
        halfClosed = true;
        deliver();
    }

    void onCancelled() {
        if (!cancelled) {
            cancelled = true;
            requireListener().onCancel();
            streamWriter.onCancelled();
        }
    }

    /// Called after the client has received the final status.
    void onStatusDelivered() {
        if (!cancelled && closed) {
            requireListener().onComplete();
        } else {
            onCancelled();
        }
    }

    /// Called when the flow-control window reopens.
    void onWindowOpen() {
        if (streamWriter.isInUse()) {
            streamWriter.resume();
        } else if (!cancelled && !closed && isReady()) {
            requireListener().onReady();
        }
    }

    private Listener<Q> requireListener() {
        return Objects.requireNonNull(listener);
    }

    private void deliver() {
        if (delivering) {
            return;
        }
        delivering = true;
        while (demand > 0 && !received.isEmpty() && !cancelled) {
            demand--;
            var stream = new ByteArrayInputStream(received.remove());
            requireListener().onMessage(method.parseRequest(stream));
        }
        if (halfClosed && received.isEmpty() && !cancelled) {
            halfClosed = false;
            client.setCurrentMethod(method.getBareMethodName());
            requireListener().onHalfClose();
            client.setCurrentMethod(null);
        }
        delivering = false;
    }

    // Service API

    @Override
    public void request(int messages) {
        demand = (int) Math.min(Integer.MAX_VALUE, (long) demand + messages);
        if (!received.isEmpty()) {
            client.scheduleOnServer(0, this::deliver);
        }
    }

    @Override
    public void sendHeaders(Metadata headers) {
        SimThread.yieldPoint();
        require(!headersSent, "headers are sent twice");
        require(!closed, "headers are sent after close");
        headersSent = true;
        client.sendResponse(headers);
    }

    @Override
    public void sendMessage(A message) {
        SimThread.yieldPoint();
        requireOpen();
        client.sendResponse(SimMarshalling.bytes(method.streamResponse(message)));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        SimThread.yieldPoint();
        require(!closed, "the call is closed twice");
        closed = true;
        if (!cancelled) {
            streamWriter.flush();
            client.sendClose(status, trailers);
        }
    }

    /// Checks that a message may be sent now.
    void requireOpen() {
        require(headersSent, "a message is sent before the headers");
        require(!closed, "a message is sent after close");
    }

    /// Enforces a precondition that gRPC also enforces.
    private void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(method.getFullMethodName() + ": " + message);
        }
    }

    /// Returns whether the service's `startCall` is still running.
    boolean isStarting() {
        return listener == null;
    }

    /// Honors only a threshold of 1, which means ready once the client has read everything. Other thresholds are
    /// approximated by the clients' windows, some of which are as small.
    @Override
    public void setOnReadyThreshold(int bytes) {
        if (bytes == 1) {
            client.readyOnlyWhenDrained();
        }
    }

    @Override
    public boolean isReady() {
        return !closed && !cancelled && client.isWindowOpen();
    }

    @Override
    public boolean isCancelled() {
        SimThread.yieldPoint();
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public @Nullable String getAuthority() {
        return null;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method;
    }
}

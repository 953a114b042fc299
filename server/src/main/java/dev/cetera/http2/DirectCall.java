package dev.cetera.http2;

import dev.cetera.rpc.ByteArrayMessage;
import dev.cetera.rpc.DirectConnection.Frames;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Drainable;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A unary call that bypasses grpc-java but looks like any other call to the service. The response is sent in one piece
/// when the service closes the call, and carries no metadata.
///
/// Confined to the connection's event loop, except for the [ServerCall] methods, which any thread may use, one at a
/// time.
///
/// @param <Q> the request type
/// @param <A> the response type
final class DirectCall<Q, A> extends ServerCall<Q, A> {
    final int stream;

    /// By [System#nanoTime]; means nothing unless it [#isTimed].
    final long deadlineNanos;

    final boolean isTimed;

    private final DirectCalls calls;
    private final ServerMethodDefinition<Q, A> method;
    private volatile boolean cancelled;

    // ---- the event loop's ----
    /// Until the service has the call.
    private @Nullable GrpcRequestHeaders headers;
    /// Until the service has it.
    private byte @Nullable [] request;

    private ServerCall.@Nullable Listener<Q> listener;
    private boolean wanted;
    private boolean answered;

    // ---- the service's until it closes the call, then the event loop's ----
    private @Nullable InputStream message;
    private int messageBytes;
    /// In the place of a `message` that takes long to write: with its prefix.
    private @Nullable ByteBuf written;

    private @Nullable Status status;

    DirectCall(DirectCalls calls, int stream, ServerMethodDefinition<Q, A> method, GrpcRequestHeaders headers) {
        this.calls = calls;
        this.stream = stream;
        this.method = method;
        this.headers = headers;
        this.isTimed = headers.timeoutNanos() != GrpcRequestHeaders.NO_TIMEOUT;
        this.deadlineNanos = isTimed ? System.nanoTime() + headers.timeoutNanos() : 0;
    }

    // ---- the connection's side ----

    /// Null from when the service has the call.
    @Nullable
    GrpcRequestHeaders headers() {
        return headers;
    }

    /// Gives the service the call, and the request when it asks for it.
    void start(byte[] whole) {
        var metadata = Objects.requireNonNull(headers).metadata();
        headers = null;
        request = whole;
        try {
            listener = method.getServerCallHandler().startCall(this, metadata);
        } catch (RuntimeException broken) {
            calls.failed(stream, broken);
        }
        deliver();
    }

    private void deliver() {
        var whole = request;
        var service = listener;
        if (wanted && whole != null && service != null) {
            request = null;
            try {
                service.onMessage(method.getMethodDescriptor().parseRequest(new ByteArrayMessage(whole)));
                service.onHalfClose();
            } catch (RuntimeException broken) {
                calls.failed(stream, broken);
            }
        }
    }

    /// How the service has closed it.
    Status status() {
        return Objects.requireNonNull(status);
    }

    /// Of the answer's message with its prefix; 0 when there is none.
    int dataBytes() {
        return message == null && written == null ? 0 : Frames.PREFIX_BYTES + messageBytes;
    }

    /// Whether it has ended well, with a message that is yet to be written and takes no time.
    boolean isShort() {
        return message != null && status().isOk();
    }

    /// Writes the message with its prefix, once.
    void writeData(ByteBufOutputStream to) {
        var whole = (Drainable) Objects.requireNonNull(message);
        message = null;
        to.buffer().writeByte(0).writeInt(messageBytes);
        try {
            int _ = whole.drainTo(to);
        } catch (IOException impossible) {
            throw new UncheckedIOException("cannot write to an in-memory buffer", impossible);
        }
    }

    /// The message with its prefix, which is the caller's from now on; null when there is none.
    @Nullable
    ByteBuf takeData() {
        var data = written;
        written = null;
        if (message != null) {
            data = calls.buffer(dataBytes());
            writeData(new ByteBufOutputStream(data));
        }
        return data;
    }

    /// The message will not be sent.
    void dropData() {
        message = null;
        var data = takeData();
        if (data != null) {
            data.release();
        }
    }

    boolean isAnswered() {
        return answered;
    }

    /// All of the answer is given to the connection.
    void answered() {
        answered = true;
    }

    /// Its stream is closed, or about to be.
    void ended() {
        var service = listener;
        request = null;
        cancelled = !answered;
        if (service == null) {
            return;
        }
        if (answered) {
            service.onComplete();
        } else if (isTimed) {
            // As gRPC has it: the service can tell whether the time was over.
            long left = deadlineNanos - System.nanoTime();
            try (var timed = Context.ROOT.withDeadlineAfter(left, TimeUnit.NANOSECONDS, calls.loop())) {
                timed.run(service::onCancel);
            }
        } else {
            service.onCancel();
        }
    }

    // ---- the service's side ----

    @Override
    public void request(int messages) {
        calls.onLoop(() -> {
            wanted = true;
            deliver();
        });
    }

    /// They leave with the message.
    @Override
    public void sendHeaders(Metadata none) {}

    @Override
    public void sendMessage(A answer) {
        if (dataBytes() != 0) {
            throw new IllegalStateException("more than one response to " + method.getMethodDescriptor());
        }
        var whole = method.getMethodDescriptor().streamResponse(answer);
        try {
            messageBytes = whole.available();
        } catch (IOException impossible) {
            throw new UncheckedIOException("cannot determine the size of an in-memory buffer", impossible);
        }
        message = whole;
    }

    @Override
    public void close(Status end, Metadata none) {
        if (status != null) {
            throw new IllegalStateException("call already closed");
        }
        status = end;
        if (messageBytes > DirectResponseWriter.SHORT_BYTES) {
            written = takeData(); // by who has made it, which an event loop has no time for
        }
        calls.closed(this);
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public Attributes getAttributes() {
        return calls.attributes();
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }
}

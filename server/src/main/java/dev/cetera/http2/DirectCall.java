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
    final int streamId;

    /// The deadline, by [System#nanoTime]. Valid only if [#hasDeadline] is true.
    final long deadlineNanos;

    final boolean hasDeadline;

    private final DirectCalls calls;
    private final ServerMethodDefinition<Q, A> method;
    private volatile boolean cancelled;

    // State confined to the event loop
    /// The request headers; null once the call has been passed to the service.
    private @Nullable GrpcRequestHeaders headers;
    /// The request, until it is delivered to the service.
    private byte @Nullable [] request;

    private ServerCall.@Nullable Listener<Q> listener;
    private boolean requested;
    private boolean responded;

    // State owned by the service until it closes the call, then by the event loop
    private @Nullable InputStream message;
    private int messageBytes;
    /// The serialized response with its gRPC prefix. Replaces `message` if that is large.
    private @Nullable ByteBuf serialized;

    private @Nullable Status status;

    DirectCall(DirectCalls calls, int streamId, ServerMethodDefinition<Q, A> method, GrpcRequestHeaders headers) {
        this.calls = calls;
        this.streamId = streamId;
        this.method = method;
        this.headers = headers;
        this.hasDeadline = headers.timeoutNanos() != GrpcRequestHeaders.NO_TIMEOUT;
        this.deadlineNanos = hasDeadline ? System.nanoTime() + headers.timeoutNanos() : 0;
    }

    // Methods for the connection

    /// Returns the request headers, or null once the call has been passed to the service.
    @Nullable
    GrpcRequestHeaders headers() {
        return headers;
    }

    /// Starts the call on the service, and delivers the request when the service asks for it.
    void start(byte[] requestBytes) {
        var metadata = Objects.requireNonNull(headers).metadata();
        headers = null;
        request = requestBytes;
        try {
            listener = method.getServerCallHandler().startCall(this, metadata);
        } catch (RuntimeException failure) {
            calls.onServiceFailure(streamId, failure);
        }
        deliver();
    }

    private void deliver() {
        var requestBytes = request;
        var callListener = listener;
        if (requested && requestBytes != null && callListener != null) {
            request = null;
            try {
                callListener.onMessage(method.getMethodDescriptor().parseRequest(new ByteArrayMessage(requestBytes)));
                callListener.onHalfClose();
            } catch (RuntimeException failure) {
                calls.onServiceFailure(streamId, failure);
            }
        }
    }

    /// Returns the status with which the service closed the call.
    Status status() {
        return Objects.requireNonNull(status);
    }

    /// Returns the size of the response message including its prefix, or 0 if there is none.
    int dataBytes() {
        return message == null && serialized == null ? 0 : Frames.PREFIX_BYTES + messageBytes;
    }

    /// Returns whether the call succeeded with a small response that has not been serialized yet.
    boolean hasSmallResponse() {
        return message != null && status().isOk();
    }

    /// Writes the response message with its prefix. May be called only once.
    void writeData(ByteBufOutputStream out) {
        var drainable = (Drainable) Objects.requireNonNull(message);
        message = null;
        out.buffer().writeByte(0).writeInt(messageBytes);
        try {
            int _ = drainable.drainTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to an in-memory buffer", e);
        }
    }

    /// Returns the response message with its prefix, or null if there is none. The caller must release it.
    @Nullable
    ByteBuf takeData() {
        var data = serialized;
        serialized = null;
        if (message != null) {
            data = calls.buffer(dataBytes());
            writeData(new ByteBufOutputStream(data));
        }
        return data;
    }

    /// Discards the response message.
    void dropData() {
        message = null;
        var data = takeData();
        if (data != null) {
            data.release();
        }
    }

    boolean hasResponded() {
        return responded;
    }

    /// Records that the whole response has been passed to the connection.
    void markResponded() {
        responded = true;
    }

    /// Notifies the service that the stream is closed or about to close.
    void onStreamClosed() {
        var callListener = listener;
        request = null;
        cancelled = !responded;
        if (callListener == null) {
            return;
        }
        if (responded) {
            callListener.onComplete();
        } else if (hasDeadline) {
            // As in grpc-java, the context shows the service whether the deadline has expired.
            long remainingNanos = deadlineNanos - System.nanoTime();
            try (var deadlineContext =
                    Context.ROOT.withDeadlineAfter(remainingNanos, TimeUnit.NANOSECONDS, calls.loop())) {
                deadlineContext.run(callListener::onCancel);
            }
        } else {
            callListener.onCancel();
        }
    }

    // Methods for the service

    @Override
    public void request(int messages) {
        calls.runOnLoop(() -> {
            requested = true;
            deliver();
        });
    }

    /// Does nothing, because the headers are sent with the message.
    @Override
    public void sendHeaders(Metadata metadata) {}

    @Override
    public void sendMessage(A response) {
        if (dataBytes() != 0) {
            throw new IllegalStateException("more than one response to " + method.getMethodDescriptor());
        }
        var responseStream = method.getMethodDescriptor().streamResponse(response);
        try {
            messageBytes = responseStream.available();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot determine the size of an in-memory buffer", e);
        }
        message = responseStream;
    }

    @Override
    public void close(Status closeStatus, Metadata metadata) {
        if (status != null) {
            throw new IllegalStateException("call already closed");
        }
        status = closeStatus;
        if (messageBytes > DirectResponseWriter.MAX_SMALL_RESPONSE_BYTES) {
            serialized = takeData(); // serialize on the calling thread, to spare the event loop
        }
        calls.onCallClosed(this);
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

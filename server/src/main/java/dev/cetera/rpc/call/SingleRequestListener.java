package dev.cetera.rpc.call;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.api.Refusal;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.SendPermit;
import dev.cetera.node.Callback;
import dev.cetera.rpc.CallMemory;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.RequestParser;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The listener of a call with a single request. The call starts once its connection has drained enough of the earlier
/// responses. The part of its own response that grpc-java buffers delays later calls, unless it is [paced][#isPaced].
/// Confined to the call's event loop, except for [#onError] and [#setUnsentBytes].
///
/// @param <Q> the request type
/// @param <A> the type of a response message
public abstract class SingleRequestListener<Q extends Message, A> extends ServerCall.Listener<InputStream>
        implements ChunkedResponseSink.ScheduledCall {
    /// The minimum size of the buffer that grpc-java allocates for a message.
    public static final int MIN_BUFFER_BYTES = 4 * 1024;

    public final ServerCall<InputStream, A> call;
    final @Nullable ChunkedResponseSink sink;
    final CallMemory memory;
    private final Parser<Q> parser;
    private final int maxRequestBytes;
    private final AtomicInteger unsentBytes = new AtomicInteger();
    /// The unparsed request, until the call starts. A client can delay the start indefinitely, and a parsed message
    /// can be many times larger than its encoding.
    private byte @Nullable [] request;
    /// Whether further listener events are ignored, because the call has been rejected or scheduled.
    private boolean ignoresEvents;

    /// The permit of a large response, or null.
    private volatile @Nullable SendPermit permit;

    /// Creates the listener of a call.
    ///
    /// @param maxRequestBytes the maximum request size in bytes
    public SingleRequestListener(ServerCall<InputStream, A> call, Parser<Q> parser, int maxRequestBytes) {
        this.call = call;
        this.sink = ChunkedResponseSink.of(call);
        this.memory = CallMemory.of(call);
        this.parser = parser;
        this.maxRequestBytes = maxRequestBytes;
    }

    /// Starts processing the request. Must not block.
    public abstract void begin(Q parsed);

    /// Starts an operation whose result reaches the callback when it may be sent; see [ResponseAdmission].
    protected final <T> void startWithAdmission(Q parsed, Consumer<Callback<T>> operation, Callback<T> callback) {
        operation.accept(new ResponseAdmission<>(call, memory, parsed, operation, callback, this::setPermit));
    }

    private void setPermit(SendPermit newPermit) {
        permit = newPermit;
        if (call.isCancelled()) {
            releasePermit();
        }
    }

    private void releasePermit() {
        var current = permit;
        if (current != null) {
            current.close();
        }
    }

    @Override
    public void onMessage(InputStream message) {
        if (ignoresEvents) {
            return;
        }
        if (request != null) {
            refuse(Status.INTERNAL.withDescription("Too many requests"));
            return;
        }
        try {
            var bytes = RequestParser.read(message, maxRequestBytes);
            long messages = bytes.length > MIN_BUFFER_BYTES ? RequestParser.countMessages(bytes, parser) : 0;
            if (memory.admit(bytes.length + ClientMemory.MESSAGE_BYTES * messages)) {
                request = bytes;
            } else {
                refuse(Refusal.TOO_MANY_REQUESTS.status());
            }
        } catch (StatusException e) {
            refuse(e.getStatus());
        }
    }

    @Override
    public void onHalfClose() {
        if (ignoresEvents) {
            return;
        }
        if (request == null) {
            refuse(Status.INTERNAL.withDescription("Half-closed without a request"));
            return;
        }
        ignoresEvents = true;
        if (sink == null) {
            begin();
        } else {
            sink.startWhenWritable(this);
        }
    }

    @Override
    public long bytes() {
        var requestBytes = request;
        return requestBytes == null ? 0 : requestBytes.length;
    }

    @Override
    public void begin() {
        var requestBytes = request;
        request = null; // not needed while the response is pending
        if (requestBytes == null || call.isCancelled()) {
            return;
        }
        if (!memory.pin()) {
            reject();
            return;
        }
        Q parsed;
        try {
            parsed = RequestParser.parse(requestBytes, parser);
        } catch (StatusException e) {
            refuse(e.getStatus());
            return;
        }
        begin(parsed);
    }

    @Override
    public void reject() {
        request = null;
        onError(Refusal.TOO_MANY_REQUESTS);
    }

    public final void refuse(Status status) {
        ignoresEvents = true;
        call.close(status, new Metadata());
    }

    public void onError(Refusal error) {
        if (!call.isCancelled()) {
            call.close(error.status(), new Metadata());
        }
    }

    @Override
    public void onComplete() {
        setUnsentBytes(0);
        releasePermit();
    }

    @Override
    public void onCancel() {
        request = null;
        setUnsentBytes(0);
        releasePermit();
    }

    /// Sets the number of response bytes that grpc-java buffers. Must be called before they are sent, so that they
    /// are already counted when grpc-java reports the end of the call.
    public final void setUnsentBytes(int bytes) {
        int previousBytes = unsentBytes.getAndSet(bytes);
        if (sink == null || previousBytes == bytes) {
            return;
        }
        if (isPaced()) {
            sink.adjustPacedBytes(bytes - previousBytes);
        } else {
            sink.adjustUnsentBytes(bytes - previousBytes);
        }
    }

    /// Returns whether the call waits before it produces a response. Such a response must not delay later calls,
    /// because the client may wait for one of them before it reads on. Must not change once bytes are counted.
    protected boolean isPaced() {
        return permit != null;
    }
}

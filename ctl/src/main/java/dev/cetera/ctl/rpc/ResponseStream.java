package dev.cetera.ctl.rpc;

import com.google.protobuf.MessageLite;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The responses of a streaming call, for a thread to poll. They are buffered up to a byte limit, after which flow
/// control applies backpressure to the member. Guarded by `this`.
public final class ResponseStream<A extends MessageLite> implements AutoCloseable {
    private static final long BUFFER_BYTES = 8 << 20;

    /// The estimated memory overhead of a parsed response beyond its encoded size.
    private static final int MESSAGE_BYTES = 512;

    /// The number of responses that may still arrive after the buffer is full.
    private static final int IN_FLIGHT = 4;

    /// A response, and the wall-clock time of its arrival.
    public record Received<A>(A message, long receivedMillis) {}

    private final ArrayDeque<Received<A>> buffer = new ArrayDeque<>();
    private @Nullable StreamCall<?, A> call;
    private long bufferedBytes;
    private int unrequested;
    private boolean ended;
    private @Nullable CallFailure failure;

    private ResponseStream() {}

    public static <Q, A extends MessageLite> ResponseStream<A> open(
            Rpc rpc, MethodDescriptor<Q, A> method, Map<String, String> metadata, Q request) {
        var responses = new ResponseStream<A>();
        responses.call = rpc.open(method, metadata, new StreamCall.Listener<>() {
            @Override
            public void onOpen(StreamCall<Q, A> stream, String endpoint) {
                stream.send(request);
                if (method.getType().clientSendsOneMessage()) {
                    stream.halfClose();
                }
                stream.request(IN_FLIGHT);
            }

            @Override
            public void onMessage(StreamCall<Q, A> stream, A message) {
                responses.add(stream, message);
            }

            @Override
            public void onClose(StreamCall<Q, A> stream, @Nullable CallFailure cause) {
                responses.end(cause);
            }
        });
        return responses;
    }

    private synchronized void add(StreamCall<?, A> stream, A message) {
        buffer.add(new Received<>(message, System.currentTimeMillis()));
        bufferedBytes += MESSAGE_BYTES + message.getSerializedSize();
        unrequested++;
        requestMore(stream);
        notifyAll();
    }

    private void requestMore(StreamCall<?, A> stream) {
        if (bufferedBytes < BUFFER_BYTES && unrequested >= IN_FLIGHT / 2) {
            stream.request(unrequested);
            unrequested = 0;
        }
    }

    private synchronized void end(@Nullable CallFailure cause) {
        ended = true;
        failure = cause;
        notifyAll();
    }

    /// Returns the next response, or null if none arrives in time or the stream [has ended][#hasEnded].
    ///
    /// @throws RpcException after the last response of a stream that failed
    public synchronized @Nullable Received<A> poll(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (buffer.isEmpty() && !ended && deadline - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
        }
        var next = buffer.poll();
        if (next == null && failure != null) {
            throw new RpcException(failure);
        }
        if (next != null && call != null) {
            bufferedBytes -= MESSAGE_BYTES + next.message.getSerializedSize();
            requestMore(call);
        }
        return next;
    }

    /// Whether the member ended the stream without an error, and all responses were polled.
    public synchronized boolean hasEnded() {
        return ended && failure == null && buffer.isEmpty();
    }

    @Override
    public void close() {
        if (call != null) {
            call.cancel();
        }
    }
}

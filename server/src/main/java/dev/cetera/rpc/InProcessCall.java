package dev.cetera.rpc;

import dev.cetera.api.Refusal;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Drainable;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One call of an [InProcessChannel]. Messages are serialized immediately and cross as bytes, as on a network, and each
/// side receives only the messages that it has requested. Thread-safe.
///
/// @param <Q> the request type
/// @param <A> the response type
final class InProcessCall<Q, A> extends ClientCall<Q, A> {
    /// The chunk size of a large range response.
    private static final int CHUNK_BYTES = 64 * 1024;

    /// A message for the client; `partial` if more of it follows.
    private record Response(byte[] bytes, boolean partial) {}

    private final MethodDescriptor<Q, A> method;
    private final @Nullable HandlerRegistry services;
    private final Metadata identity;
    private final Attributes attributes;
    /// Serializes the calls to the client's listener. `toService` does the same for the service's.
    private final SynchronizationContext toCaller = new SynchronizationContext(this::failed);

    private final SynchronizationContext toService = new SynchronizationContext(this::failed);
    private volatile @Nullable ServerSide<?, ?> serverSide;

    // State confined to the client's context
    private ClientCall.Listener<A> listener = new ClientCall.Listener<>() {};
    private final Queue<Response> responseQueue = new ArrayDeque<>();
    private int requestedResponses;
    private @Nullable Status status;
    private Metadata trailers = new Metadata();
    private boolean closeDelivered;
    /// The source of a large range response, which is produced as the client consumes it.
    private ChunkedResponseSink.@Nullable Source chunkSource;
    /// The size of the chunks that it has yet to produce.
    private long remainingChunkBytes;

    /// Whether a chunk is being produced.
    private boolean awaitingChunk;

    InProcessCall(
            MethodDescriptor<Q, A> method,
            @Nullable HandlerRegistry services,
            Metadata identity,
            Attributes attributes) {
        this.method = method;
        this.services = services;
        this.identity = identity;
        this.attributes = attributes;
    }

    /// Ends both sides of the call after a listener has thrown, so that neither waits forever.
    private void failed(Thread thread, Throwable thrown) {
        end(Status.UNKNOWN.withDescription("in-process call failed").withCause(thrown), new Metadata());
        var to = serverSide;
        if (to != null) {
            to.cancel();
        }
    }

    // Client methods, on any thread

    @Override
    public void start(ClientCall.Listener<A> responses, Metadata headers) {
        var all = new Metadata();
        all.merge(headers);
        all.merge(identity);
        toCaller.execute(() -> listener = responses);
        var definition = services == null ? null : services.lookupMethod(method.getFullMethodName(), null);
        if (definition != null) {
            begin(definition, all);
            return;
        }
        var error = services == null
                ? Refusal.STOPPED.status()
                : Status.UNIMPLEMENTED.withDescription("Method not found: " + method.getFullMethodName());
        end(error, new Metadata());
    }

    private <R, S> void begin(ServerMethodDefinition<R, S> definition, Metadata headers) {
        var side = new ServerSide<R, S>(definition.getMethodDescriptor());
        serverSide = side;
        toService.execute(() -> side.begin(definition, headers));
    }

    @Override
    public void request(int messages) {
        toCaller.execute(() -> {
            requestedResponses = saturatedAdd(requestedResponses, messages);
            deliver();
        });
        var from = serverSide;
        if (from != null) {
            from.onResponsesRequested(messages);
        }
    }

    @Override
    public void sendMessage(Q message) {
        var to = serverSide;
        if (to != null) {
            var bytes = bytes(method.streamRequest(message));
            to.waiting.incrementAndGet();
            toService.execute(() -> to.receive(bytes));
        }
    }

    @Override
    public void halfClose() {
        var to = serverSide;
        if (to != null) {
            toService.execute(to::receiveEnd);
        }
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        var to = serverSide;
        if (to != null) {
            to.cancel();
        }
        toCaller.execute(() -> {
            responseQueue.clear();
            drop();
        });
        end(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
    }

    @Override
    public boolean isReady() {
        var to = serverSide;
        return to != null && to.waiting.get() == 0;
    }

    // Methods in the client's context

    private void deliver() {
        while (requestedResponses > 0 && !responseQueue.isEmpty()) {
            requestedResponses--;
            var next = responseQueue.remove();
            if (next.partial()) {
                ((InProcessChannel.PartListener) listener).onPart(next.bytes());
            } else {
                listener.onMessage(method.parseResponse(new ByteArrayMessage(next.bytes())));
            }
        }
        if (requestedResponses > 0 && chunkSource != null && !awaitingChunk) {
            awaitingChunk = true;
            if (listener instanceof InProcessChannel.PartListener paced) {
                paced.beforeChunk(remainingChunkBytes, () -> toCaller.execute(this::produceChunk));
            } else {
                produceChunk();
            }
        }
        var end = status;
        if (end != null && responseQueue.isEmpty() && !closeDelivered) {
            closeDelivered = true;
            listener.onClose(end, trailers);
        }
    }

    private void produceChunk() {
        if (chunkSource != null) {
            chunkSource.next(CHUNK_BYTES, new ChunkReceiver());
        }
    }

    private void end(Status endStatus, Metadata with) {
        toCaller.execute(() -> {
            if (status == null) {
                status = endStatus;
                trailers = with;
                if (!endStatus.isOk()) {
                    drop();
                }
            }
            deliver();
        });
    }

    private void drop() {
        var unread = chunkSource;
        chunkSource = null;
        if (unread != null) {
            unread.dropped();
        }
    }

    /// Receives the chunks of a large range response. Thread-safe.
    private final class ChunkReceiver implements ChunkedResponseSink.ChunkConsumer {
        @Override
        public void piece(byte[] piece, int length, boolean last) {
            toCaller.execute(() -> {
                awaitingChunk = false;
                var from = chunkSource;
                if (from == null) {
                    return; // the response was dropped in the meantime
                }
                remainingChunkBytes -= length;
                responseQueue.add(new Response(length == piece.length ? piece : Arrays.copyOf(piece, length), false));
                if (last) {
                    chunkSource = null;
                    from.sent();
                }
                deliver();
            });
        }

        @Override
        public void none() {
            end(Refusal.TOO_MANY_REQUESTS.status(), new Metadata());
            var from = serverSide;
            if (from != null) {
                from.cancel();
            }
        }
    }

    /// Passes a service's large responses to a caller that consumes them in encoded chunks.
    private final class ChunkedSink implements ChunkedResponseSink, PartialMessageSink {
        @Override
        public void sendPart(byte[] part) {
            Objects.requireNonNull(serverSide).respond(new Response(part, true));
        }

        @Override
        public int beginning() {
            return 1;
        }

        @Override
        public void send(int stream, int size, Source source) {
            toCaller.execute(() -> {
                chunkSource = source;
                remainingChunkBytes = size;
                if (status == null) {
                    deliver();
                } else {
                    drop();
                }
            });
        }

        /// Does nothing, because the client accounts for its own buffers.
        @Override
        public void unsent(int change) {}

        @Override
        public void whenRoom(ScheduledCall call) {
            call.begin();
        }
    }

    private static int saturatedAdd(int current, int more) {
        return current > Integer.MAX_VALUE - more ? Integer.MAX_VALUE : current + more;
    }

    private static byte[] bytes(InputStream message) {
        try (message) {
            if (message instanceof Drainable drainable) {
                var out = new ByteArrayOutputStream(Math.max(32, message.available()));
                drainable.drainTo(out);
                return out.toByteArray();
            }
            return message.readAllBytes();
        } catch (IOException unwritable) {
            throw new UncheckedIOException("cannot serialize the message", unwritable);
        }
    }

    /// The server side of the call.
    ///
    /// @param <R> the request type that the service receives
    /// @param <S> the response type that the service sends
    private final class ServerSide<R, S> extends ServerCall<R, S> {
        private final MethodDescriptor<R, S> serverMethod;
        private final Attributes callAttributes;
        /// The number of requests that have not been delivered to the service.
        final AtomicInteger waiting = new AtomicInteger();
        /// The number of responses that the client has requested but not been sent; negative if it was sent
        /// more. The call is ready only while this is positive, because responses queued here may be large and
        /// count against no budget.
        private final AtomicLong demand = new AtomicLong();

        private volatile boolean cancelled;
        private volatile boolean closed;

        // State confined to the service's context
        private ServerCall.Listener<R> target = new ServerCall.Listener<>() {};
        private final Queue<byte[]> requests = new ArrayDeque<>();
        private int requestedMessages;
        private boolean halfClosed;
        private boolean halfCloseDelivered;
        private boolean finished;

        ServerSide(MethodDescriptor<R, S> serverMethod) {
            this.serverMethod = serverMethod;
            this.callAttributes = InProcessChannel.BYTES.equals(method.getResponseMarshaller())
                    ? attributes.toBuilder()
                            .set(ChunkedResponseSink.KEY, new ChunkedSink())
                            .build()
                    : attributes;
        }

        void begin(ServerMethodDefinition<R, S> definition, Metadata headers) {
            target = definition.getServerCallHandler().startCall(this, headers);
        }

        void receive(byte[] request) {
            requests.add(request);
            deliverRequests();
        }

        void receiveEnd() {
            halfClosed = true;
            deliverRequests();
        }

        private void deliverRequests() {
            while (!finished && requestedMessages > 0 && !requests.isEmpty()) {
                requestedMessages--;
                target.onMessage(serverMethod.parseRequest(new ByteArrayMessage(requests.remove())));
                if (waiting.decrementAndGet() == 0) {
                    toCaller.execute(() -> listener.onReady());
                }
            }
            if (!finished && halfClosed && requests.isEmpty() && !halfCloseDelivered) {
                halfCloseDelivered = true;
                target.onHalfClose();
            }
        }

        /// Records that the client has requested more responses.
        void onResponsesRequested(int count) {
            long before = demand.getAndAdd(count);
            if (before <= 0 && before + count > 0) {
                toService.execute(() -> {
                    if (!finished) {
                        target.onReady();
                    }
                });
            }
        }

        void cancel() {
            if (closed) {
                return;
            }
            cancelled = true;
            toService.execute(() -> {
                if (!finished) {
                    finished = true;
                    requests.clear();
                    target.onCancel();
                }
            });
        }

        // Server methods, on any thread

        @Override
        public void request(int messages) {
            toService.execute(() -> {
                requestedMessages = saturatedAdd(requestedMessages, messages);
                deliverRequests();
            });
        }

        @Override
        public void sendHeaders(Metadata headers) {
            toCaller.execute(() -> {
                if (status == null) {
                    listener.onHeaders(headers);
                }
            });
        }

        @Override
        public void sendMessage(S message) {
            if (!cancelled) {
                respond(new Response(bytes(serverMethod.streamResponse(message)), false));
            }
        }

        void respond(Response response) {
            demand.decrementAndGet();
            toCaller.execute(() -> {
                if (status == null) {
                    responseQueue.add(response);
                    deliver();
                }
            });
        }

        @Override
        public void close(Status end, Metadata with) {
            closed = true;
            InProcessCall.this.end(end, with);
            toService.execute(() -> {
                if (!finished) {
                    finished = true;
                    requests.clear();
                    target.onComplete();
                }
            });
        }

        @Override
        public boolean isReady() {
            return !cancelled && !closed && demand.get() > 0;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public MethodDescriptor<R, S> getMethodDescriptor() {
            return serverMethod;
        }

        @Override
        public Attributes getAttributes() {
            return callAttributes;
        }

        @Override
        public String getAuthority() {
            return "local";
        }
    }
}

package dev.cetera.rpc;

import dev.cetera.api.Refusal;
import dev.cetera.memory.SendPermit;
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
    /// Serializes the calls to the client's listener. `serverContext` does the same for the service's.
    private final SynchronizationContext clientContext = new SynchronizationContext(this::onUncaughtException);

    private final SynchronizationContext serverContext = new SynchronizationContext(this::onUncaughtException);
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
    private final SendPermit chunkPermit;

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
        this.chunkPermit = new SendPermit(ChunkedResponseSink.account(attributes), SendPermit.Kind.CHUNK);
    }

    /// Ends both sides of the call after a listener has thrown, so that neither waits forever.
    private void onUncaughtException(Thread thread, Throwable thrown) {
        closeClient(Status.UNKNOWN.withDescription("in-process call failed").withCause(thrown), new Metadata());
        var server = serverSide;
        if (server != null) {
            server.cancel();
        }
    }

    // Client methods, on any thread

    @Override
    public void start(ClientCall.Listener<A> responseListener, Metadata headers) {
        var mergedHeaders = new Metadata();
        mergedHeaders.merge(headers);
        mergedHeaders.merge(identity);
        clientContext.execute(() -> listener = responseListener);
        var definition = services == null ? null : services.lookupMethod(method.getFullMethodName(), null);
        if (definition != null) {
            begin(definition, mergedHeaders);
            return;
        }
        var error = services == null
                ? Refusal.STOPPED.status()
                : Status.UNIMPLEMENTED.withDescription("Method not found: " + method.getFullMethodName());
        closeClient(error, new Metadata());
    }

    private <R, S> void begin(ServerMethodDefinition<R, S> definition, Metadata headers) {
        var server = new ServerSide<R, S>(definition.getMethodDescriptor());
        serverSide = server;
        serverContext.execute(() -> server.begin(definition, headers));
    }

    @Override
    public void request(int messages) {
        clientContext.execute(() -> {
            requestedResponses = saturatedAdd(requestedResponses, messages);
            deliver();
        });
        var server = serverSide;
        if (server != null) {
            server.onResponsesRequested(messages);
        }
    }

    @Override
    public void sendMessage(Q message) {
        var server = serverSide;
        if (server != null) {
            var bytes = readBytes(method.streamRequest(message));
            server.undeliveredRequests.incrementAndGet();
            serverContext.execute(() -> server.receive(bytes));
        }
    }

    @Override
    public void halfClose() {
        var server = serverSide;
        if (server != null) {
            serverContext.execute(server::receiveHalfClose);
        }
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        var server = serverSide;
        if (server != null) {
            server.cancel();
        }
        clientContext.execute(() -> {
            responseQueue.clear();
            dropChunkSource();
        });
        closeClient(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
    }

    @Override
    public boolean isReady() {
        var server = serverSide;
        return server != null && server.undeliveredRequests.get() == 0;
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
            long bytes = InProcessChannel.EXPANSION_FACTOR * ((long) CHUNK_BYTES + chunkSource.maxItemBytes());
            if (chunkPermit.acquire(bytes, () -> clientContext.execute(this::produceChunk))) {
                produceChunk();
            }
        }
        var finalStatus = status;
        if (finalStatus != null && responseQueue.isEmpty() && !closeDelivered) {
            closeDelivered = true;
            listener.onClose(finalStatus, trailers);
        }
    }

    private void produceChunk() {
        if (chunkSource != null) {
            chunkSource.nextChunk(CHUNK_BYTES, new ChunkReceiver());
        }
    }

    private void closeClient(Status endStatus, Metadata endTrailers) {
        clientContext.execute(() -> {
            if (status == null) {
                status = endStatus;
                trailers = endTrailers;
                if (!endStatus.isOk()) {
                    dropChunkSource();
                }
            }
            deliver();
        });
    }

    private void dropChunkSource() {
        var source = chunkSource;
        chunkSource = null;
        if (source != null) {
            chunkPermit.close();
            source.onDropped();
        }
    }

    /// Receives the chunks of a large range response. Thread-safe.
    private final class ChunkReceiver implements ChunkedResponseSink.ChunkConsumer {
        @Override
        public void onChunk(byte[] chunk, int length, boolean last) {
            clientContext.execute(() -> {
                awaitingChunk = false;
                var source = chunkSource;
                if (source == null) {
                    return; // the response was dropped in the meantime
                }
                boolean isPart = !last && listener instanceof InProcessChannel.PartListener;
                responseQueue.add(new Response(length == chunk.length ? chunk : Arrays.copyOf(chunk, length), isPart));
                chunkPermit.release(); // the listener counts the chunk
                if (last) {
                    chunkSource = null;
                    source.onSent();
                }
                deliver();
            });
        }

        @Override
        public void onFailure() {
            closeClient(Refusal.TOO_MANY_REQUESTS.status(), new Metadata());
            var server = serverSide;
            if (server != null) {
                server.cancel();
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
        public int startingStreamId() {
            return 1;
        }

        @Override
        public void send(int streamId, int size, Source source) {
            clientContext.execute(() -> {
                chunkSource = source;
                if (status == null) {
                    deliver();
                } else {
                    dropChunkSource();
                }
            });
        }

        /// Does nothing, because the client accounts for its own buffers.
        @Override
        public void adjustUnsentBytes(int deltaBytes) {}

        @Override
        public void startWhenWritable(ScheduledCall call) {
            call.begin();
        }
    }

    private static int saturatedAdd(int current, int delta) {
        return current > Integer.MAX_VALUE - delta ? Integer.MAX_VALUE : current + delta;
    }

    private static byte[] readBytes(InputStream message) {
        try (message) {
            if (message instanceof Drainable drainable) {
                var out = new ByteArrayOutputStream(Math.max(32, message.available()));
                drainable.drainTo(out);
                return out.toByteArray();
            }
            return message.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot serialize the message", e);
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
        final AtomicInteger undeliveredRequests = new AtomicInteger();
        /// The number of responses that the client has requested but not been sent; negative if it was sent
        /// more. The call is ready only while this is positive, because responses queued here may be large and
        /// count against no budget.
        private final AtomicLong demand = new AtomicLong();

        private volatile boolean cancelled;
        private volatile boolean closed;

        // State confined to the service's context
        private ServerCall.Listener<R> serviceListener = new ServerCall.Listener<>() {};
        private final Queue<byte[]> requests = new ArrayDeque<>();
        private int requestedMessages;
        private boolean halfClosed;
        private boolean halfCloseDelivered;
        private boolean finished;

        ServerSide(MethodDescriptor<R, S> serverMethod) {
            this.serverMethod = serverMethod;
            this.callAttributes = InProcessChannel.MARSHALLER.equals(method.getResponseMarshaller())
                    ? attributes.toBuilder()
                            .set(ChunkedResponseSink.KEY, new ChunkedSink())
                            .build()
                    : attributes;
        }

        void begin(ServerMethodDefinition<R, S> definition, Metadata headers) {
            serviceListener = definition.getServerCallHandler().startCall(this, headers);
        }

        void receive(byte[] request) {
            requests.add(request);
            deliverRequests();
        }

        void receiveHalfClose() {
            halfClosed = true;
            deliverRequests();
        }

        private void deliverRequests() {
            while (!finished && requestedMessages > 0 && !requests.isEmpty()) {
                requestedMessages--;
                serviceListener.onMessage(serverMethod.parseRequest(new ByteArrayMessage(requests.remove())));
                if (undeliveredRequests.decrementAndGet() == 0) {
                    clientContext.execute(() -> listener.onReady());
                }
            }
            if (!finished && halfClosed && requests.isEmpty() && !halfCloseDelivered) {
                halfCloseDelivered = true;
                serviceListener.onHalfClose();
            }
        }

        /// Records that the client has requested more responses.
        void onResponsesRequested(int count) {
            long previousDemand = demand.getAndAdd(count);
            if (previousDemand <= 0 && previousDemand + count > 0) {
                serverContext.execute(() -> {
                    if (!finished) {
                        serviceListener.onReady();
                    }
                });
            }
        }

        void cancel() {
            if (closed) {
                return;
            }
            cancelled = true;
            serverContext.execute(() -> {
                if (!finished) {
                    finished = true;
                    requests.clear();
                    serviceListener.onCancel();
                }
            });
        }

        // Server methods, on any thread

        @Override
        public void request(int messages) {
            serverContext.execute(() -> {
                requestedMessages = saturatedAdd(requestedMessages, messages);
                deliverRequests();
            });
        }

        @Override
        public void sendHeaders(Metadata headers) {
            clientContext.execute(() -> {
                if (status == null) {
                    listener.onHeaders(headers);
                }
            });
        }

        @Override
        public void sendMessage(S message) {
            if (!cancelled) {
                respond(new Response(readBytes(serverMethod.streamResponse(message)), false));
            }
        }

        void respond(Response response) {
            demand.decrementAndGet();
            clientContext.execute(() -> {
                if (status == null) {
                    responseQueue.add(response);
                    deliver();
                }
            });
        }

        @Override
        public void close(Status finalStatus, Metadata endTrailers) {
            closed = true;
            InProcessCall.this.closeClient(finalStatus, endTrailers);
            serverContext.execute(() -> {
                if (!finished) {
                    finished = true;
                    requests.clear();
                    serviceListener.onComplete();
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

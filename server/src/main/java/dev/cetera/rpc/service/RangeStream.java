package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.memory.SendPermit;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RangeEncoder;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.SingleRequestListener;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.schema.KeyValue;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Streams a range as partial responses from a single revision, as in etcd 3.7. All but the last contain only
/// key-values; the last also has the header, `more` and `count`. Merged, they equal the response of `Range`. Each chunk
/// is read after the client has consumed the previous one, so a large range needs little memory on either side.
/// Thread-safe.
final class RangeStream implements ServerCallHandler<InputStream, RangeStream.Chunk> {
    /// The approximate size of the key-values in one message, well below the default receive limit of clients.
    static final int CHUNK_BYTES = 256 * 1024;

    /// The size while memory is in demand. Each stream that waits for its window holds one chunk.
    private static final int SMALL_CHUNK_BYTES = 32 * 1024;

    private static final Status SORT_UNSUPPORTED =
            Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders");
    private static final Status FILTERS_UNSUPPORTED =
            Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters");

    private final Node node;
    private final RpcLimits limits;
    private final KvService kvService;
    private final RequestInterceptor interceptor;

    RangeStream(Node node, RpcLimits limits, KvService kvService, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.limits = limits;
        this.kvService = kvService;
    }

    /// A partial response.
    ///
    /// @param lastChunkFields the source of the header, `more` and `count` in the last chunk; null in all others
    record Chunk(List<KeyValue> kvs, @Nullable RangeEncoder lastChunkFields) {
        static final MethodDescriptor.Marshaller<Chunk> MARSHALLER = new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(Chunk value) {
                return new ByteArrayInputStream(value.encoded());
            }

            @Override
            public Chunk parse(InputStream stream) {
                throw new IllegalStateException("the server does not parse range responses");
            }
        };

        /// The tag of the only field of a `RangeStreamResponse`.
        private static final int RESPONSE_TAG = 1 << 3 | 2;

        byte[] encoded() {
            try {
                var partial = new ByteArrayOutputStream();
                var coded = CodedOutputStream.newInstance(partial);
                if (lastChunkFields != null) {
                    lastChunkFields.writeHeader(coded);
                }
                RangeEncoder.writeKeyValues(coded, kvs);
                if (lastChunkFields != null) {
                    lastChunkFields.writeMoreAndCount(coded);
                }
                coded.flush();
                var message = new ByteArrayOutputStream(partial.size() + 6);
                var outer = CodedOutputStream.newInstance(message);
                outer.writeUInt32NoTag(RESPONSE_TAG);
                outer.writeUInt32NoTag(partial.size());
                outer.flush();
                partial.writeTo(message);
                return message.toByteArray();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write to an in-memory buffer", e);
            }
        }
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, Chunk> call, Metadata headers) {
        call.request(2); // one more than allowed, to detect a second request
        return new Exchange(call, headers);
    }

    private static @Nullable Status validate(RangeRequest request) {
        var error = RequestValidator.validateRange(request);
        if (error != null) {
            return error.status();
        }
        boolean hasCustomSort = request.getSortOrder() != RangeRequest.SortOrder.NONE
                && !(request.getSortOrder() == RangeRequest.SortOrder.ASCEND
                        && request.getSortTarget() == RangeRequest.SortTarget.KEY);
        if (hasCustomSort) {
            return SORT_UNSUPPORTED;
        }
        boolean hasRevisionFilter = request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
        return hasRevisionFilter ? FILTERS_UNSUPPORTED : null;
    }

    /// One call. State that the event loop and the reader share is guarded by its own lock.
    private final class Exchange extends SingleRequestListener<RangeRequest, Chunk> implements Callback<RangeEncoder> {
        /// Null before the range is available, and after the call has ended.
        @GuardedBy("this")
        private @Nullable Remainder remainder;

        /// Whether a chunk is being read.
        @GuardedBy("this")
        private boolean reading;

        private final SendPermit chunkPermit;

        private final Metadata headers;

        Exchange(ServerCall<InputStream, Chunk> call, Metadata headers) {
            super(call, RangeRequest.parser(), limits.maxMessageBytes());
            this.headers = headers;
            this.chunkPermit =
                    new SendPermit(ChunkedResponseSink.account(call.getAttributes()), SendPermit.Kind.STREAM_MESSAGE);
            ChunkedResponseSink.markTransferring(call);
        }

        @Override
        public void begin(RangeRequest parsed) {
            var error = validate(parsed);
            if (error == null) {
                var request = new ClientRequest(interceptor, call, headers, CallerContext.of(call), parsed);
                error = request.start(
                        callback -> startWithAdmission(
                                parsed,
                                result -> kvService.range(
                                        node.asCaller(request.caller(), ClientConnection.origin(call)), parsed, result),
                                callback),
                        this);
            }
            if (error != null) {
                refuse(error);
            }
        }

        @Override
        public void onSuccess(RangeEncoder encoder) {
            var rest = encoder.unreadRange();
            if (call.isCancelled()) {
                if (rest != null) {
                    rest.close();
                }
                return;
            }
            call.sendHeaders(new Metadata());
            if (rest == null) {
                var kvs = encoder.response().kvs();
                send(new Chunk(kvs, encoder), listedBytes(kvs));
                call.close(Status.OK, new Metadata());
                return;
            }
            synchronized (this) {
                remainder = new Remainder(encoder, rest);
            }
            readNextChunk();
            if (call.isCancelled()) {
                onCancel(); // the cancellation may have preceded the remainder
            }
        }

        @Override
        public void onReady() {
            readNextChunk();
        }

        @Override
        public void onCancel() {
            super.onCancel();
            chunkPermit.close();
            Remainder pending;
            synchronized (this) {
                pending = remainder;
                remainder = null;
            }
            if (pending != null) {
                pending.range.close();
            }
        }

        /// Reads the next chunk if the client is ready. Readiness is checked under the lock, and `onReady`
        /// fires after it changes, so no signal is lost.
        private void readNextChunk() {
            Remainder next;
            synchronized (this) {
                next = remainder;
                if (next == null || reading || !call.isReady()) {
                    return;
                }
                reading = true;
            }
            setUnsentBytes(0);
            var budget = ChunkedResponseSink.account(call.getAttributes()).budget();
            int bytes = budget.isMostlyFree() ? CHUNK_BYTES : SMALL_CHUNK_BYTES;
            if (chunkPermit.acquire((long) bytes + next.range.maxKvBytes(), () -> read(next, bytes))) {
                read(next, bytes);
            }
        }

        private void read(Remainder next, int bytes) {
            next.range.readNext(bytes, new Callback<>() {
                @Override
                public void onSuccess(List<KeyValue> kvs) {
                    send(next, kvs);
                }

                @Override
                public void onError(Refusal error) {
                    onCancel();
                    Exchange.this.onError(error);
                }
            });
        }

        private void send(Remainder source, List<KeyValue> kvs) {
            if (kvs.isEmpty()) {
                onCancel();
                onError(Refusal.ANSWER_TOO_LARGE);
                return;
            }
            int bytes = listedBytes(kvs);
            source.remainingBytes -= bytes;
            boolean isLast = source.remainingBytes == 0;
            synchronized (this) {
                if (remainder == null) {
                    return; // cancelled in the meantime
                }
                if (isLast) {
                    remainder = null;
                }
            }
            send(new Chunk(kvs, isLast ? source.encoder : null), bytes);
            if (isLast) {
                call.close(Status.OK, new Metadata());
                return;
            }
            synchronized (this) {
                reading = false; // only after the send, because sends must not overlap
            }
            readNextChunk();
        }

        /// Sends a chunk, which counts as unsent until the call is ready for the next one.
        private void send(Chunk chunk, int bytes) {
            setUnsentBytes(Math.max(MIN_BUFFER_BYTES, bytes));
            chunkPermit.release();
            call.sendMessage(chunk);
            if (call.isCancelled()) {
                setUnsentBytes(0); // the cancellation may have been reported earlier
            }
        }

        private static int listedBytes(List<KeyValue> kvs) {
            return kvs.stream().mapToInt(KeyValue::repeatedFieldBytes).sum();
        }
    }

    /// The part of a call's range that has not been read yet. Confined to one reader at a time.
    private static final class Remainder {
        final RangeEncoder encoder;
        final StreamedRange range;
        long remainingBytes;

        Remainder(RangeEncoder encoder, StreamedRange range) {
            this.encoder = encoder;
            this.range = range;
            this.remainingBytes = range.bytes();
        }
    }
}

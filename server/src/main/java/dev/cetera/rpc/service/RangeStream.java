package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RangeEncoder;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.SingleRequestListener;
import dev.cetera.rpc.call.StreamIdleTimeout;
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
/// is read after the client has consumed the previous one, so a large range needs little memory on either side. The
/// stream is aborted if the client reads nothing for too long. Thread-safe.
final class RangeStream implements ServerCallHandler<InputStream, RangeStream.Chunk> {
    /// The approximate size of the key-values in one message, well below the default receive limit of clients.
    static final int CHUNK_BYTES = 256 * 1024;

    private static final Status SORTED =
            Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders");
    private static final Status FILTERED =
            Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters");

    private final Node node;
    private final RpcLimits limits;
    private final KvService service;
    private final RequestInterceptor interceptor;

    RangeStream(Node node, RpcLimits limits, KvService service, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.limits = limits;
        this.service = service;
    }

    /// A partial response.
    ///
    /// @param end the source of the header, `more` and `count` in the last chunk; null in all others
    record Chunk(List<KeyValue> kvs, @Nullable RangeEncoder end) {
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
                if (end != null) {
                    end.writeBeginning(coded);
                }
                RangeEncoder.writeList(coded, kvs);
                if (end != null) {
                    end.writeEnd(coded);
                }
                coded.flush();
                var message = new ByteArrayOutputStream(partial.size() + 6);
                var outer = CodedOutputStream.newInstance(message);
                outer.writeUInt32NoTag(RESPONSE_TAG);
                outer.writeUInt32NoTag(partial.size());
                outer.flush();
                partial.writeTo(message);
                return message.toByteArray();
            } catch (IOException impossible) {
                throw new UncheckedIOException("cannot write to an in-memory buffer", impossible);
            }
        }
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, Chunk> call, Metadata headers) {
        call.request(2); // one more than allowed, to detect a second request
        return new Exchange(call, headers);
    }

    private static @Nullable Status validate(RangeRequest request) {
        var why = RequestValidator.range(request);
        if (why != null) {
            return why.status();
        }
        boolean sorted = request.getSortOrder() != RangeRequest.SortOrder.NONE
                && !(request.getSortOrder() == RangeRequest.SortOrder.ASCEND
                        && request.getSortTarget() == RangeRequest.SortTarget.KEY);
        if (sorted) {
            return SORTED;
        }
        boolean filtered = request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
        return filtered ? FILTERED : null;
    }

    /// One call. State that the event loop and the reader share is guarded by its own lock.
    private final class Exchange extends SingleRequestListener<RangeRequest, Chunk> implements Callback<RangeEncoder> {
        /// Null before the range is available, and after the call has ended.
        @GuardedBy("this")
        private @Nullable Remainder remainder;

        /// Whether a chunk is being read.
        @GuardedBy("this")
        private boolean reading;

        @GuardedBy("this")
        private final StreamIdleTimeout streamIdleTimeout =
                new StreamIdleTimeout(limits.readMillis(), this::onIdleTimeout);

        private final Metadata headers;

        Exchange(ServerCall<InputStream, Chunk> call, Metadata headers) {
            super(call, RangeRequest.parser(), limits.maxMessageBytes());
            this.headers = headers;
        }

        @Override
        public void begin(RangeRequest parsed) {
            var why = validate(parsed);
            if (why == null) {
                var request = new ClientRequest(interceptor, call, headers, CallerContext.of(call), parsed);
                why = request.start(callback -> service.range(node.as(request.caller()), parsed, callback), this);
            }
            if (why != null) {
                refuse(why);
            }
        }

        @Override
        public void done(RangeEncoder reply) {
            var rest = reply.rest();
            if (call.isCancelled()) {
                if (rest != null) {
                    rest.close();
                }
                return;
            }
            call.sendHeaders(new Metadata());
            if (rest == null) {
                var kvs = reply.answer().kvs();
                send(new Chunk(kvs, reply), listedBytes(kvs));
                call.close(Status.OK, new Metadata());
                return;
            }
            synchronized (this) {
                remainder = new Remainder(reply, rest);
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
            Remainder pending;
            synchronized (this) {
                streamIdleTimeout.end();
                pending = remainder;
                remainder = null;
            }
            if (pending != null) {
                pending.answer.close();
            }
        }

        private void onIdleTimeout() {
            Remainder pending;
            synchronized (this) {
                pending = remainder;
                if (pending == null || reading) {
                    return; // the client has cancelled, or has resumed reading
                }
                remainder = null;
            }
            pending.answer.close();
            call.close(StreamIdleTimeout.LOST, new Metadata());
        }

        /// Reads the next chunk if the client is ready. Readiness is checked under the lock, and `onReady`
        /// fires after it changes, so no signal is lost.
        private void readNextChunk() {
            Remainder next;
            synchronized (this) {
                next = remainder;
                if (next == null || reading) {
                    return;
                }
                if (!call.isReady()) {
                    streamIdleTimeout.begin();
                    return;
                }
                streamIdleTimeout.end();
                reading = true;
            }
            unsent(0);
            next.answer.next(CHUNK_BYTES, new Callback<>() {
                @Override
                public void done(List<KeyValue> kvs) {
                    send(next, kvs);
                }

                @Override
                public void refused(Refusal why) {
                    onCancel();
                    Exchange.this.refused(why);
                }
            });
        }

        private void send(Remainder from, List<KeyValue> kvs) {
            if (kvs.isEmpty()) {
                onCancel();
                if (!call.isCancelled()) {
                    call.close(StreamIdleTimeout.LOST, new Metadata());
                }
                return;
            }
            int bytes = listedBytes(kvs);
            from.remainingBytes -= bytes;
            boolean last = from.remainingBytes == 0;
            synchronized (this) {
                if (remainder == null) {
                    return; // cancelled in the meantime
                }
                if (last) {
                    remainder = null;
                }
            }
            send(new Chunk(kvs, last ? from.reply : null), bytes);
            if (last) {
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
            unsent(Math.max(LEAST_BYTES, bytes));
            call.sendMessage(chunk);
            if (call.isCancelled()) {
                unsent(0); // the cancellation may have been reported earlier
            }
        }

        private static int listedBytes(List<KeyValue> kvs) {
            return kvs.stream().mapToInt(KeyValue::listedBytes).sum();
        }
    }

    /// The part of a call's range that has not been read yet. Confined to one reader at a time.
    private static final class Remainder {
        final RangeEncoder reply;
        final StreamedRange answer;
        long remainingBytes;

        Remainder(RangeEncoder reply, StreamedRange answer) {
            this.reply = reply;
            this.answer = answer;
            this.remainingBytes = answer.bytes();
        }
    }
}

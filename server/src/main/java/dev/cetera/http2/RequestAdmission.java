package dev.cetera.http2;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapSize;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.rpc.CallKind;
import dev.cetera.rpc.DirectConnection.Frames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/// Reserves memory for the gRPC calls of one connection before their headers and data are retained, and refuses those
/// that do not fit with `RESOURCE_EXHAUSTED`.
///
/// Data for grpc-java is copied to the heap. A retained frame would pin a whole read buffer in direct memory, which the
/// WAL, the backend and peer connections need.
///
/// Confined to the connection's event loop.
final class RequestAdmission {
    /// The heap overhead of one DATA frame in grpc-java.
    private static final long FRAME_OVERHEAD_BYTES = 128;

    /// The number of bytes that a streaming call may buffer without a reservation, so that lease renewals are never
    /// refused.
    private static final long FREE_STREAM_BYTES = 2 << 10;

    /// The maximum number of refused streams left open; beyond it, the oldest is reset. They stay open until the
    /// client ends them, because Netty sends RST_STREAM for every in-flight frame of a closed stream, and too many
    /// resets close the connection.
    private static final int MAX_DRAINING = 1024;

    /// The maximum number of unwritten bytes on a connection. Trailers are not subject to flow control, so they
    /// accumulate for a client that does not read its socket.
    private static final long MAX_UNWRITTEN_BYTES = 16 << 20;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final Http2StreamWriter.Calls services;
    private final ClientMemory memory;
    private final MemoryBudget.Account requests;
    private final MemoryBudget.Account streams;
    private final IntObjectMap<Call> calls = new IntObjectHashMap<>();
    private final SequencedSet<Integer> draining = new LinkedHashSet<>();
    private boolean flushing;

    RequestAdmission(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler connection,
            Http2StreamWriter.Calls services,
            ClientMemory memory) {
        this.ctx = ctx;
        this.connection = connection;
        this.services = services;
        this.memory = memory;
        this.requests = memory.requests().open();
        this.streams = memory.streams().open();
        ctx.channel().closeFuture().addListener(_ -> {
            requests.close();
            streams.close();
        });
    }

    /// Accounts for a HEADERS frame. Returns false if the call is refused and the frame must be dropped.
    boolean admit(int stream, Http2Headers headers, boolean endStream) throws Http2Exception {
        if (isDraining(stream)) {
            return false;
        }
        if (calls.containsKey(stream)) {
            return true;
        }
        if (ctx.channel().bytesBeforeWritable() > MAX_UNWRITTEN_BYTES) {
            throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too many unread responses");
        }
        var call = new Call(stream, headers);
        if (call.open(endStream)) {
            calls.put(stream, call);
            return true;
        }
        call.close();
        draining.add(stream);
        ctx.executor().execute(() -> sendRefusal(stream, false));
        return false;
    }

    /// Accounts for a DATA frame. Returns false if the call is refused and the frame must be dropped.
    boolean admit(int stream, ByteBuf data, boolean endStream) {
        var call = calls.get(stream);
        if (call == null) {
            return !isDraining(stream);
        }
        if (call.receive(data, endStream)) {
            return true;
        }
        refuse(stream);
        return false;
    }

    /// Records that grpc-java has been given the call.
    void delegated(int stream) {
        var call = calls.get(stream);
        if (call != null) {
            call.delegated = true;
        }
    }

    private boolean isDraining(int stream) {
        return !draining.isEmpty() && draining.contains(stream);
    }

    /// Returns a heap copy of admitted data, which the caller must release.
    ByteBuf copy(int stream, ByteBuf data) {
        var call = calls.get(stream);
        var copy = new FrameCopy(data.readableBytes(), call != null && call.kind == CallKind.STREAMING ? call : null);
        return copy.writeBytes(data, data.readerIndex(), data.readableBytes());
    }

    /// Returns the reservation of a call with a single request, or null.
    @Nullable
    Reservation reservation(int stream) {
        var call = calls.get(stream);
        return call == null || call.kind == CallKind.STREAMING ? null : call.callReservation;
    }

    void closed(int stream) {
        var call = calls.remove(stream);
        if (call != null) {
            call.close();
        } else {
            draining.remove(stream);
        }
    }

    private void refuse(int stream) {
        var call = calls.remove(stream);
        if (call == null) {
            return;
        }
        call.close();
        try {
            services.forget(ctx, stream);
        } catch (Http2Exception broken) {
            connection.onError(ctx, true, broken);
        }
        draining.add(stream);
        ctx.executor().execute(() -> sendRefusal(stream, call.delegated));
    }

    /// Sends the error for a refused call. Runs as a separate task, so that it follows the writes that grpc-java
    /// has queued and does not run while Netty decodes a frame of the stream.
    ///
    /// @param delegated whether grpc-java has the call. If so, the stream is also reset, because a later write by
    ///     grpc-java to a half-closed stream would be a connection error
    private void sendRefusal(int id, boolean delegated) {
        var stream = connection.connection().stream(id);
        if (stream == null) {
            draining.remove(id);
            return;
        }
        if (stream.isHeadersSent()) {
            reset(id, Http2Error.ENHANCE_YOUR_CALM); // trailers would wait behind unread data
        } else {
            var trailers = GrpcResponseHeaders.only(Refusal.TOO_MANY_REQUESTS.status());
            var _ = connection.encoder().writeHeaders(ctx, id, trailers, 0, true, ctx.newPromise());
            if (delegated) {
                reset(id, Http2Error.NO_ERROR);
            }
        }
        if (draining.size() > MAX_DRAINING && hasResponded(draining.getFirst())) {
            reset(draining.removeFirst(), Http2Error.NO_ERROR);
        }
        if (!flushing) {
            flushing = true;
            ctx.executor().execute(() -> {
                flushing = false;
                connection.flush(ctx);
            });
        }
    }

    private boolean hasResponded(int id) {
        var stream = connection.connection().stream(id);
        return stream == null || stream.isHeadersSent();
    }

    private void reset(int id, Http2Error error) {
        var stream = connection.connection().stream(id);
        if (stream != null) {
            var _ = connection.resetStream(ctx, id, error.code(), ctx.newPromise());
            stream.close(); // Netty would keep it until the client has read the reset
        }
    }

    /// The accounting of one call. Confined to the event loop, except for [#evicted].
    private final class Call {
        private final int stream;
        private final CallKind kind;
        private final long baseBytes;

        /// Covers the call itself, and its request if it has a single one.
        private final Reservation callReservation;

        /// Covers the data that grpc-java buffers; the same as `callReservation` unless the call is streaming.
        private final Reservation messages;

        private long bufferedBytes;
        private boolean delegated;

        Call(int stream, Http2Headers headers) {
            var path = headers.path();
            this.stream = stream;
            this.kind = path == null || path.isEmpty()
                    ? CallKind.SHORT
                    : CallKind.of(path.toString().substring(1));
            long bytes = kind == CallKind.SHORT ? ClientMemory.CALL_BYTES : ClientMemory.STREAM_BYTES;
            for (var header : headers) {
                bytes += ClientMemory.HEADER_BYTES
                        + header.getKey().length()
                        + header.getValue().length();
            }
            this.baseBytes = bytes;
            this.callReservation = (kind == CallKind.SHORT ? requests : streams).reserve(this::evicted);
            this.messages = kind == CallKind.STREAMING ? requests.reserve(this::evicted) : callReservation;
        }

        boolean open(boolean endStream) {
            boolean waitsIndefinitely = kind == CallKind.STREAMING || (kind == CallKind.LONG_LIVED && endStream);
            return (!waitsIndefinitely || callReservation.pin()) && callReservation.growTo(baseBytes);
        }

        boolean receive(ByteBuf data, boolean endStream) {
            int length = data.readableBytes();
            boolean first = bufferedBytes == 0;
            bufferedBytes += FRAME_OVERHEAD_BYTES + length;
            messages.received(length);
            if (kind == CallKind.STREAMING) {
                return messages.growTo(bufferedBytes - FREE_STREAM_BYTES);
            }
            long needed = bufferedBytes;
            if (first && length >= Frames.PREFIX_BYTES) {
                long announced = data.getUnsignedInt(data.readerIndex() + 1);
                var budget = kind == CallKind.SHORT ? memory.requests() : memory.streams();
                // A frame holds up to 16 KiB, and its heap overhead is less than 1/64 of that.
                needed = Math.max(needed, budget.advance(HeapSize.ofArray(announced) + announced / 64));
            }
            return callReservation.growTo(baseBytes + needed)
                    && (kind == CallKind.SHORT || !endStream || callReservation.pin());
        }

        void consumed(int length) {
            bufferedBytes -= FRAME_OVERHEAD_BYTES + length;
            messages.shrinkTo(Math.max(0, bufferedBytes - FREE_STREAM_BYTES));
        }

        private void evicted() {
            ctx.executor().execute(() -> refuse(stream));
        }

        void close() {
            callReservation.close();
            if (kind == CallKind.STREAMING) {
                messages.close();
            }
        }
    }

    /// The data of one frame. Notifies a streaming call when grpc-java has consumed it. Confined to the event loop.
    private static final class FrameCopy extends UnpooledHeapByteBuf {
        private final @Nullable Call streaming;

        FrameCopy(int length, @Nullable Call streaming) {
            super(UnpooledByteBufAllocator.DEFAULT, length, length);
            this.streaming = streaming;
        }

        @Override
        protected void deallocate() {
            if (streaming != null) {
                streaming.consumed(maxCapacity());
            }
            super.deallocate();
        }
    }
}

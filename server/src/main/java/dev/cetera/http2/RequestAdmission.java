package dev.cetera.http2;

import dev.cetera.api.Refusal;
import dev.cetera.heap.HeapSize;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.memory.Reservation;
import dev.cetera.rpc.CallKind;
import dev.cetera.rpc.DirectConnection.Frames;
import dev.cetera.rpc.MethodTraits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/// Reserves memory for the gRPC calls of one connection before their headers and data are retained.
///
/// A short call that does not fit waits for its turn. Its frames are held meanwhile, and its flow-control window bounds
/// them; the window is widened to the request's length once that is reserved. The connection is still read, so other
/// calls, renewals and pings continue. Other calls that do not fit are refused with `RESOURCE_EXHAUSTED`.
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

    /// What is added to the connection's window, and at most to a stream's. Netty refills the former as data arrives.
    private static final int WIDE_WINDOW_BYTES = 8 << 20;

    /// What becomes of a DATA frame.
    enum Verdict {
        ADMITTED,
        /// A copy is kept, and is passed to the [Receiver] when the call is admitted.
        HELD,
        REFUSED
    }

    /// Takes admitted data, and returns the number of bytes to return to flow control.
    interface Receiver {
        int receive(ChannelHandlerContext ctx, int stream, ByteBuf data, int padding, boolean endStream)
                throws Http2Exception;
    }

    private record HeldFrame(byte[] data, boolean endStream) {}

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final Http2StreamWriter.Calls services;
    private final Receiver receiver;
    private final ClientMemory memory;
    private final MemoryBudget.Account requests;
    private final MemoryBudget.Account streams;
    private final IntObjectMap<Call> calls = new IntObjectHashMap<>();
    private final SequencedSet<Integer> draining = new LinkedHashSet<>();
    private boolean flushing;

    /// Null until a call has to wait.
    private MemoryBudget.@Nullable Account waiting;

    RequestAdmission(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler connection,
            Http2StreamWriter.Calls services,
            Receiver receiver,
            ClientMemory memory)
            throws Http2Exception {
        this.ctx = ctx;
        this.connection = connection;
        this.services = services;
        this.receiver = receiver;
        this.memory = memory;
        this.requests = memory.requests().open();
        this.streams = memory.streams().open();
        ctx.channel().closeFuture().addListener(_ -> {
            requests.close();
            streams.close();
        });
        widenWindow(Http2CodecUtil.CONNECTION_STREAM_ID, WIDE_WINDOW_BYTES);
    }

    /// Accounts for a HEADERS frame. Returns false if the call is refused and the frame must be dropped.
    boolean admit(int stream, Http2Headers headers, boolean endStream) throws Http2Exception {
        if (isDraining(stream)) {
            return false;
        }
        var known = calls.get(stream);
        if (known != null) {
            if (known.held == null) {
                return true;
            }
            refuse(stream); // trailers, which no gRPC client sends, must not pass the held frames
            return false;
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

    /// Accounts for a DATA frame, which the caller must drop unless it is admitted.
    Verdict admit(int stream, ByteBuf data, boolean endStream) throws Http2Exception {
        var call = calls.get(stream);
        if (call == null) {
            return isDraining(stream) ? Verdict.REFUSED : Verdict.ADMITTED;
        }
        if (!call.receive(data, endStream)) {
            refuse(stream);
            return Verdict.REFUSED;
        }
        return call.held == null ? Verdict.ADMITTED : Verdict.HELD;
    }

    private MemoryBudget.Account waiting() {
        if (waiting == null) {
            var account = memory.waiting().open();
            ctx.channel().closeFuture().addListener(_ -> account.close());
            waiting = account;
        }
        return waiting;
    }

    /// Lets the client send `length` bytes without waiting for further window updates.
    private void widenWindow(int id, long length) throws Http2Exception {
        var stream = connection.connection().stream(id);
        if (stream != null) {
            connection.decoder().flowController().incrementWindowSize(stream, (int)
                    Math.min(length, WIDE_WINDOW_BYTES));
        }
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
        flushSoon();
    }

    private void flushSoon() {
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

        /// The length that the request's prefix declares.
        private long announcedBytes;

        /// Covers a short call and its held frames while `callReservation` cannot.
        private @Nullable Reservation waitingReservation;

        /// The frames that have arrived; null unless the call is waiting for its turn.
        private @Nullable List<HeldFrame> held;

        Call(int stream, Http2Headers headers) {
            var path = headers.path();
            this.stream = stream;
            this.kind = path == null || path.isEmpty()
                    ? CallKind.SHORT
                    : MethodTraits.kindOf(path.toString().substring(1));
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
            if (kind == CallKind.SHORT) {
                // The call joins the queue at its first frame, which declares its length.
                return callReservation.admit(baseBytes)
                        || waitingReservation().growTo(baseBytes)
                        || callReservation.growTo(baseBytes);
            }
            boolean waitsIndefinitely = kind == CallKind.STREAMING || (kind == CallKind.LONG_LIVED && endStream);
            return (!waitsIndefinitely || callReservation.pin()) && callReservation.growTo(baseBytes);
        }

        private Reservation waitingReservation() {
            if (waitingReservation == null) {
                waitingReservation = waiting().reserve(this::evicted);
            }
            return waitingReservation;
        }

        boolean receive(ByteBuf data, boolean endStream) throws Http2Exception {
            int length = data.readableBytes();
            boolean first = bufferedBytes == 0;
            bufferedBytes += FRAME_OVERHEAD_BYTES + length;
            messages.received(length);
            if (kind == CallKind.STREAMING) {
                return messages.growTo(bufferedBytes - FREE_STREAM_BYTES);
            }
            long needed = baseBytes + bufferedBytes;
            if (first && length >= Frames.PREFIX_BYTES) {
                announcedBytes = data.getUnsignedInt(data.readerIndex() + 1);
                var budget = kind == CallKind.SHORT ? memory.requests() : memory.streams();
                // A frame holds up to 16 KiB, and its heap overhead is less than 1/64 of that.
                needed = Math.max(
                        needed, baseBytes + budget.advance(HeapSize.ofArray(announcedBytes) + announcedBytes / 64));
            }
            if (kind == CallKind.LONG_LIVED) {
                return callReservation.growTo(needed) && (!endStream || callReservation.pin());
            }
            if (!first) {
                return held == null ? callReservation.growTo(needed) : hold(held, data, endStream);
            }
            if (!callReservation.admit(needed)) {
                var frames = new ArrayList<HeldFrame>();
                if (waitingReservation().pin() && hold(frames, data, endStream)) {
                    held = frames;
                    callReservation.shrinkTo(0);
                    callReservation.await(needed, ctx.executor(), this::waited);
                    return true;
                }
                if (!callReservation.growTo(needed)) { // it cannot wait, so stalled calls give way at once
                    return false;
                }
            }
            admitted();
            return true;
        }

        private boolean hold(List<HeldFrame> frames, ByteBuf data, boolean endStream) {
            // Reserving the whole window at once refuses a call at its start, not after it has waited.
            long expected = Math.min(announcedBytes, ClientMemory.WINDOW_BYTES) + 8 * FRAME_OVERHEAD_BYTES;
            if (!waitingReservation().growTo(baseBytes + Math.max(bufferedBytes, expected))) {
                return false;
            }
            frames.add(new HeldFrame(ByteBufUtil.getBytes(data), endStream));
            return true;
        }

        private void admitted() throws Http2Exception {
            if (waitingReservation != null) {
                waitingReservation.release();
            }
            if (announcedBytes > ClientMemory.WINDOW_BYTES) {
                widenWindow(stream, announcedBytes);
            }
        }

        private void waited(boolean admitted) {
            var frames = held;
            if (frames == null) {
                return; // the call has ended
            }
            held = null;
            if (!admitted || !callReservation.growTo(baseBytes + bufferedBytes)) {
                refuse(stream);
                return;
            }
            try {
                admitted();
                for (var frame : frames) {
                    deliver(frame);
                }
            } catch (Http2Exception | RuntimeException broken) {
                connection.onError(ctx, false, broken);
            }
            flushSoon();
        }

        private void deliver(HeldFrame frame) throws Http2Exception {
            var open = connection.connection().stream(stream);
            if (open != null && !open.isResetSent() && calls.containsKey(stream)) {
                int bytes = receiver.receive(ctx, stream, Unpooled.wrappedBuffer(frame.data()), 0, frame.endStream());
                boolean _ = connection.decoder().flowController().consumeBytes(open, bytes);
            }
        }

        void consumed(int length) {
            bufferedBytes -= FRAME_OVERHEAD_BYTES + length;
            messages.shrinkTo(Math.max(0, bufferedBytes - FREE_STREAM_BYTES));
        }

        private void evicted() {
            ctx.executor().execute(() -> refuse(stream));
        }

        void close() {
            held = null;
            if (waitingReservation != null) {
                waitingReservation.release();
            }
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

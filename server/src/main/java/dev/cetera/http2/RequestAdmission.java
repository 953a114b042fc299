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
/// A proxy such as HAProxy stops reading its client when one stream has no window, so that the admitted requests do not
/// arrive either. When that blocks the queue, the waiting calls get their windows too, and are buffered whole. That is
/// not the default, because a call that waits with a small window leaves memory for many more.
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
    private static final int WIDE_WINDOW_BYTES = ClientMemory.CONNECTION_WINDOW_BYTES;

    /// What becomes of a DATA frame.
    enum Decision {
        ADMITTED,
        /// A copy is kept, and is passed to the [Receiver] when the call is admitted.
        HELD,
        REJECTED
    }

    /// Takes admitted data, and returns the number of bytes to return to flow control.
    interface Receiver {
        int receive(ChannelHandlerContext ctx, int stream, ByteBuf data, int padding, boolean endStream)
                throws Http2Exception;
    }

    private record HeldFrame(byte[] data, boolean endStream) {}

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final Http2StreamWriter.Calls callOwner;
    private final Receiver receiver;
    private final ClientMemory memory;
    private final InitialWindow initialWindow;
    private final MemoryBudget.Account requestAccount;
    private final MemoryBudget.Account streamAccount;
    private final IntObjectMap<Call> calls = new IntObjectHashMap<>();
    private final SequencedSet<Integer> drainingStreams = new LinkedHashSet<>();
    private boolean flushScheduled;
    private int waitingCalls;

    /// Whether the queue has been blocked since no call of this connection waited.
    private boolean buffersWaitingCalls;

    /// Null until a call has to wait.
    private MemoryBudget.@Nullable Account waitingAccount;

    RequestAdmission(
            ChannelHandlerContext ctx,
            Http2ConnectionHandler connection,
            Http2StreamWriter.Calls callOwner,
            Receiver receiver,
            ClientMemory memory)
            throws Http2Exception {
        this.ctx = ctx;
        this.connection = connection;
        this.callOwner = callOwner;
        this.receiver = receiver;
        this.memory = memory;
        this.initialWindow = new InitialWindow(ctx, connection, memory.wideWindows());
        this.requestAccount = memory.requests().open();
        this.streamAccount = memory.streams().open();
        ctx.channel().closeFuture().addListener(_ -> {
            requestAccount.close();
            streamAccount.close();
            initialWindow.release();
        });
        widenWindow(Http2CodecUtil.CONNECTION_STREAM_ID, WIDE_WINDOW_BYTES);
    }

    /// Accounts for a HEADERS frame. Returns false if the call is refused and the frame must be dropped.
    boolean admit(int stream, Http2Headers headers, boolean endStream) throws Http2Exception {
        if (isDraining(stream)) {
            return false;
        }
        var existing = calls.get(stream);
        if (existing != null) {
            if (existing.heldFrames == null) {
                return true;
            }
            reject(stream); // trailers, which no gRPC client sends, must not pass the held frames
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
        drainingStreams.add(stream);
        ctx.executor().execute(() -> sendRejection(stream, false));
        return false;
    }

    /// Accounts for a DATA frame, which the caller must drop unless it is admitted.
    Decision admit(int stream, ByteBuf data, boolean endStream) throws Http2Exception {
        var call = calls.get(stream);
        if (call == null) {
            return isDraining(stream) ? Decision.REJECTED : Decision.ADMITTED;
        }
        if (!call.receive(data, endStream)) {
            reject(stream);
            return Decision.REJECTED;
        }
        return call.heldFrames == null ? Decision.ADMITTED : Decision.HELD;
    }

    private MemoryBudget.Account waitingAccount() {
        if (waitingAccount == null) {
            var account = memory.waiting().open();
            ctx.channel().closeFuture().addListener(_ -> account.close());
            waitingAccount = account;
        }
        return waitingAccount;
    }

    /// Lets the client send `length` bytes without waiting for further window updates.
    private void widenWindow(int id, long length) throws Http2Exception {
        var stream = connection.connection().stream(id);
        if (stream != null) {
            connection.decoder().flowController().incrementWindowSize(stream, (int)
                    Math.min(length, WIDE_WINDOW_BYTES));
        }
    }

    void onSettingsAcknowledged() throws Http2Exception {
        initialWindow.onSettingsAcknowledged();
    }

    /// Records that grpc-java has been given the call.
    void markDelegated(int stream) {
        var call = calls.get(stream);
        if (call != null) {
            call.delegated = true;
        }
    }

    private boolean isDraining(int stream) {
        return !drainingStreams.isEmpty() && drainingStreams.contains(stream);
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

    StallPolicy stallPolicy(int stream) {
        var call = calls.get(stream);
        if (call == null) {
            return StallPolicy.RESPONSE; // it has been refused
        }
        if (call.kind == CallKind.STREAMING) {
            return StallPolicy.BIDIRECTIONAL;
        }
        return call.isBackup ? StallPolicy.BACKUP : StallPolicy.RESPONSE;
    }

    void onStreamClosed(int stream) {
        var call = calls.remove(stream);
        if (call != null) {
            call.close();
        } else {
            drainingStreams.remove(stream);
        }
    }

    private void reject(int stream) {
        var call = calls.remove(stream);
        if (call == null) {
            return;
        }
        call.close();
        try {
            callOwner.cancelCall(ctx, stream);
        } catch (Http2Exception e) {
            connection.onError(ctx, true, e);
        }
        drainingStreams.add(stream);
        ctx.executor().execute(() -> sendRejection(stream, call.delegated));
    }

    /// Sends the error for a refused call. Runs as a separate task, so that it follows the writes that grpc-java
    /// has queued and does not run while Netty decodes a frame of the stream.
    ///
    /// @param delegated whether grpc-java has the call. If so, the stream is also reset, because a later write by
    ///     grpc-java to a half-closed stream would be a connection error
    private void sendRejection(int id, boolean delegated) {
        var stream = connection.connection().stream(id);
        if (stream == null) {
            drainingStreams.remove(id);
            return;
        }
        if (stream.isHeadersSent()) {
            reset(id, Http2Error.ENHANCE_YOUR_CALM); // trailers would wait behind unread data
        } else {
            var trailers = GrpcResponseHeaders.trailersOnly(Refusal.TOO_MANY_REQUESTS.status());
            var _ = connection.encoder().writeHeaders(ctx, id, trailers, 0, true, ctx.newPromise());
            if (delegated) {
                reset(id, Http2Error.NO_ERROR);
            }
        }
        if (drainingStreams.size() > MAX_DRAINING && hasResponded(drainingStreams.getFirst())) {
            reset(drainingStreams.removeFirst(), Http2Error.NO_ERROR);
        }
        flushSoon();
    }

    private void flushSoon() {
        if (!flushScheduled) {
            flushScheduled = true;
            ctx.executor().execute(() -> {
                flushScheduled = false;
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

    /// The accounting of one call. Confined to the event loop, except for [#onEvicted].
    private final class Call implements Reservation.WaitListener {
        private final int stream;
        private final CallKind kind;
        private final boolean isBackup;
        private final long baseBytes;

        /// Covers the call itself, and its request if it has a single one.
        private final Reservation callReservation;

        /// Covers the data that grpc-java buffers; the same as `callReservation` unless the call is streaming.
        private final Reservation messageReservation;

        private long bufferedBytes;
        private boolean delegated;

        /// The length that the request's prefix declares.
        private long declaredBytes;

        /// How much of the prefix has arrived. A client that is short of window splits it across frames.
        private int prefixBytes;

        /// Covers a short call and its held frames while `callReservation` cannot.
        private @Nullable Reservation waitingReservation;

        /// Whether `waitingReservation` and the window cover the whole request.
        private boolean bufferedWhole;

        /// The frames that have arrived; null unless the call is waiting for its turn.
        private @Nullable List<HeldFrame> heldFrames;

        Call(int stream, Http2Headers headers) {
            var path = headers.path();
            this.stream = stream;
            var method = path == null || path.isEmpty() ? "" : path.toString().substring(1);
            this.kind = MethodTraits.kindOf(method);
            this.isBackup = MethodTraits.hasTrait(method, MethodTraits.Trait.BACKUP);
            long bytes = kind == CallKind.SHORT ? ClientMemory.CALL_BYTES : ClientMemory.STREAM_BYTES;
            for (var header : headers) {
                bytes += ClientMemory.HEADER_BYTES
                        + header.getKey().length()
                        + header.getValue().length();
            }
            this.baseBytes = bytes;
            this.callReservation = (kind == CallKind.SHORT ? requestAccount : streamAccount).reserve(this::onEvicted);
            this.messageReservation =
                    kind == CallKind.STREAMING ? requestAccount.reserve(this::onEvicted) : callReservation;
        }

        boolean open(boolean endStream) {
            if (kind == CallKind.SHORT) {
                // The call joins the queue once its prefix has declared its length.
                return callReservation.admit(baseBytes)
                        || waitingReservation().growTo(baseBytes)
                        || callReservation.growTo(baseBytes);
            }
            boolean waitsIndefinitely = kind == CallKind.STREAMING || (kind == CallKind.LONG_LIVED && endStream);
            return (!waitsIndefinitely || callReservation.pin()) && callReservation.growTo(baseBytes);
        }

        private Reservation waitingReservation() {
            if (waitingReservation == null) {
                waitingReservation = waitingAccount().reserve(this::onEvicted);
            }
            return waitingReservation;
        }

        boolean receive(ByteBuf data, boolean endStream) throws Http2Exception {
            int length = data.readableBytes();
            bufferedBytes += FRAME_OVERHEAD_BYTES + length;
            messageReservation.onBytesReceived(length);
            if (kind == CallKind.STREAMING) {
                return messageReservation.growTo(bufferedBytes - FREE_STREAM_BYTES);
            }
            long neededBytes = baseBytes + bufferedBytes;
            boolean isPrefixFrame = prefixBytes < Frames.PREFIX_BYTES;
            if (isPrefixFrame) {
                if (!readPrefix(data) && !endStream) {
                    return true; // the call's overhead covers these few bytes
                }
                var budget = kind == CallKind.SHORT ? memory.requests() : memory.streams();
                // A frame holds up to 16 KiB, and its heap overhead is less than 1/64 of that.
                neededBytes = Math.max(
                        neededBytes,
                        baseBytes + budget.upfrontBytes(HeapSize.ofArray(declaredBytes) + declaredBytes / 64));
            }
            if (kind == CallKind.LONG_LIVED) {
                return callReservation.growTo(neededBytes) && (!endStream || callReservation.pin());
            }
            if (!isPrefixFrame) {
                return heldFrames == null ? callReservation.growTo(neededBytes) : hold(heldFrames, data, endStream);
            }
            if (!callReservation.admit(neededBytes)) {
                initialWindow.onWait();
                var frames = new ArrayList<HeldFrame>();
                if (waitingReservation().pin() && hold(frames, data, endStream)) {
                    heldFrames = frames;
                    waitingCalls++;
                    callReservation.shrinkTo(0);
                    callReservation.await(neededBytes, ctx.executor(), this);
                    if (buffersWaitingCalls) {
                        onQueueBlocked();
                    }
                    return true;
                }
                if (!callReservation.growTo(neededBytes)) { // it cannot wait, so stalled calls give way at once
                    return false;
                }
            } else if (declaredBytes > ClientMemory.WINDOW_BYTES && waitingCalls == 0) {
                initialWindow.onLargeRequest();
            }
            onAdmitted();
            return true;
        }

        /// Returns whether the prefix is complete. It has one byte of flags, and then the length.
        private boolean readPrefix(ByteBuf data) {
            for (int i = data.readerIndex(); i < data.writerIndex() && prefixBytes < Frames.PREFIX_BYTES; i++) {
                declaredBytes = prefixBytes++ == 0 ? 0 : (declaredBytes << Byte.SIZE) | data.getUnsignedByte(i);
            }
            return prefixBytes == Frames.PREFIX_BYTES;
        }

        private boolean hold(List<HeldFrame> frames, ByteBuf data, boolean endStream) {
            // Reserving the whole window at once refuses a call at its start, not after it has waited.
            long expectedBytes = Math.min(declaredBytes, ClientMemory.WINDOW_BYTES) + 8 * FRAME_OVERHEAD_BYTES;
            if (!waitingReservation().growTo(baseBytes + Math.max(bufferedBytes, expectedBytes))) {
                return false;
            }
            frames.add(new HeldFrame(ByteBufUtil.getBytes(data), endStream));
            return true;
        }

        private void onAdmitted() throws Http2Exception {
            if (waitingReservation != null) {
                waitingReservation.release();
            }
            if (declaredBytes > ClientMemory.WINDOW_BYTES) {
                widenWindow(stream, declaredBytes);
            }
        }

        @Override
        public void onQueueBlocked() {
            if (heldFrames == null
                    || bufferedWhole
                    || declaredBytes + Frames.PREFIX_BYTES <= ClientMemory.WINDOW_BYTES) {
                return;
            }
            buffersWaitingCalls = true;
            // With an account of its own, because the connection of a proxy carries the calls of many clients.
            try (var account = memory.buffered().open()) {
                var whole = account.reserve(() -> {});
                bufferedWhole = whole.pin() && whole.admit(baseBytes + declaredBytes + declaredBytes / 32);
                if (bufferedWhole) {
                    waitingReservation().release();
                    waitingReservation = whole;
                    widenWindow(stream, declaredBytes);
                    flushSoon();
                }
            } catch (Http2Exception e) {
                connection.onError(ctx, false, e);
            }
        }

        @Override
        public void onWaitEnded(boolean admitted) {
            waitingCalls--;
            buffersWaitingCalls &= waitingCalls > 0;
            var frames = heldFrames;
            if (frames == null) {
                return; // the call has ended
            }
            heldFrames = null;
            if (!admitted || !callReservation.growTo(baseBytes + bufferedBytes)) {
                reject(stream);
                return;
            }
            try {
                onAdmitted();
                for (var frame : frames) {
                    deliver(frame);
                }
            } catch (Http2Exception | RuntimeException e) {
                connection.onError(ctx, false, e);
            }
            flushSoon();
        }

        private void deliver(HeldFrame frame) throws Http2Exception {
            var http2Stream = connection.connection().stream(stream);
            if (http2Stream != null && !http2Stream.isResetSent() && calls.containsKey(stream)) {
                int bytes = receiver.receive(ctx, stream, Unpooled.wrappedBuffer(frame.data()), 0, frame.endStream());
                boolean _ = connection.decoder().flowController().consumeBytes(http2Stream, bytes);
            }
        }

        void onConsumed(int length) {
            bufferedBytes -= FRAME_OVERHEAD_BYTES + length;
            messageReservation.shrinkTo(Math.max(0, bufferedBytes - FREE_STREAM_BYTES));
        }

        private void onEvicted() {
            ctx.executor().execute(() -> reject(stream));
        }

        void close() {
            heldFrames = null;
            if (waitingReservation != null) {
                waitingReservation.release();
            }
            callReservation.close();
            if (kind == CallKind.STREAMING) {
                messageReservation.close();
            }
        }
    }

    /// The data of one frame. Notifies a streaming call when grpc-java has consumed it. Confined to the event loop.
    private static final class FrameCopy extends UnpooledHeapByteBuf {
        private final @Nullable Call streamingCall;

        FrameCopy(int length, @Nullable Call streamingCall) {
            super(UnpooledByteBufAllocator.DEFAULT, length, length);
            this.streamingCall = streamingCall;
        }

        @Override
        protected void deallocate() {
            if (streamingCall != null) {
                streamingCall.onConsumed(maxCapacity());
            }
            super.deallocate();
        }
    }
}

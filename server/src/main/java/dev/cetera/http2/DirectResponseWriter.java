package dev.cetera.http2;

import dev.cetera.rpc.DirectConnection.Frames;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/// Writes the responses of one connection's [DirectCalls]. Netty allocates five buffers and more promises per response,
/// so small responses that are ready together and fit the flow-control window are framed into a single buffer here (RFC
/// 9113, sections 6.1 and 6.2). All others go through Netty's encoder.
///
/// Invariant: Netty's state is the same as if it had sent the responses itself. Headers are compressed with its HPACK
/// table and written in compression order, the connection window is charged, and Netty closes the streams.
///
/// Precedes gRPC's handler in the pipeline, to see when a read completes. Confined to the connection's event loop.
final class DirectResponseWriter extends ChannelInboundHandlerAdapter {
    /// The maximum size of a message that is framed here. With its prefix it fits into the smallest maximum frame
    /// size that a client may set.
    static final int MAX_SMALL_RESPONSE_BYTES = 4 * 1024;

    /// The framing overhead of a response whose headers are in the HPACK table. Otherwise the buffer grows.
    private static final int FRAMING_BYTES = 3 * Http2CodecUtil.FRAME_HEADER_LENGTH + 4;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final Http2HeadersEncoder headersEncoder;
    private final LongConsumer sentBytesCounter;
    private final Runnable sendTask = this::send;
    private List<DirectCall<?, ?>> readyCalls = new ArrayList<>();
    private boolean sendScheduled;

    /// Creates the writer of one connection.
    ///
    /// @param ctx the context of `connection`
    /// @param sentBytesCounter counts the bytes of response messages
    DirectResponseWriter(ChannelHandlerContext ctx, Http2ConnectionHandler connection, LongConsumer sentBytesCounter) {
        this.ctx = ctx;
        this.connection = connection;
        // Netty's headers encoder is its own configuration object; there is no other way to obtain it.
        this.headersEncoder =
                (Http2HeadersEncoder) connection.encoder().configuration().headersConfiguration();
        this.sentBytesCounter = sentBytesCounter;
    }

    /// Queues the response of a closed call. Responses queued before the event loop runs the send task are written
    /// together.
    void add(DirectCall<?, ?> call) {
        readyCalls.add(call);
        if (!sendScheduled) {
            sendScheduled = true;
            ctx.executor().execute(sendTask);
        }
    }

    /// Ends a call with a status before it has reached its service.
    void reject(int stream, Status status) {
        write(stream, GrpcResponseHeaders.trailersOnly(status), true);
    }

    /// Sends the headers of a response whose message is written elsewhere.
    void begin(int stream) {
        write(stream, GrpcResponseHeaders.INITIAL_HEADERS, false);
        connection.flush(ctx);
    }

    /// Ends a stream whose service has failed.
    void fail(int stream, RuntimeException failure) {
        var error = Http2Exception.streamError(stream, Http2Error.INTERNAL_ERROR, failure, "the service failed");
        connection.onError(ctx, false, error);
    }

    void reset(int stream, Http2Error error) {
        var _ = connection.resetStream(ctx, stream, error.code(), ctx.newPromise());
        connection.flush(ctx);
    }

    /// Writes the ready responses. grpc-java's handler flushes next, so they need no system call of their own.
    @Override
    public void channelReadComplete(ChannelHandlerContext handlerCtx) {
        writeReady();
        handlerCtx.fireChannelReadComplete();
    }

    private void send() {
        sendScheduled = false;
        if (!readyCalls.isEmpty()) {
            writeReady();
            connection.flush(ctx);
        }
    }

    private void writeReady() {
        if (readyCalls.isEmpty()) {
            return;
        }
        var calls = readyCalls;
        readyCalls = new ArrayList<>();
        try {
            write(calls);
        } catch (Http2Exception | RuntimeException | OutOfMemoryError failure) {
            // Close the connection: the remaining calls would hang, and the HPACK tables may be out of sync.
            calls.forEach(DirectCall::dropData);
            var error = Http2Exception.connectionError(Http2Error.INTERNAL_ERROR, failure, "cannot write responses");
            connection.onError(ctx, true, error);
        }
    }

    private void write(List<DirectCall<?, ?>> calls) throws Http2Exception {
        var flowController = connection.encoder().flowController();
        int window = ctx.channel().isWritable()
                ? flowController.windowSize(connection.connection().connectionStream())
                : 0;
        var framed = new ArrayList<DirectCall<?, ?>>(calls.size());
        int bytes = 0;
        for (var call : calls) {
            var stream = connection.connection().stream(call.streamId);
            int size = call.dataBytes();
            if (stream != null
                    && call.hasSmallResponse()
                    && size <= Math.min(window - bytes, flowController.windowSize(stream))
                    && !stream.isResetSent()) {
                framed.add(call);
                bytes += size;
            }
        }
        if (!framed.isEmpty()) {
            writeFramed(framed, bytes);
        }
        for (int i = 0, nextFramed = 0; i < calls.size(); i++) {
            if (nextFramed < framed.size() && framed.get(nextFramed).equals(calls.get(i))) {
                nextFramed++;
            } else {
                encode(calls.get(i));
            }
        }
    }

    /// Frames the responses into one buffer and writes it.
    ///
    /// @param bytes the total size of their DATA payloads
    private void writeFramed(List<DirectCall<?, ?>> calls, int bytes) throws Http2Exception {
        var frames = ctx.alloc().ioBuffer(bytes + calls.size() * FRAMING_BYTES);
        try {
            var data = new ByteBufOutputStream(frames);
            for (var call : calls) {
                writeHeadersFrame(frames, call.streamId, GrpcResponseHeaders.INITIAL_HEADERS, Http2Flags.END_HEADERS);
                writeFrameHeader(frames, call.dataBytes(), Http2FrameTypes.DATA, 0, call.streamId);
                call.writeData(data);
                writeHeadersFrame(
                        frames,
                        call.streamId,
                        GrpcResponseHeaders.OK_TRAILERS,
                        Http2Flags.END_HEADERS | Http2Flags.END_STREAM);
                call.markResponded();
            }
            sentBytesCounter.accept(bytes - (long) calls.size() * Frames.PREFIX_BYTES);
            var writeFuture = ctx.write(frames.retain());
            connection
                    .encoder()
                    .flowController()
                    .incrementWindowSize(connection.connection().connectionStream(), -bytes);
            writeFuture.addListener(_ -> closeStreams(calls, writeFuture));
        } finally {
            frames.release();
        }
    }

    private void writeHeadersFrame(ByteBuf frames, int stream, Http2Headers headers, int flags) throws Http2Exception {
        int start = frames.writerIndex();
        writeFrameHeader(frames, 0, Http2FrameTypes.HEADERS, flags, stream);
        headersEncoder.encodeHeaders(stream, headers, frames);
        frames.setMedium(start, frames.writerIndex() - start - Http2CodecUtil.FRAME_HEADER_LENGTH);
    }

    private static void writeFrameHeader(ByteBuf frames, int length, byte type, int flags, int stream) {
        frames.writeInt(length << Byte.SIZE | type).writeByte(flags).writeInt(stream);
    }

    /// Closes the streams after their responses are written. Until then they count toward the stream limit, which
    /// throttles a client that does not read.
    private void closeStreams(List<DirectCall<?, ?>> calls, ChannelFuture writeFuture) {
        for (var call : calls) {
            var stream = connection.connection().stream(call.streamId);
            if (stream != null) {
                connection.closeStream(stream, writeFuture);
            }
        }
    }

    private void encode(DirectCall<?, ?> call) {
        var stream = connection.connection().stream(call.streamId);
        if (stream == null || stream.isResetSent()) {
            call.dropData();
            return;
        }
        var data = call.takeData();
        call.markResponded();
        if (data != null) {
            sentBytesCounter.accept(data.readableBytes() - Frames.PREFIX_BYTES);
            write(call.streamId, GrpcResponseHeaders.INITIAL_HEADERS, false);
            var _ = connection.encoder().writeData(ctx, call.streamId, data, 0, false, ctx.newPromise());
        }
        var status = call.status();
        write(
                call.streamId,
                stream.isHeadersSent()
                        ? GrpcResponseHeaders.trailers(status)
                        : GrpcResponseHeaders.trailersOnly(status),
                true);
    }

    /// Writes a HEADERS frame. If that fails, Netty closes the stream or the connection.
    private void write(int stream, Http2Headers headers, boolean endStream) {
        var _ = connection.encoder().writeHeaders(ctx, stream, headers, 0, endStream, ctx.newPromise());
    }
}

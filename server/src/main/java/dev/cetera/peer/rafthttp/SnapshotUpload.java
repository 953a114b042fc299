package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.golang.GoDuration;
import dev.cetera.node.spi.PeerException;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.peer.client.PeerUrl;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Streams the body of one snapshot request. The writing thread blocks while the channel is not writable. Guarded by
/// itself: the writing thread and the connection's event loop share it.
final class SnapshotUpload {
    private static final int CHUNK_BYTES = 256 * 1024;
    private static final int MAX_RESPONSE_BYTES = 64 * 1024;

    /// The source of the body, like [dev.cetera.node.SnapshotSource#read].
    @FunctionalInterface
    interface Reader {
        int read(ByteBuffer buffer) throws IOException;
    }

    /// How long the channel may stay unwritable. The receiver's disk may be slow, but it must make some progress.
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

    /// The base response timeout, which is extended per byte at the rate of a slow disk. The receiver syncs the
    /// database and reads it several times before it responds. TCP keepalive detects a dead receiver earlier; see
    /// [dev.cetera.peer.client.Dialer].
    private static final long BASE_RESPONSE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final long CHECKED_BYTES_PER_SECOND = 5_000_000;

    private final PeerContext peerContext;
    private final EventLoop loop;

    @GuardedBy("this")
    private @Nullable Channel channel;

    @GuardedBy("this")
    private PeerHttpClient.@Nullable Response receivedResponse;

    @GuardedBy("this")
    private @Nullable String failure;

    SnapshotUpload(PeerContext peerContext, EventLoop loop) {
        this.peerContext = peerContext;
        this.loop = loop;
    }

    /// Connects and sends the head of the request.
    void open(PeerUrl url, HttpRequest head) throws PeerException, InterruptedException {
        var dialFuture = peerContext.dialer().dial(loop, url, this::setUp);
        dialFuture.await();
        if (!dialFuture.isSuccess()) {
            throw dialFuture.cause() instanceof PeerException peerError
                    ? peerError
                    : new PeerException(String.valueOf(dialFuture.cause()));
        }
        synchronized (this) {
            channel = dialFuture.getNow();
            if (failure != null) {
                var _ = channel.close();
                throw new PeerException(failure);
            }
            var _ = channel.writeAndFlush(head);
        }
    }

    private void setUp(Channel newChannel) {
        newChannel
                .pipeline()
                .addLast(new HttpClientCodec())
                .addLast(new HttpObjectAggregator(MAX_RESPONSE_BYTES, true))
                .addLast(new ResponseHandler());
    }

    ByteBuf allocate(int size) {
        return open().alloc().directBuffer(size);
    }

    /// Copies the next chunk from the source to the connection. Returns its size, or -1 at the end.
    int copy(Reader source) throws IOException, InterruptedException {
        var chunk = allocate(CHUNK_BYTES);
        boolean transferred = false;
        try {
            int read = source.read(chunk.nioBuffer(0, CHUNK_BYTES));
            if (read > 0) {
                chunk.writerIndex(read);
                transferred = true;
                write(chunk);
            }
            return read;
        } finally {
            if (!transferred) {
                chunk.release();
            }
        }
    }

    /// Waits until the channel is writable and writes `chunk`. Takes ownership of the buffer even on failure.
    void write(ByteBuf chunk) throws PeerException, InterruptedException {
        Channel target;
        try {
            target = awaitWritable();
        } catch (PeerException | InterruptedException e) {
            chunk.release();
            throw e;
        }
        var _ = target.writeAndFlush(new DefaultHttpContent(chunk));
    }

    private synchronized Channel awaitWritable() throws PeerException, InterruptedException {
        var target = open();
        long start = System.nanoTime();
        while (!target.isWritable() || failure != null || receivedResponse != null) {
            throwIfFailed();
            long remainingNanos = STALL_TIMEOUT_NANOS - (System.nanoTime() - start);
            if (remainingNanos <= 0) {
                throw new PeerException("i/o timeout");
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return target;
    }

    /// Throws if the upload has failed. A response before the end of the body is a rejection.
    @GuardedBy("this")
    private void throwIfFailed() throws PeerException {
        if (failure != null) {
            throw new PeerException(failure);
        }
        if (receivedResponse != null) {
            throw new PeerException("received status " + receivedResponse.status() + " before the upload finished: "
                    + PostResponse.stripNewline(receivedResponse.text()));
        }
    }

    /// Returns whether the receiver has given a final response, as opposed to none or to 503.
    synchronized boolean hasFinalResponse() {
        return receivedResponse != null && receivedResponse.status() != 503;
    }

    /// Returns the response timeout for a body of the given size.
    static long responseTimeoutNanos(long bytes) {
        return BASE_RESPONSE_TIMEOUT_NANOS + TimeUnit.SECONDS.toNanos(bytes / CHECKED_BYTES_PER_SECOND);
    }

    /// Ends a body of the given size and waits for the response.
    synchronized PeerHttpClient.Response finish(long bytes) throws PeerException, InterruptedException {
        long timeoutNanos = responseTimeoutNanos(bytes);
        var _ = open().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
        long start = System.nanoTime();
        while (receivedResponse == null) {
            throwIfFailed();
            long remainingNanos = timeoutNanos - (System.nanoTime() - start);
            if (remainingNanos <= 0) {
                throw new PeerException("no response within " + GoDuration.format(timeoutNanos));
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
        return receivedResponse;
    }

    private synchronized Channel open() {
        if (channel == null) {
            throw new IllegalStateException("not opened");
        }
        return channel;
    }

    /// Closes the connection, which aborts an unfinished upload. Callable from any thread.
    synchronized void close() {
        fail("stopped");
        if (channel != null) {
            var _ = channel.close();
        }
    }

    private synchronized void fail(String reason) {
        if (failure == null) {
            failure = reason;
        }
        notifyAll();
    }

    /// Passes the response, a failure or a change of writability to the writing thread.
    private final class ResponseHandler extends SimpleChannelInboundHandler<FullHttpResponse> {
        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpResponse response) {
            if (response.decoderResult().isFailure()) {
                fail("malformed HTTP response");
                return;
            }
            synchronized (SnapshotUpload.this) {
                receivedResponse = new PeerHttpClient.Response(
                        response.status().code(),
                        response.headers(),
                        ByteString.copyFrom(response.content().nioBuffer()));
                SnapshotUpload.this.notifyAll();
            }
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext ctx) {
            synchronized (SnapshotUpload.this) {
                SnapshotUpload.this.notifyAll();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            fail("EOF");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            fail(String.valueOf(cause.getMessage()));
        }
    }
}

package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.golang.GoDuration;
import dev.cetera.node.SnapshotSource;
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
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Streams the body of one snapshot request. The writing thread blocks while the channel is not writable. Guarded by
/// itself: the writing thread and the connection's event loop share it.
final class SnapshotUpload {
    private static final int PIECE = 64 * 1024;

    /// How long the channel may stay unwritable. The receiver's disk may be slow, but it must make some progress.
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(60);

    /// The base response timeout, which is extended per byte at the rate of a slow disk. The receiver syncs the
    /// database and reads it several times before it responds. TCP keepalive detects a dead receiver earlier; see
    /// [dev.cetera.peer.client.Dialer].
    private static final long ANSWER_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final long CHECKED_BYTES_PER_SECOND = 5_000_000;

    private final PeerContext around;
    private final EventLoop loop;

    @GuardedBy("this")
    private @Nullable Channel channel;

    @GuardedBy("this")
    private PeerHttpClient.@Nullable Response answer;

    @GuardedBy("this")
    private @Nullable String failure;

    SnapshotUpload(PeerContext around, EventLoop loop) {
        this.around = around;
        this.loop = loop;
    }

    /// Connects and sends the head of the request.
    void open(PeerUrl url) throws PeerException, InterruptedException {
        var dialing = around.dialer().dial(loop, url, this::setUp);
        dialing.await();
        if (!dialing.isSuccess()) {
            throw dialing.cause() instanceof PeerException known
                    ? known
                    : new PeerException(String.valueOf(dialing.cause()));
        }
        synchronized (this) {
            channel = dialing.getNow();
            if (failure != null) {
                var _ = channel.close();
                throw new PeerException(failure);
            }
            var _ = channel.writeAndFlush(around.requests().snapshot(url));
        }
    }

    private void setUp(Channel opened) {
        opened.pipeline()
                .addLast(new HttpClientCodec())
                .addLast(new HttpObjectAggregator(PIECE, true))
                .addLast(new ResponseHandler());
    }

    ByteBuf allocate(int size) {
        return open().alloc().directBuffer(size);
    }

    /// Copies the next chunk from the source to the connection. Returns its size, or -1 at the end.
    int copy(SnapshotSource from) throws IOException, InterruptedException {
        var piece = allocate(PIECE);
        boolean handedOn = false;
        try {
            int read = from.read(piece.nioBuffer(0, PIECE));
            if (read > 0) {
                piece.writerIndex(read);
                handedOn = true;
                write(piece);
            }
            return read;
        } finally {
            if (!handedOn) {
                piece.release();
            }
        }
    }

    /// Waits until the channel is writable and writes `piece`. Takes ownership of the buffer even on failure.
    void write(ByteBuf piece) throws PeerException, InterruptedException {
        Channel to;
        try {
            to = awaitWritable();
        } catch (PeerException | InterruptedException failed) {
            piece.release();
            throw failed;
        }
        var _ = to.writeAndFlush(new DefaultHttpContent(piece));
    }

    private synchronized Channel awaitWritable() throws PeerException, InterruptedException {
        var to = open();
        long start = System.nanoTime();
        while (!to.isWritable() || failure != null || answer != null) {
            throwIfOver();
            long left = STALL_NANOS - (System.nanoTime() - start);
            if (left <= 0) {
                throw new PeerException("i/o timeout");
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return to;
    }

    /// Throws if the upload has failed. A response before the end of the body is a rejection.
    @GuardedBy("this")
    private void throwIfOver() throws PeerException {
        if (failure != null) {
            throw new PeerException(failure);
        }
        if (answer != null) {
            throw new PeerException("received status " + answer.status() + " before the upload finished: "
                    + PostResponse.line(answer.text()));
        }
    }

    /// Returns the response timeout for a body of the given size.
    static long answerNanos(long bytes) {
        return ANSWER_NANOS + TimeUnit.SECONDS.toNanos(bytes / CHECKED_BYTES_PER_SECOND);
    }

    /// Ends a body of the given size and waits for the response.
    synchronized PeerHttpClient.Response finish(long bytes) throws PeerException, InterruptedException {
        long most = answerNanos(bytes);
        var _ = open().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
        long start = System.nanoTime();
        while (answer == null) {
            throwIfOver();
            long left = most - (System.nanoTime() - start);
            if (left <= 0) {
                throw new PeerException("no response within " + GoDuration.text(most));
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return answer;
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

    private synchronized void fail(String why) {
        if (failure == null) {
            failure = why;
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
                answer = new PeerHttpClient.Response(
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

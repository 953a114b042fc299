package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.peer.codec.FrameReader;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec.Decoded;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Reads one stream from a peer: requests it, delivers its messages, and reconnects when it ends. Confined to its event
/// loop, except [#isEstablished].
final class StreamReader {
    private static final int MAX_ERROR_BODY = 4096;

    private static final long PAUSE_POLL_NANOS = 1_000_000;

    /// A pause lasts at most this fraction of the time after which either side gives up the connection.
    private static final int PAUSE_DIVISOR = 4;

    private final long peer;
    private final StreamType kind;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private @Nullable Attempt current;
    private boolean closed;
    private volatile boolean established;

    StreamReader(
            long peer, StreamType kind, PeerStatus status, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peer = peer;
        this.kind = kind;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
    }

    void start() {
        peerContext.log().info("started streaming with peer " + idText() + " (" + kind.shown + " reader)");
        dial();
    }

    boolean isEstablished() {
        return established;
    }

    private void dial() {
        if (closed) {
            return;
        }
        var url = picker.pick();
        var attempt = new Attempt(url, System.nanoTime());
        current = attempt;
        if (url == null) {
            attempt.dialFailed("no usable peer URL");
            return;
        }
        peerContext.dialer().dial(loop, url, attempt::setUp).addListener(done -> {
            if (!done.isSuccess()) {
                attempt.dialFailed(String.valueOf(done.cause().getMessage()));
            } else {
                attempt.connected((Channel) done.getNow(), url);
            }
        });
    }

    /// Schedules the next attempt, at least one retry interval after the start of the last.
    private void scheduleRetry(long lastNanos) {
        if (!closed) {
            long wait = Math.max(0, lastNanos + peerContext.options().retryNanos() - System.nanoTime());
            var _ = loop.schedule(this::dial, wait, TimeUnit.NANOSECONDS);
        }
    }

    void close() {
        closed = true;
        if (current != null) {
            current.stop();
        }
        peerContext.log().info("stopped streaming with peer " + idText() + " (" + kind.shown + " reader)");
    }

    private String idText() {
        return Long.toHexString(peer);
    }

    /// One connection attempt, from the dial to the end of the stream. It is sharable because the dialer sets up a
    /// pipeline for each address that it tries; only the channel that connects fires events.
    @Sharable
    private final class Attempt extends ChannelInboundHandlerAdapter {
        private final @Nullable PeerUrl url;
        private final long startNanos;
        private @Nullable Channel channel;
        private @Nullable FrameReader frames;
        private int statusCode;
        private String clusterId = "";
        private final StringBuilder errorBody = new StringBuilder();
        private boolean finished;

        /// Whether a pause has expired, and the member has been congested ever since.
        private boolean pauseExpired;

        Attempt(@Nullable PeerUrl url, long startNanos) {
            this.url = url;
            this.startNanos = startNanos;
        }

        void setUp(Channel opened) {
            long silence = peerContext.options().silenceNanos();
            opened.pipeline()
                    .addLast(new IdleStateHandler(silence, 0, 0, TimeUnit.NANOSECONDS))
                    .addLast(new HttpClientCodec())
                    .addLast(this);
        }

        void connected(Channel opened, PeerUrl to) {
            channel = opened;
            if (closed || finished) {
                var _ = opened.close();
                return;
            }
            var _ = opened.writeAndFlush(peerContext.requests().stream(to, kind, peer));
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            try {
                if (finished) {
                    return;
                }
                if (message instanceof HttpResponse response) {
                    response(response);
                }
                if (!finished && message instanceof HttpContent content) {
                    content(content);
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        private void response(HttpResponse response) {
            if (response.decoderResult().isFailure()) {
                dialFailed("malformed HTTP response");
                return;
            }
            var version = Version.parse(response.headers().get(RequestFactory.SERVER_VERSION, "2.0.0"));
            if (!Feature.PEER_STREAMS.in(version)) {
                unsupported();
                return;
            }
            statusCode = response.status().code();
            clusterId = response.headers().get(RequestFactory.CLUSTER_ID, "");
            if (statusCode == 200) {
                frames = kind.reader(peerContext.inbound().memberId(), peer);
                established = true;
                status.activate();
                peerContext
                        .log()
                        .merged(
                                LogLevel.INFO,
                                "established a TCP streaming connection with peer " + idText() + " (" + kind.shown
                                        + " reader)",
                                LogEvent.of("established TCP streaming connection with remote peer")
                                        .with("stream-reader-type", kind.shown)
                                        .withId(
                                                "local-member-id",
                                                peerContext.inbound().memberId())
                                        .withId("remote-peer-id", peer));
            }
        }

        private void content(HttpContent content) {
            var reader = frames;
            if (content.decoderResult().isFailure()) {
                end("read", "malformed HTTP chunk");
            } else if (reader != null) {
                frames(reader, content.content());
                if (content instanceof LastHttpContent) {
                    end("read", null);
                }
            } else {
                if (errorBody.length() < MAX_ERROR_BODY) {
                    errorBody.append(content.content().toString(StandardCharsets.UTF_8));
                }
                if (content instanceof LastHttpContent) {
                    refused();
                }
            }
        }

        private void frames(FrameReader reader, ByteBuf bytes) {
            peerContext.metrics().peers.received(peer, bytes.readableBytes());
            try {
                reader.read(bytes, this::deliver);
            } catch (MalformedException malformed) {
                end("read", String.valueOf(malformed.getMessage()));
            }
            if (kind == StreamType.APPEND && channel != null) {
                pauseIfCongested(channel);
            }
        }

        /// Stops reading appends while the WAL is behind. After one dropped append, all others in flight are rejected
        /// and sent again, and etcd sends up to 512 MiB at once. Heartbeats use the other stream.
        private void pauseIfCongested(Channel stream) {
            if (!peerContext.inbound().isCongested()) {
                pauseExpired = false;
            } else if (!pauseExpired && stream.config().isAutoRead()) {
                stream.config().setAutoRead(false);
                resumeLater(stream, System.nanoTime() + peerContext.options().silenceNanos() / PAUSE_DIVISOR);
            }
        }

        private void resumeLater(Channel stream, long deadlineNanos) {
            var _ = loop.schedule(() -> resume(stream, deadlineNanos), PAUSE_POLL_NANOS, TimeUnit.NANOSECONDS);
        }

        private void resume(Channel stream, long deadlineNanos) {
            if (finished) {
                return;
            }
            pauseExpired = System.nanoTime() - deadlineNanos >= 0;
            if (pauseExpired || !peerContext.inbound().isCongested()) {
                stream.config().setAutoRead(true);
            } else {
                resumeLater(stream, deadlineNanos);
            }
        }

        private void deliver(Decoded decoded) {
            if (peerContext.incoming().fromStream(decoded, peer) == MessageReceiver.Outcome.NOT_TAKEN
                    && status.isActive()) {
                peerContext
                        .log()
                        .merged("dropped internal raft message from " + idText()
                                + " since receiving buffer is full (overloaded network)");
            }
        }

        private void refused() {
            switch (statusCode) {
                case 410 -> {
                    dialFailed(PostResponse.REMOVED);
                    peerContext.inbound().removed();
                }
                case 404 ->
                    dialFailed("peer " + idText() + " failed to find local node "
                            + Long.toHexString(peerContext.inbound().memberId()));
                case 412 -> {
                    dialFailed(PostResponse.precondition(errorBody.toString(), clusterId, peer, peerContext, "peer"));
                }
                default -> dialFailed("unhandled http status " + statusCode);
            }
        }

        /// Retries without logging, because the peer's version is too old to support streams.
        private void unsupported() {
            if (finish()) {
                scheduleRetry(startNanos);
            }
        }

        void dialFailed(String why) {
            if (finish()) {
                status.deactivate(kind.shown, "dial", why);
                scheduleRetry(startNanos);
            }
        }

        /// Ends the attempt and schedules the next.
        ///
        /// @param why the error, or null if the peer ended the stream cleanly
        private void end(String action, @Nullable String why) {
            if (frames == null) {
                dialFailed(why == null ? "EOF" : why);
                return;
            }
            if (finish()) {
                peerContext
                        .log()
                        .merged("lost the TCP streaming connection with peer " + idText() + " (" + kind.shown
                                + " reader)");
                if (why != null) {
                    status.deactivate(kind.shown, action, why);
                }
                scheduleRetry(startNanos);
            }
        }

        private boolean finish() {
            if (finished) {
                return false;
            }
            stop();
            if (frames == null && url != null) {
                picker.unreachable(url);
            }
            return true;
        }

        void stop() {
            finished = true;
            established = false;
            if (channel != null) {
                var _ = channel.close();
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof IdleStateEvent) {
                end("read", "i/o timeout");
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            end("read", frames == null ? "EOF" : "unexpected EOF");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            end("read", String.valueOf(cause.getMessage()));
        }
    }
}

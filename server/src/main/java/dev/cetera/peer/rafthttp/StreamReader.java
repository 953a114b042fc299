package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.peer.codec.FrameReader;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec.Decoded;
import dev.cetera.tls.RevocationMonitor;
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

/// Reads one stream from a peer: requests it, delivers its messages, and reconnects when it ends.
///
/// A stream with an outdated certificate is replaced while it still works, and then read until the peer closes it. No
/// message is lost that way; a lost proposal would fail its request.
///
/// Confined to its event loop, except [#isEstablished] and [#carriesReports].
final class StreamReader {
    private static final int MAX_ERROR_BODY = 4096;

    private static final long PAUSE_POLL_NANOS = 1_000_000;

    /// A pause lasts at most this fraction of the time after which either side gives up the connection.
    private static final int PAUSE_DIVISOR = 4;

    /// How many requests one connection may carry. The next dial can reach another URL or address.
    private static final int MAX_REQUESTS_PER_CONNECTION = 10;

    private final long peerId;
    private final StreamType type;
    private final PeerStatus status;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;

    /// Called when the first attempt after an established stream fails without a response or a timeout.
    private final Runnable onRedialRefused;

    private @Nullable Attempt currentAttempt;

    /// The attempt that becomes the current one once the peer accepts it. Its failure has no other effect.
    private @Nullable Attempt successor;

    /// The attempt that was last replaced, which may still deliver messages.
    private @Nullable Attempt predecessor;

    private boolean closed;
    private volatile boolean established;
    private volatile boolean carriesReports;

    StreamReader(
            long peerId,
            StreamType type,
            PeerStatus status,
            UrlPicker picker,
            PeerContext peerContext,
            EventLoop loop,
            Runnable onRedialRefused) {
        this.onRedialRefused = onRedialRefused;
        this.peerId = peerId;
        this.type = type;
        this.status = status;
        this.picker = picker;
        this.peerContext = peerContext;
        this.loop = loop;
    }

    void start() {
        peerContext.log().info("started streaming with peer " + idText() + " (" + type.logName + " reader)");
        dial();
    }

    boolean isEstablished() {
        return established;
    }

    /// Returns whether the peer has sent a health report on the current connection.
    boolean carriesReports() {
        return carriesReports;
    }

    private void dial() {
        if (closed) {
            return;
        }
        var url = picker.pick();
        var attempt = new Attempt(url, System.nanoTime(), currentAttempt != null && currentAttempt.frameReader != null);
        currentAttempt = attempt;
        if (url == null) {
            attempt.dialFailed("no usable peer URL");
        } else {
            connect(attempt, url);
        }
    }

    /// etcd closes no connection for a revoked certificate, and drops the queue of a stream that is replaced. A peer
    /// is taken for etcd if it lacks the failover extensions that this member has.
    private boolean needsSuccessor(RevocationMonitor.Cause cause) {
        return cause == RevocationMonitor.Cause.REVOKED
                || status.supportsFailover
                || carriesReports
                || !peerContext.raftReceiver().supportsFailover();
    }

    private void dialSuccessor(PeerUrl url) {
        var attempt = new Attempt(url, System.nanoTime(), true);
        successor = attempt;
        connect(attempt, url);
    }

    private void promoteSuccessor() {
        if (predecessor != null) {
            predecessor.stop();
        }
        predecessor = currentAttempt;
        currentAttempt = successor;
        successor = null;
    }

    private void connect(Attempt attempt, PeerUrl url) {
        peerContext.dialer().dial(loop, url, attempt::setUp).addListener(future -> {
            if (!future.isSuccess()) {
                attempt.dialFailed(String.valueOf(future.cause().getMessage()));
            } else {
                attempt.connected((Channel) future.getNow(), url);
            }
        });
    }

    /// Schedules the next attempt, at least one retry interval after the start of the last.
    private void scheduleRetry(long lastAttemptNanos) {
        if (!closed) {
            long delayNanos =
                    Math.max(0, lastAttemptNanos + peerContext.options().retryDelayNanos() - System.nanoTime());
            var _ = loop.schedule(this::dial, delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    void close() {
        closed = true;
        for (var attempt : new @Nullable Attempt[] {currentAttempt, successor, predecessor}) {
            if (attempt != null) {
                attempt.stop();
            }
        }
        peerContext.log().info("stopped streaming with peer " + idText() + " (" + type.logName + " reader)");
    }

    private String idText() {
        return Long.toHexString(peerId);
    }

    /// One connection attempt, from the dial to the end of the stream. It is sharable because the dialer sets up a
    /// pipeline for each address that it tries; only the channel that connects fires events.
    @Sharable
    private final class Attempt extends ChannelInboundHandlerAdapter {
        private final @Nullable PeerUrl url;
        private final long startNanos;
        private final boolean followsStream;
        private @Nullable Channel channel;
        private @Nullable FrameReader frameReader;
        private int requests;
        private int statusCode;
        private String clusterId = "";
        private final StringBuilder errorBody = new StringBuilder();
        private boolean finished;

        /// Whether a pause has expired, and the member has been congested ever since.
        private boolean pauseExpired;

        Attempt(@Nullable PeerUrl url, long startNanos, boolean followsStream) {
            this.followsStream = followsStream;
            this.url = url;
            this.startNanos = startNanos;
        }

        void setUp(Channel newChannel) {
            long idleTimeoutNanos = peerContext.options().idleTimeoutNanos();
            newChannel
                    .pipeline()
                    .addLast(new IdleStateHandler(idleTimeoutNanos, 0, 0, TimeUnit.NANOSECONDS))
                    .addLast(new HttpClientCodec())
                    .addLast(this);
        }

        void connected(Channel newChannel, PeerUrl targetUrl) {
            channel = newChannel;
            if (closed || finished) {
                var _ = newChannel.close();
                return;
            }
            sendRequest(newChannel, targetUrl);
        }

        private void sendRequest(Channel connection, PeerUrl targetUrl) {
            if (finished) {
                return;
            }
            requests++;
            errorBody.setLength(0);
            var request = peerContext.requestFactory().stream(targetUrl, type, peerId);
            if (peerContext.raftReceiver().supportsFailover()) {
                request.headers().set(RequestFactory.FAILOVER, 1);
            }
            var _ = connection.writeAndFlush(request);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            try {
                if (finished) {
                    return;
                }
                if (message instanceof HttpResponse response) {
                    handleResponse(response);
                }
                if (!finished && message instanceof HttpContent content) {
                    handleContent(content);
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        }

        private void handleResponse(HttpResponse response) {
            if (response.decoderResult().isFailure()) {
                dialFailed("malformed HTTP response");
                return;
            }
            var version = Version.parse(response.headers().get(RequestFactory.SERVER_VERSION, "2.0.0"));
            // A member that is starting reports no version.
            if (response.status().code() != 503 && !Feature.PEER_STREAMS.in(version)) {
                handleUnsupportedVersion();
                return;
            }
            statusCode = response.status().code();
            clusterId = response.headers().get(RequestFactory.CLUSTER_ID, "");
            if (equals(successor)) {
                if (statusCode != 200) {
                    stop();
                    return;
                }
                promoteSuccessor();
            }
            if (statusCode == 200) {
                frameReader = type.reader(peerContext.raftReceiver().memberId(), peerId);
                established = true;
                status.activate();
                peerContext
                        .log()
                        .logMerged(
                                LogLevel.INFO,
                                "established a TCP streaming connection with peer " + idText() + " (" + type.logName
                                        + " reader)",
                                LogEvent.of("established TCP streaming connection with remote peer")
                                        .with("stream-reader-type", type.logName)
                                        .withId(
                                                "local-member-id",
                                                peerContext.raftReceiver().memberId())
                                        .withId("remote-peer-id", peerId));
            }
        }

        private void handleContent(HttpContent content) {
            var reader = frameReader;
            if (content.decoderResult().isFailure()) {
                end("read", "malformed HTTP chunk");
            } else if (reader != null) {
                readFrames(reader, content.content());
                if (content instanceof LastHttpContent) {
                    end("read", null);
                }
            } else {
                if (errorBody.length() < MAX_ERROR_BODY) {
                    errorBody.append(content.content().toString(StandardCharsets.UTF_8));
                }
                if (content instanceof LastHttpContent) {
                    handleErrorStatus();
                }
            }
        }

        private void readFrames(FrameReader reader, ByteBuf bytes) {
            peerContext.metrics().peers.received(peerId, bytes.readableBytes());
            try {
                reader.read(bytes, this::deliver);
                if (reader.isInMessage()) {
                    peerContext.raftReceiver().receiving(peerId);
                }
            } catch (MalformedException e) {
                end("read", String.valueOf(e.getMessage()));
            }
            if (type == StreamType.APPEND && channel != null) {
                pauseIfCongested(channel);
            }
        }

        /// Stops reading appends while the WAL is behind. After one dropped append, all others in flight are
        /// rejected and sent again, and etcd sends up to 512 MiB at once. Heartbeats use the other stream.
        private void pauseIfCongested(Channel stream) {
            if (!peerContext.raftReceiver().isCongested()) {
                pauseExpired = false;
            } else if (!pauseExpired && stream.config().isAutoRead()) {
                stream.config().setAutoRead(false);
                resumeLater(stream, System.nanoTime() + peerContext.options().idleTimeoutNanos() / PAUSE_DIVISOR);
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
            if (pauseExpired || !peerContext.raftReceiver().isCongested()) {
                stream.config().setAutoRead(true);
            } else {
                resumeLater(stream, deadlineNanos);
            }
        }

        private void deliver(Decoded decoded) {
            if (decoded instanceof Decoded.RaftMessage(Message.AppendAccepted reply)) {
                status.onAcknowledged(reply.index());
            } else if (decoded instanceof Decoded.RaftMessage(Message.Health _)) {
                carriesReports = true;
            }
            if (peerContext.messageReceiver().receiveFromStream(decoded, peerId) == MessageReceiver.Outcome.DROPPED
                    && status.isActive()
                    && !peerContext.raftReceiver().isStopping()) {
                peerContext
                        .log()
                        .logMerged("dropped internal raft message from " + idText()
                                + " since receiving buffer is full (overloaded network)");
            }
        }

        private void handleErrorStatus() {
            switch (statusCode) {
                case 410 -> {
                    dialFailed(PostResponse.MEMBER_REMOVED);
                    peerContext.raftReceiver().removed(peerId);
                }
                case 404 ->
                    repeatRequest("peer " + idText() + " failed to find local node "
                            + Long.toHexString(peerContext.raftReceiver().memberId()));
                case 412 -> {
                    dialFailed(PostResponse.logPreconditionFailure(
                            errorBody.toString(), clusterId, peerId, peerContext, "peer"));
                }
                case 503 -> repeatRequest("unhandled http status " + statusCode);
                default -> dialFailed("unhandled http status " + statusCode);
            }
        }

        /// Repeats a request that a starting peer has refused, on the same connection if that uses TLS. A
        /// handshake for every retry of every stream would take the CPU time that the peer needs to start.
        private void repeatRequest(String reason) {
            var connection = channel;
            if (connection == null || url == null || !url.isSecure() || requests == MAX_REQUESTS_PER_CONNECTION) {
                dialFailed(reason);
                return;
            }
            status.deactivate(type.logName, "dial", reason);
            long delayNanos = peerContext.options().retryDelayNanos();
            var targetUrl = url;
            var _ = loop.schedule(() -> sendRequest(connection, targetUrl), delayNanos, TimeUnit.NANOSECONDS);
        }

        /// Retries without logging, because the peer's version is too old to support streams.
        private void handleUnsupportedVersion() {
            if (finish()) {
                scheduleRetry(startNanos);
            }
        }

        void dialFailed(String reason) {
            if (finish()) {
                if (followsStream && statusCode == 0 && !reason.endsWith("i/o timeout")) {
                    onRedialRefused.run();
                }
                status.deactivate(type.logName, "dial", reason);
                scheduleRetry(startNanos);
            }
        }

        /// Ends the attempt and schedules the next.
        ///
        /// @param reason the error, or null if the peer ended the stream cleanly
        private void end(String action, @Nullable String reason) {
            if (frameReader == null) {
                dialFailed(reason == null ? "EOF" : reason);
                return;
            }
            if (finish()) {
                peerContext
                        .log()
                        .logMerged("lost the TCP streaming connection with peer " + idText() + " (" + type.logName
                                + " reader)");
                if (reason != null) {
                    status.deactivate(type.logName, action, reason);
                }
                scheduleRetry(startNanos);
            }
        }

        /// Stops the attempt, and returns whether the caller must report that and schedule the next one.
        private boolean finish() {
            if (finished) {
                return false;
            }
            stop();
            if (!equals(currentAttempt)) {
                return false;
            }
            if (successor != null) {
                promoteSuccessor(); // the peer closes this stream when it accepts that one
                return false;
            }
            if (frameReader == null && url != null) {
                picker.unreachable(url);
            }
            return true;
        }

        void stop() {
            finished = true;
            if (equals(currentAttempt)) {
                established = false;
                carriesReports = false;
            } else if (equals(successor)) {
                successor = null;
            }
            if (channel != null) {
                var _ = channel.close();
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof IdleStateEvent) {
                end("read", "i/o timeout");
            } else if (event instanceof RevocationMonitor.Cause cause
                    && canBeReplaced()
                    && needsSuccessor(cause)
                    && url != null) {
                dialSuccessor(url);
            }
        }

        private boolean canBeReplaced() {
            return !finished && frameReader != null && equals(currentAttempt) && successor == null;
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            end("read", frameReader == null ? "EOF" : "unexpected EOF");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            end("read", String.valueOf(cause.getMessage()));
        }
    }
}

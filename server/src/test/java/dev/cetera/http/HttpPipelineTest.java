package dev.cetera.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config;
import dev.cetera.listener.MuxListener;
import dev.cetera.version.Releases;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class HttpPipelineTest {
    @Test
    void theDateHeaderHasTwoDigitsForTheDay() {
        assertThat(HttpPipeline.httpDate(Instant.parse("2001-02-09T03:04:00Z")))
                .isEqualTo("Fri, 09 Feb 2001 03:04:00 GMT");
        assertThat(HttpPipeline.httpDate(Instant.parse("2001-09-10T23:59:59Z")))
                .isEqualTo("Mon, 10 Sep 2001 23:59:59 GMT");
    }

    @Test
    void pendingRequestReleasesItsBodyBuffer() {
        var waitingRouter = MuxListener.StartupPolicy.WAIT.router(new CompletableFuture<>(), () -> Releases.OLDEST);
        var channel = new EmbeddedChannel(HttpPipeline.handlersAfterCodec(() -> waitingRouter, List.of(), 60_000)
                .toArray(ChannelHandler[]::new));
        var body = Unpooled.copiedBuffer(new byte[10]);
        channel.writeInbound(new DefaultFullHttpRequest(HttpVersion.HTTP_1_0, HttpMethod.GET, "/health", body));
        assertThat(body.refCnt()).isZero();
        assertThat(channel.<Object>readOutbound()).isNull();
        channel.finishAndReleaseAll();
    }

    /// Replaces the socket. A write completes only when the test completes its promise.
    private static final class FullSocket extends ChannelOutboundHandlerAdapter {
        final Queue<ChannelPromise> unsent = new ArrayDeque<>();

        /// As in Netty, pending writes fail before the handlers see that the connection is closed.
        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {
            ctx.channel().closeFuture().addListener(_ -> {
                for (var promise : unsent) {
                    promise.setFailure(new ClosedChannelException());
                }
            });
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
            unsent.add(promise);
        }
    }

    private static DefaultFullHttpRequest request(HttpMethod method, String path) {
        var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, method, path);
        request.headers().set("Host", "x");
        return request;
    }

    private static DefaultFullHttpRequest versionRequest() {
        return request(HttpMethod.GET, "/version");
    }

    /// Returns the handlers that precede the router on the client port.
    private static List<ChannelHandler> corsHandlers() {
        return CorsAndHostFilter.handlers(WebPolicy.forClientPort(Config.ofFlags()));
    }

    /// Returns a connection whose router responds only to `/version`.
    private static EmbeddedChannel connect(FullSocket socket, List<ChannelHandler> frontHandlers) {
        var router = MuxListener.StartupPolicy.WAIT.router(new CompletableFuture<>(), () -> Releases.OLDEST);
        var channel = new EmbeddedChannel(socket);
        HttpPipeline.handlersAfterCodec(() -> router, frontHandlers, 60_000).forEach(channel.pipeline()::addLast);
        channel.freezeTime();
        return channel;
    }

    private static void advanceMinutes(EmbeddedChannel channel, int minutes) {
        channel.advanceTimeBy(minutes, TimeUnit.MINUTES);
        channel.runScheduledPendingTasks();
    }

    private static void assertOneResponseAtATime(HttpMethod method, List<ChannelHandler> frontHandlers) {
        var socket = new FullSocket();
        var channel = connect(socket, frontHandlers);
        for (int i = 0; i < 3; i++) {
            channel.writeInbound(request(method, "/version"));
        }
        for (int responses = 0; responses < 3; responses++) {
            assertThat(socket.unsent).hasSize(1);
            socket.unsent.remove().setSuccess();
            channel.runPendingTasks();
        }
        assertThat(socket.unsent).isEmpty();
        channel.finishAndReleaseAll();
    }

    @Test
    void stalledReaderGetsOnlyOneBufferedResponse() {
        assertOneResponseAtATime(HttpMethod.GET, List.of());
        assertOneResponseAtATime(HttpMethod.OPTIONS, corsHandlers()); // the CORS filter responds itself
    }

    /// The client may have disconnected long ago, so a queued write request could overwrite newer changes.
    @Test
    void pipelinedRequestIsDroppedIfPreviousResponseIsNeverSent() {
        var servedCount = new AtomicInteger();
        var service = new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object request) {
                ReferenceCountUtil.release(request);
                servedCount.incrementAndGet();
                var _ = ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK));
            }
        };
        var router = MuxListener.StartupPolicy.REFUSE.router(new CompletableFuture<>(), () -> Releases.OLDEST);
        for (var frontHandlers :
                List.of(List.<ChannelHandler>of(), List.<ChannelHandler>of(new HttpPipeliningHandler(), service))) {
            servedCount.set(0);
            var channel = new EmbeddedChannel(new FullSocket());
            HttpPipeline.handlersAfterCodec(
                            () -> {
                                servedCount.incrementAndGet();
                                return router;
                            },
                            frontHandlers,
                            60_000)
                    .forEach(channel.pipeline()::addLast);
            channel.writeInbound(versionRequest(), versionRequest());
            var _ = channel.close();
            channel.runPendingTasks();
            assertThat(servedCount).hasValue(1);
        }
    }

    @Test
    void stalledReaderTimesOutEvenIfItKeepsSendingRequests() {
        for (var frontHandlers : List.of(List.<ChannelHandler>of(), corsHandlers())) {
            var channel = connect(new FullSocket(), frontHandlers);
            channel.writeInbound(versionRequest(), versionRequest());
            advanceMinutes(channel, 5);
            channel.writeInbound(versionRequest());
            assertThat(channel.isOpen()).isTrue();
            advanceMinutes(channel, 1);
            assertThat(channel.isOpen()).isFalse();
        }
    }

    @Test
    void idleTimeoutDoesNotApplyToASlowPipelinedRequest() {
        for (var frontHandlers : List.of(List.<ChannelHandler>of(), corsHandlers())) {
            var socket = new FullSocket();
            var channel = connect(socket, frontHandlers);
            channel.writeInbound(versionRequest(), request(HttpMethod.GET, "/health"));
            socket.unsent.remove().setSuccess();
            channel.runPendingTasks();
            advanceMinutes(channel, 60);
            assertThat(channel.isOpen()).isTrue();
            channel.finishAndReleaseAll();
        }
    }

    /// Many clients poll once a minute, and would otherwise keep finding their connection closed.
    @Test
    void keepAliveIdleTimeoutIsLongerThanAMinute() {
        var router = MuxListener.StartupPolicy.REFUSE.router(new CompletableFuture<>(), () -> Releases.OLDEST);
        var channel = new EmbeddedChannel(
                HttpPipeline.handlersAfterCodec(() -> router, List.of(), 60_000).toArray(ChannelHandler[]::new));
        channel.freezeTime();
        for (int responses = 1; responses <= 2; responses++) {
            channel.writeInbound(versionRequest());
            assertThat(channel.outboundMessages()).hasSize(responses);
            channel.advanceTimeBy(61, TimeUnit.SECONDS);
            channel.runScheduledPendingTasks();
            assertThat(channel.isOpen()).isTrue();
        }
        channel.advanceTimeBy(5, TimeUnit.MINUTES);
        channel.runScheduledPendingTasks();
        assertThat(channel.isOpen()).isFalse();
        channel.finishAndReleaseAll();
    }
}

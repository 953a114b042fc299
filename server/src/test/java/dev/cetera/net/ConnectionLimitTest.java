package dev.cetera.net;

import static java.net.InetAddress.getLoopbackAddress;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Config.KeepAlive;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.http.BusyThreads;
import dev.cetera.http.HttpPipeline;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.LogLines;
import dev.cetera.metrics.Metrics;
import dev.cetera.testkit.Await;
import dev.cetera.tls.TestCa;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConnectionLimitTest {
    private final EmbeddedChannel serverChannel = new EmbeddedChannel();
    private final ConnectionLimit limit = new ConnectionLimit(2);

    private EmbeddedChannel connect() {
        var connection = new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false);
        limit.register(connection);
        return connection;
    }

    @Test
    void acceptingPausesAtLimitAndResumesBelowIt() {
        var first = connect();
        assertThat(serverChannel.config().isAutoRead()).isTrue();
        var second = connect();
        assertThat(serverChannel.config().isAutoRead()).isFalse();

        var _ = first.close();

        assertThat(serverChannel.config().isAutoRead()).isTrue();
        var third = connect();
        assertThat(serverChannel.config().isAutoRead()).isFalse();
        var _ = second.close();
        var _ = third.close();
        assertThat(serverChannel.config().isAutoRead()).isTrue();
    }

    @Test
    void peersHaveHigherLimitThanClients() {
        var _ = connect();
        var last = connect();
        assertThat(serverChannel.config().isAutoRead()).isFalse();
        var peerServerChannel = new EmbeddedChannel();
        var peerLimit = limit.forPeers();
        for (int i = 0; i < 50; i++) {
            assertThat(peerServerChannel.config().isAutoRead()).isTrue();
            peerLimit.register(new EmbeddedChannel(peerServerChannel, DefaultChannelId.newInstance(), true, false));
        }
        assertThat(peerServerChannel.config().isAutoRead()).isFalse();

        var _ = last.close();

        assertThat(peerServerChannel.config().isAutoRead()).isTrue();
        assertThat(serverChannel.config().isAutoRead()).isFalse();
    }

    private void advanceTime(long nanos) {
        serverChannel.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        serverChannel.runScheduledPendingTasks();
    }

    @Test
    void connectionWithoutRequestIsEvictedAtLimitAfterGracePeriod() {
        var active = connect();
        ConnectionLimit.markActive(active);
        var idle = connect();
        assertThat(serverChannel.config().isAutoRead()).isFalse();
        advanceTime(ConnectionLimit.GRACE_NANOS / 2);
        assertThat(idle.isOpen()).isTrue();
        advanceTime(ConnectionLimit.GRACE_NANOS);
        assertThat(idle.isOpen()).isFalse();
        assertThat(active.isOpen()).isTrue();
        assertThat(serverChannel.config().isAutoRead()).isTrue();
    }

    @Test
    void evictionRateIsBoundedWhenLimitIsHitRepeatedly() {
        var largeLimit = new ConnectionLimit(80);
        Supplier<EmbeddedChannel> connectIdle = () -> {
            var connection = new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false);
            largeLimit.register(connection);
            return connection;
        };
        var connections = new ArrayList<>(Stream.generate(connectIdle).limit(80).toList());
        for (int i = 0; i < 20; i++) {
            var _ = connections.removeFirst().close();
            connections.add(connectIdle.get());
        }
        advanceTime(ConnectionLimit.GRACE_NANOS);
        long closedCount =
                connections.stream().filter(channel -> !channel.isOpen()).count();
        assertThat(closedCount).isBetween(1L, 20L);
        for (long i = 0; i < closedCount; i++) {
            connections.add(connectIdle.get()); // a waiting connection is accepted at once, and reaches the limit again
        }
        assertThat(connections.stream().filter(EmbeddedChannel::isOpen).count())
                .as("those that stay until the next look")
                .isEqualTo(80);
    }

    @Test
    void connectionUploadingLargeBodyIsNotEvicted() {
        var handlers = HttpPipeline.handlers(
                () -> null,
                List.of(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object message) {
                        ReferenceCountUtil.release(message);
                    }
                }),
                60_000);
        var uploading = new EmbeddedChannel(
                serverChannel, DefaultChannelId.newInstance(), true, false, handlers.toArray(ChannelHandler[]::new));
        limit.register(uploading);
        var idle = connect();
        uploading.writeInbound(Unpooled.copiedBuffer(
                "POST /raft/snapshot HTTP/1.1\r\nContent-Length: 1000000\r\n\r\n", StandardCharsets.US_ASCII));
        uploading.writeInbound(Unpooled.wrappedBuffer(new byte[100_000]));
        advanceTime(2 * ConnectionLimit.GRACE_NANOS);
        assertThat(idle.isOpen()).isFalse();
        assertThat(uploading.isOpen()).isTrue();
    }

    @Test
    void aTlsConnectionCountsMoreUntilItCloses() {
        var smallLimit = new ConnectionLimit(100, HeapShare.fixed(3 << 12), 1 << 12);
        var tlsConnection = new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false);
        smallLimit.register(tlsConnection);
        ConnectionLimit.markTls(tlsConnection);
        smallLimit.register(new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false));
        assertThat(serverChannel.config().isAutoRead()).isFalse();
        assertThat(smallLimit.pauses()).isOne();

        var _ = tlsConnection.close();
        advanceTime(ConnectionLimit.GRACE_NANOS / 2);
        assertThat(smallLimit.usedBytes()).isEqualTo(1 << 12);
        assertThat(serverChannel.config().isAutoRead()).isTrue();
    }

    @Test
    void aCertificateCountsOnceUntilItsLastConnectionCloses(@TempDir Path directory) {
        var chain = List.of(new TestCa(directory, "ca").certificate());
        var first = connect();
        var second = connect();
        long connectionBytes = limit.usedBytes() / 2;

        ConnectionLimit.markCertificates(first, chain);
        long certificateBytes = limit.usedBytes() - 2 * connectionBytes;
        ConnectionLimit.markCertificates(second, chain);

        assertThat(certificateBytes).isGreaterThan(3 << 10);
        var _ = first.close();
        assertThat(limit.usedBytes()).isEqualTo(connectionBytes + certificateBytes);
        var _ = second.close();
        assertThat(limit.usedBytes()).isZero();
    }

    @Test
    void acceptingResumesWhenThePoolHasMemoryAgain() {
        var pool = new HeapPool(10);
        var borrowed = new AtomicLong(10);
        pool.add(new HeapShare(0, 10), borrowed::get);
        var pooledLimit = new ConnectionLimit(100, new HeapShare(1, 11), 1);
        pooledLimit.attach(pool);

        var connection = new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false);
        pooledLimit.register(connection);
        ConnectionLimit.markActive(connection);
        advanceTime(ConnectionLimit.GRACE_NANOS);
        assertThat(serverChannel.config().isAutoRead()).isFalse();

        borrowed.set(0);
        advanceTime(ConnectionLimit.GRACE_NANOS);
        assertThat(serverChannel.config().isAutoRead()).isTrue();
        pooledLimit.register(new EmbeddedChannel(serverChannel, DefaultChannelId.newInstance(), true, false));
        assertThat(pool.usedBytes()).isOne();
    }

    @Test
    void idleConnectionIsNotEvictedBelowLimit() {
        var idle = connect();
        advanceTime(10 * ConnectionLimit.GRACE_NANOS);
        assertThat(idle.isOpen()).isTrue();
    }

    @Test
    void reservedFileDescriptorsGrowWithEventLoops() {
        assertThat(ConnectionLimit.reservedFds(64)).isEqualTo(150 + 3 * 66);
    }

    @Test
    void connectionsAreCountedAtAcceptWhileEventLoopsAreBusy() throws Exception {
        var anyPort = new MuxListener.Address(new InetSocketAddress(getLoopbackAddress(), 0), "127.0.0.1:0");
        try (var log = new LogLines("embed");
                var eventLoops = EventLoops.create(limit);
                var port = MuxListener.forClients(
                        eventLoops,
                        List.of(anyPort),
                        1000,
                        new KeepAlive(0, 0, 0),
                        new Metrics(Metrics.Detail.BASIC),
                        List::of,
                        ConnectionTimeouts.DEFAULT);
                var _ = new BusyThreads(eventLoops.clientLoops())) {
            var address = port.addresses().getFirst();
            try (var _ = new Socket(address.getAddress(), address.getPort());
                    var _ = new Socket(address.getAddress(), address.getPort())) {
                Await.await(
                        "no more are taken",
                        Duration.ofSeconds(20),
                        () -> log.lines.stream().anyMatch(line -> line.startsWith("2 connections are open")));
            }
        }
    }
}

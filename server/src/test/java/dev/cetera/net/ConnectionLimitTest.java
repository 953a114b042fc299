package dev.cetera.net;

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
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    private final EmbeddedChannel listening = new EmbeddedChannel();
    private final ConnectionLimit limit = new ConnectionLimit(2);

    private EmbeddedChannel connection() {
        var connection = new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false);
        limit.enter(connection);
        return connection;
    }

    @Test
    void noMoreAreTakenThanThereMayBe() {
        var first = connection();
        assertThat(listening.config().isAutoRead()).isTrue();
        var second = connection();
        assertThat(listening.config().isAutoRead()).isFalse();

        var _ = first.close();

        assertThat(listening.config().isAutoRead()).isTrue();
        var third = connection();
        assertThat(listening.config().isAutoRead()).isFalse();
        var _ = second.close();
        var _ = third.close();
        assertThat(listening.config().isAutoRead()).isTrue();
    }

    @Test
    void membersAreLetInALittleLonger() {
        var _ = connection();
        var last = connection();
        assertThat(listening.config().isAutoRead()).isFalse();
        var ofMembers = new EmbeddedChannel();
        var members = limit.higher();
        for (int i = 0; i < 50; i++) {
            assertThat(ofMembers.config().isAutoRead()).isTrue();
            members.enter(new EmbeddedChannel(ofMembers, DefaultChannelId.newInstance(), true, false));
        }
        assertThat(ofMembers.config().isAutoRead()).isFalse();

        var _ = last.close();

        assertThat(ofMembers.config().isAutoRead()).isTrue();
        assertThat(listening.config().isAutoRead()).isFalse();
    }

    private void pass(long nanos) {
        listening.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        listening.runScheduledPendingTasks();
    }

    @Test
    void whoHasAskedNothingMakesRoomForWhoIsHeldBack() {
        var asking = connection();
        ConnectionLimit.asked(asking);
        var silent = connection();
        assertThat(listening.config().isAutoRead()).isFalse();
        pass(ConnectionLimit.GRACE_NANOS / 2);
        assertThat(silent.isOpen()).isTrue();
        pass(ConnectionLimit.GRACE_NANOS);
        assertThat(silent.isOpen()).isFalse();
        assertThat(asking.isOpen()).isTrue();
        assertThat(listening.config().isAutoRead()).isTrue();
    }

    @Test
    void fewAreClosedAtATimeHoweverOftenTheLimitWasMet() {
        var many = new ConnectionLimit(80);
        Supplier<EmbeddedChannel> silent = () -> {
            var connection = new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false);
            many.enter(connection);
            return connection;
        };
        var all = new ArrayList<>(Stream.generate(silent).limit(80).toList());
        for (int i = 0; i < 20; i++) {
            var _ = all.removeFirst().close();
            all.add(silent.get());
        }
        pass(ConnectionLimit.GRACE_NANOS);
        long closed = all.stream().filter(each -> !each.isOpen()).count();
        assertThat(closed).isBetween(1L, 20L);
        for (long i = 0; i < closed; i++) {
            all.add(silent.get()); // a waiting connection is accepted at once, and reaches the limit again
        }
        assertThat(all.stream().filter(EmbeddedChannel::isOpen).count())
                .as("those that stay until the next look")
                .isEqualTo(80);
    }

    @Test
    void whoSendsALongBodyHasAsked() {
        var handlers = HttpPipeline.handlers(
                () -> null,
                List.of(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object taken) {
                        ReferenceCountUtil.release(taken);
                    }
                }),
                60_000);
        var sending = new EmbeddedChannel(
                listening, DefaultChannelId.newInstance(), true, false, handlers.toArray(ChannelHandler[]::new));
        limit.enter(sending);
        var dawdling = connection();
        sending.writeInbound(Unpooled.copiedBuffer(
                "POST /raft/snapshot HTTP/1.1\r\nContent-Length: 1000000\r\n\r\n", StandardCharsets.US_ASCII));
        sending.writeInbound(Unpooled.wrappedBuffer(new byte[100_000]));
        pass(2 * ConnectionLimit.GRACE_NANOS);
        assertThat(dawdling.isOpen()).isFalse();
        assertThat(sending.isOpen()).isTrue();
    }

    @Test
    void aTlsConnectionCountsMoreUntilItCloses() {
        var small = new ConnectionLimit(100, HeapShare.fixed(3 << 12), 1 << 12);
        var secure = new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false);
        small.enter(secure);
        ConnectionLimit.secured(secure);
        small.enter(new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false));
        assertThat(listening.config().isAutoRead()).isFalse();
        assertThat(small.pauses()).isOne();

        var _ = secure.close();
        pass(ConnectionLimit.GRACE_NANOS / 2);
        assertThat(small.usedBytes()).isEqualTo(1 << 12);
        assertThat(listening.config().isAutoRead()).isTrue();
    }

    @Test
    void acceptingResumesWhenThePoolHasMemoryAgain() {
        var pool = new HeapPool(10);
        var borrowed = new AtomicLong(10);
        pool.add(new HeapShare(0, 10), borrowed::get);
        var pooled = new ConnectionLimit(100, new HeapShare(1, 11), 1);
        pooled.join(pool);

        var connection = new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false);
        pooled.enter(connection);
        ConnectionLimit.asked(connection);
        pass(ConnectionLimit.GRACE_NANOS);
        assertThat(listening.config().isAutoRead()).isFalse();

        borrowed.set(0);
        pass(ConnectionLimit.GRACE_NANOS);
        assertThat(listening.config().isAutoRead()).isTrue();
        pooled.enter(new EmbeddedChannel(listening, DefaultChannelId.newInstance(), true, false));
        assertThat(pool.usedBytes()).isOne();
    }

    @Test
    void nobodyIsClosedWhileThereIsRoom() {
        var silent = connection();
        pass(10 * ConnectionLimit.GRACE_NANOS);
        assertThat(silent.isOpen()).isTrue();
    }

    @Test
    void moreFilesAreLeftWhereThereAreMoreEventLoops() {
        assertThat(ConnectionLimit.reserved(64)).isEqualTo(150 + 3 * 66);
    }

    @Test
    void connectionsCountBeforeTheirEventLoopGetsToThem() throws Exception {
        var free = new MuxListener.Address(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), "127.0.0.1:0");
        try (var log = new LogLines("embed");
                var eventLoops = EventLoops.best(limit);
                var port = MuxListener.forClients(
                        eventLoops,
                        List.of(free),
                        1000,
                        new KeepAlive(0, 0, 0),
                        new Metrics(Metrics.Detail.BASIC),
                        List::of,
                        ConnectionTimeouts.DEFAULT);
                var _ = new BusyThreads(eventLoops.workers())) {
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

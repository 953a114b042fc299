package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.listener.TestServer;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The watch service on a socket, backed by an in-memory history.
final class WatchTestServer implements AutoCloseable, WatchContext {
    static final long CLUSTER = 0xcafe_0000_0000_0001L;
    static final long MEMBER = 0xbeef_0000_0000_0002L;
    static final long TERM = 7;

    /// A clock that keeps the first tick an hour away, so that no tick hides a missed wakeup.
    private static final class NoTicks implements TimeSource {
        private static final long HOUR = 3_600_000_000_000L;

        private final AtomicBoolean asked = new AtomicBoolean();

        @Override
        public long nanos() {
            return asked.getAndSet(true) ? -HOUR : 0;
        }

        @Override
        public long unixNanos() {
            return 0;
        }
    }

    final WatchTestHistory past = new WatchTestHistory();
    final WatchLoop loop;
    final AtomicReference<@Nullable Throwable> broken = new AtomicReference<>();
    volatile boolean led = true;
    private volatile Version release = Releases.DEFAULT;
    final TestServer server;
    private final ManagedChannel channel;

    private WatchTestServer(WatchLimits limits, int revisionsBefore, TimeSource time, ConnectionTimeouts times)
            throws IOException {
        for (int i = 0; i < revisionsBefore; i++) {
            past.put("old", "v" + i);
        }
        var ring = new EventRing(1024, 1 << 20, past.revision());
        loop = new WatchLoop(
                around -> new WatchDispatcher(
                        ring,
                        past,
                        this,
                        limits,
                        20_000_000,
                        new WatchDispatcher.Environment(time, around.past(), around.wake())),
                broken::set);
        loop.start();
        var rpcLimits = new RpcLimits(128, 1_500_000, times.readMillis(), RpcLimits.UNREAD_BYTES);
        server = new TestServer(
                times, List.of(new WatchService(loop.turns(), rpcLimits, RequestInterceptor.NONE).definition()));
        channel = NettyChannelBuilder.forAddress(server.address())
                // By default the client's window grows with the bandwidth.
                .flowControlWindow(1 << 20)
                .usePlaintext()
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    static WatchTestServer start() throws IOException {
        return start(WatchLimits.DEFAULTS);
    }

    static WatchTestServer start(WatchLimits limits) throws IOException {
        return new WatchTestServer(limits, 0, TimeSource.system(), ConnectionTimeouts.DEFAULT);
    }

    static WatchTestServer startWithoutTicks() throws IOException {
        return new WatchTestServer(WatchLimits.DEFAULTS, 0, new NoTicks(), ConnectionTimeouts.DEFAULT);
    }

    static WatchTestServer startWithPast(int revisionsBefore) throws IOException {
        return new WatchTestServer(
                WatchLimits.DEFAULTS, revisionsBefore, TimeSource.system(), ConnectionTimeouts.DEFAULT);
    }

    static WatchTestServer startImpatient() throws IOException {
        return new WatchTestServer(
                WatchLimits.DEFAULTS, 0, TimeSource.system(), new ConnectionTimeouts(10_000, 10_000, 200));
    }

    WatchTestClient open() {
        return new WatchTestClient(channel, new Metadata(), WatchTestClient.Reading.AT_ONCE);
    }

    WatchTestClient openWithoutReading() {
        return new WatchTestClient(channel, new Metadata(), WatchTestClient.Reading.WHEN_TOLD);
    }

    WatchTestClient openNeedingLeader() {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        return new WatchTestClient(channel, metadata, WatchTestClient.Reading.AT_ONCE);
    }

    long put(String key, String value) {
        return publish(past.put(key, value));
    }

    long delete(String key) {
        return publish(past.delete(key));
    }

    long apply(WatchTestHistory.Op... ops) {
        return publish(past.apply(ops));
    }

    private long publish(Changes changes) {
        loop.turns().publish(changes);
        return changes.revision();
    }

    @Override
    public long clusterId() {
        return CLUSTER;
    }

    @Override
    public long memberId() {
        return MEMBER;
    }

    @Override
    public long term() {
        return TERM;
    }

    @Override
    public boolean hasLeader() {
        return led;
    }

    @Override
    public void identify(String token, Callback<Caller> callback) {
        callback.done(new Caller.User(token));
    }

    void present(Version other) {
        release = other;
    }

    @Override
    public Version release() {
        return release;
    }

    @Override
    public @Nullable Refusal refusesWatch(Caller caller, byte[] key, byte[] rangeEnd) {
        return null;
    }

    @Override
    public long rightsMoment() {
        return 0;
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            loop.stop();
            server.close();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while stopping", interrupted);
        }
        var failure = broken.get();
        if (failure != null) {
            throw new AssertionError("watching broke", failure);
        }
    }
}

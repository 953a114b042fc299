package dev.cetera.rpc.watch;

import dev.cetera.api.Refusal;
import dev.cetera.listener.TestServer;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Counter;
import dev.cetera.mvcc.Changes;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.node.Availability;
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
    private final Availability availability = new Availability(TimeSource.system(), 0, Runnable::run, new Counter());
    static final long CLUSTER_ID = 0xcafe_0000_0000_0001L;
    static final long MEMBER_ID = 0xbeef_0000_0000_0002L;
    static final long TERM = 7;

    /// A clock that keeps the first tick an hour away, so that no tick hides a missed wakeup.
    private static final class NoTicks implements TimeSource {
        private static final long HOUR_NANOS = 3_600_000_000_000L;

        private final AtomicBoolean wasRead = new AtomicBoolean();

        @Override
        public long nanos() {
            return wasRead.getAndSet(true) ? -HOUR_NANOS : 0;
        }

        @Override
        public long unixNanos() {
            return 0;
        }
    }

    final WatchTestHistory history = new WatchTestHistory();
    final WatchLoop loop;
    final AtomicReference<@Nullable Throwable> fatalError = new AtomicReference<>();
    volatile boolean leaderKnown = true;
    private volatile Version release = Releases.OLDEST;
    final TestServer server;
    private final ManagedChannel channel;

    private WatchTestServer(WatchLimits limits, int initialRevisions, TimeSource time, ConnectionTimeouts timeouts)
            throws IOException {
        for (int i = 0; i < initialRevisions; i++) {
            history.put("old", "v" + i);
        }
        var ring = new EventRing(1024, 1 << 20, history.revision());
        loop = new WatchLoop(
                environment -> new WatchDispatcher(
                        ring,
                        history,
                        this,
                        limits,
                        20_000_000,
                        new WatchDispatcher.Environment(time, environment.historyExecutor(), environment.wake())),
                fatalError::set);
        loop.start();
        var rpcLimits = new RpcLimits(128, 1_500_000, RpcLimits.DEFAULT_MAX_UNREAD_BYTES);
        server = new TestServer(
                timeouts,
                List.of(new WatchService(loop.dispatcher(), rpcLimits, RequestInterceptor.NONE).definition()));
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

    static WatchTestServer startWithHistory(int initialRevisions) throws IOException {
        return new WatchTestServer(
                WatchLimits.DEFAULTS, initialRevisions, TimeSource.system(), ConnectionTimeouts.DEFAULT);
    }

    static WatchTestServer startWithShortReadTimeout() throws IOException {
        return new WatchTestServer(
                WatchLimits.DEFAULTS, 0, TimeSource.system(), new ConnectionTimeouts(10_000, 10_000, 200));
    }

    WatchTestClient open() {
        return new WatchTestClient(channel, new Metadata(), WatchTestClient.ReadMode.AUTOMATIC);
    }

    WatchTestClient openWithoutReading() {
        return new WatchTestClient(channel, new Metadata(), WatchTestClient.ReadMode.MANUAL);
    }

    WatchTestClient openRequiringLeader() {
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        return new WatchTestClient(channel, metadata, WatchTestClient.ReadMode.AUTOMATIC);
    }

    long put(String key, String value) {
        return publish(history.put(key, value));
    }

    long delete(String key) {
        return publish(history.delete(key));
    }

    long apply(WatchTestHistory.Op... ops) {
        return publish(history.apply(ops));
    }

    private long publish(Changes changes) {
        loop.dispatcher().publish(changes);
        return changes.revision();
    }

    @Override
    public long clusterId() {
        return CLUSTER_ID;
    }

    @Override
    public long memberId() {
        return MEMBER_ID;
    }

    @Override
    public long term() {
        return TERM;
    }

    @Override
    public boolean hasLeader() {
        return leaderKnown;
    }

    @Override
    public void identify(String token, Callback<Caller> callback) {
        callback.onSuccess(new Caller.User(token));
    }

    void setRelease(Version newRelease) {
        release = newRelease;
    }

    @Override
    public Version release() {
        return release;
    }

    @Override
    public @Nullable Refusal checkWatchPermission(Caller caller, byte[] key, byte[] rangeEnd) {
        return null;
    }

    @Override
    public long permissionsRevision() {
        return 0;
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            loop.stop();
            server.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while stopping", e);
        }
        var failure = fatalError.get();
        if (failure != null) {
            throw new AssertionError("watching broke", failure);
        }
    }

    @Override
    public Availability availability() {
        return availability;
    }
}

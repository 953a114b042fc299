package dev.cetera.listener;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.heap.HeapShare;
import dev.cetera.http2.DirectServices;
import dev.cetera.http2.ListenerContext;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.ConnectionGate;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.Connections;
import dev.cetera.net.EventLoops;
import dev.cetera.node.Callback;
import dev.cetera.node.FakeNode;
import dev.cetera.node.StreamedRange;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.service.Services;
import dev.cetera.rpc.watch.ManualWatches;
import dev.cetera.schema.KeyValue;
import io.grpc.Server;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// A member's client port, from the protocol detection through grpc-java to the services, on embedded channels and a
/// virtual clock. It checks the bounds of its budgets at each step. Confined to the test's thread.
final class EmbeddedFrontEnd implements TimeSource, AutoCloseable {
    static final int TICK_MILLIS = 50;
    static final long EVENT_BYTES = 4 << 20;

    /// By how much the last response that is admitted may exceed a budget.
    private static final long OVERSHOOT_BYTES = 3 << 20;

    final FakeNode node = new FakeNode(MoreExecutors.newDirectExecutorService());
    final ManualWatches watches = new ManualWatches(node, this, EVENT_BYTES);
    final UnsentBudget unsent;

    private final long unsentLimitBytes;
    private final ClientMemory memory = ClientMemory.of(32 << 20, 32 << 20, 32 << 20, this::nanos);
    private final List<ModelConnection> connections = new ArrayList<>();
    private final Queue<Runnable> workerTasks = new ArrayDeque<>();
    private final Set<StreamedRange> openRanges = new HashSet<>();
    private final LocalServerChannel acceptor = new LocalServerChannel();
    private final Server server;
    private long millis;

    /// Its thread only binds the server. Each connection keeps its embedded loop.
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory()) {
        @Override
        public ChannelFuture register(Channel channel) {
            return channel instanceof EmbeddedSocket ? channel.newSucceededFuture() : super.register(channel);
        }
    };

    EmbeddedFrontEnd(long unsentLimitBytes) throws Exception {
        this.unsentLimitBytes = unsentLimitBytes;
        unsent = new UnsentBudget(
                unsentLimitBytes, HeapShare.fixed(1 << 30), HeapShare.fixed(1 << 30), memory.unsentRefusals());
        node.rangeSource = request -> request.getLimit() == 0 ? null : openRange(request);
        var limits = new RpcLimits(128, 1 << 20);
        var services = new Services(
                node, limits, new Metrics(Metrics.Detail.BASIC), List.of(watches.service(limits)), workerTasks::add);
        var negotiator = ProtocolDetector.negotiator(
                context(services), new MuxListener.Address(LocalAddress.ANY, "embedded"), 0);
        server = NettyServerBuilder.forAddress(LocalAddress.ANY, InternalNettyServerCredentials.create(negotiator))
                .bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .channelFactory(() -> acceptor)
                .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                .directExecutor()
                .flowControlWindow(ClientMemory.WINDOW_BYTES)
                .fallbackHandlerRegistry(services)
                .build()
                .start();
    }

    private ListenerContext context(Services services) {
        var gate = new ConnectionGate(CompletableFuture.completedFuture(true));
        try (var eventLoops = EventLoops.create()) {
            return new ListenerContext(
                    "client",
                    gate,
                    () -> null,
                    gate,
                    List::of,
                    ConnectionTimeouts.DEFAULT,
                    Connections.newGroup(),
                    Connections.newGroup(),
                    eventLoops.limit(),
                    Runnable::run,
                    DirectServices.uncounted(services),
                    unsent,
                    memory);
        }
    }

    ModelConnection connect(ModelConnection.Library library) throws Exception {
        var connection = new ModelConnection(library);
        var context = acceptor.pipeline().lastContext();
        ((ChannelInboundHandler) context.handler()).channelRead(context, connection.socket);
        connections.add(connection);
        return connection;
    }

    void runFor(long seconds) {
        runUntil(seconds, () -> false);
    }

    void runUntil(long maxSeconds, BooleanSupplier isDone) {
        for (long end = millis + 1000 * maxSeconds; millis < end && !isDone.getAsBoolean(); ) {
            tick();
        }
    }

    /// Advances the clock, and runs the member and its clients until all wait for it again.
    void tick() {
        millis += TICK_MILLIS;
        connections.forEach(ModelConnection::tick);
        for (boolean didWork = true; didWork; ) {
            didWork = false;
            for (var connection : connections) {
                didWork |= connection.run();
            }
            didWork |= watches.runBatch();
            while (!workerTasks.isEmpty()) {
                workerTasks.remove().run();
                didWork = true;
            }
            assertThat(unsent.usedBytes()).isBetween(0L, 2 * unsentLimitBytes + OVERSHOOT_BYTES);
            assertThat(watches.eventBytes()).isBetween(0L, EVENT_BYTES + OVERSHOOT_BYTES);
        }
    }

    /// Cancels all calls. The connections stay open, because closing one would hide what its calls have not returned.
    void assertEveryByteIsReturned() {
        connections.forEach(ModelConnection::cancelCalls);
        runFor(2);
        assertThat(unsent.usedBytes()).as("unsent").isZero();
        assertThat(unsent.waiterCount()).as("waiters").isZero();
        assertThat(watches.eventBytes()).as("events").isZero();
        assertThat(watches.hasUnreadLargeResponse()).as("large events").isFalse();
        assertThat(memory.requests().usedBytes()).as("requests").isZero();
        assertThat(memory.streams().usedBytes()).as("streams").isZero();
        assertThat(openRanges).isEmpty();
        assertThat(node.openSnapshots).isEmpty();
    }

    @Override
    public long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Override
    public long unixNanos() {
        return nanos();
    }

    @Override
    public void close() {
        connections.forEach(connection -> Connections.abort(connection.socket));
        connections.forEach(connection -> connection.socket.runTasks());
        server.shutdown();
        var _ = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    /// The request's key is the size of each value, and its limit is their number.
    private StreamedRange openRange(RangeRequest request) {
        var value = new byte[Integer.parseInt(request.getKey().toStringUtf8())];
        var range = new RepeatedValue(KeyValue.put(new byte[1], 2, 2, 1, value, 0), request.getLimit());
        openRanges.add(range);
        return range;
    }

    private final class RepeatedValue implements StreamedRange {
        private final KeyValue kv;
        private final long count;
        private long unreadCount;

        RepeatedValue(KeyValue kv, long count) {
            this.kv = kv;
            this.count = count;
            this.unreadCount = count;
        }

        @Override
        public long kvCount() {
            return count;
        }

        @Override
        public long bytes() {
            return count * maxKvBytes();
        }

        @Override
        public int maxKvBytes() {
            return kv.repeatedFieldBytes();
        }

        @Override
        public void readNext(long bytes, Callback<List<KeyValue>> callback) {
            int chunkCount = (int) Math.min(unreadCount, Math.ceilDiv(bytes, maxKvBytes()));
            unreadCount -= chunkCount;
            if (unreadCount == 0) {
                close();
            }
            workerTasks.add(() -> callback.onSuccess(Collections.nCopies(chunkCount, kv)));
        }

        @Override
        public void readAll(Callback<List<KeyValue>> callback) {
            throw new AssertionError("a response is read whole");
        }

        @Override
        public void close() {
            unreadCount = 0;
            openRanges.remove(this);
        }
    }
}

package dev.cetera.rpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.loop.TimeSource;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.DirectConnection;
import dev.cetera.rpc.FakeCall;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.util.MutableHandlerRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WatchSenderTest {
    /// Records the number of messages in each batch.
    private static final class Connection implements DirectConnection {
        final List<Integer> batchSizes = new ArrayList<>();
        /// The completion callbacks of the batches that the client has not read.
        final List<Runnable> pendingWriteCallbacks = new ArrayList<>();

        boolean clientReads = true;

        @Override
        public void sendFrames(int stream, Frames messages, Runnable onComplete) {
            batchSizes.add(messages.messageCount());
            if (clientReads) {
                onComplete.run();
            } else {
                pendingWriteCallbacks.add(onComplete);
            }
        }

        @Override
        public void abort(int stream) {
            throw new IllegalStateException("the events fit their budget");
        }

        @Override
        public void runAfterWrites(int stream, Runnable task) {
            task.run();
        }

        @Override
        public int startingStreamId() {
            return 1;
        }

        @Override
        public void send(int stream, int size, Source source) {
            throw new IllegalStateException("nothing is that long");
        }

        @Override
        public void adjustUnsentBytes(int change) {}

        @Override
        public void startWhenWritable(ScheduledCall call) {
            call.begin();
        }
    }

    private final WatchTestHistory history = new WatchTestHistory();
    private final Connection connection = new Connection();

    private WatchDispatcher newDispatcher(WatchContext member) {
        var environment = new WatchDispatcher.Environment(TimeSource.system(), Runnable::run, () -> {});
        return new WatchDispatcher(
                new EventRing(history.revision()), history, member, WatchLimits.DEFAULTS, 1_000_000_000, environment);
    }

    private WatchCall begin(WatchDispatcher dispatcher) {
        var call = new FakeCall<WatchMessage>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, connection).build());
        var watch = new WatchCall(
                call,
                new RpcLimits(128, 1 << 20),
                dispatcher,
                WatchCall.LeaderRequirement.NOT_REQUIRED,
                WatchCall.Resumption.NONE,
                RequestInterceptor.NONE);
        watch.begin();
        return watch;
    }

    @Test
    void createdResponseIsFlushedSeparatelyFromEvents() throws Exception {
        try (var member = WatchTestServer.start()) {
            var dispatcher = newDispatcher(member);
            var watch = begin(dispatcher);
            var create =
                    WatchCreateRequest.newBuilder().setKey(copyFromUtf8("k")).setStartRevision(2);
            var request = WatchRequest.newBuilder().setCreateRequest(create).build();
            watch.onMessage(new ByteArrayInputStream(request.toByteArray()));
            dispatcher.publish(history.put("k", "v"));
            assertThat(dispatcher.runBatch()).isTrue();
            assertThat(connection.batchSizes).containsExactly(1, 1);
        }
    }

    /// Each costs several times its size until it is written.
    @Test
    void smallResponsesInFlightToAStalledClientAreBounded() throws Exception {
        try (var member = WatchTestServer.start()) {
            var dispatcher = newDispatcher(member);
            var watch = begin(dispatcher);
            connection.clientReads = false;
            var progress = WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build()
                    .toByteArray();
            for (int i = 0; i < 1_000; i++) {
                watch.onMessage(new ByteArrayInputStream(progress));
                assertThat(dispatcher.runBatch()).isTrue();
            }
            int batchesInFlight = connection.batchSizes.size();
            assertThat(batchesInFlight).isBetween(2, 150);
            connection.pendingWriteCallbacks.forEach(Runnable::run);
            assertThat(dispatcher.inFlightBytes()).isZero();
            assertThat(dispatcher.runBatch()).isTrue();
            assertThat(connection.batchSizes).hasSize(batchesInFlight + 1);
        }
    }

    /// An in-process caller, like the gateway.
    private static final class InProcessCaller extends ClientCall.Listener<WatchResponse> {
        private final WatchDispatcher dispatcher;
        private final ClientCall<WatchRequest, WatchResponse> call;
        int received;

        InProcessCaller(WatchDispatcher dispatcher) {
            var services = new MutableHandlerRegistry();
            services.addService(
                    new WatchService(dispatcher, new RpcLimits(128, 1 << 20), RequestInterceptor.NONE).definition());
            var channel = new InProcessChannel();
            channel.serve(services);
            this.dispatcher = dispatcher;
            this.call = channel.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void begin() {
            call.start(this, new Metadata());
        }

        @Override
        public void onMessage(WatchResponse message) {
            received++;
        }

        void watch(String key) throws IOException {
            var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
            call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
            receiveOne();
        }

        void receiveOne() throws IOException {
            call.request(1);
            settle();
        }

        void settle() throws IOException {
            while (dispatcher.runBatch()) {}
        }

        void cancel() throws IOException {
            call.cancel("enough", null);
            settle();
        }
    }

    /// Each history page serves all unsynced watchers.
    @Test
    void slowInProcessCallerCatchesUpManyWatchesInFewPages() throws Exception {
        int watches = 1_000;
        try (var member = WatchTestServer.start()) {
            var dispatcher = newDispatcher(member);
            var caller = new InProcessCaller(dispatcher);
            caller.begin();
            for (int i = 0; i < watches; i++) {
                caller.watch("k");
            }
            dispatcher.publish(history.put("k", "v"));
            caller.settle();
            assertThat(caller.received).isEqualTo(watches);
            var slowWatcherCounts = new HashSet<Long>();
            for (int i = 0; i < watches; i++) {
                slowWatcherCounts.add(dispatcher.counters().slowWatchers());
                caller.receiveOne();
            }
            assertThat(caller.received).isEqualTo(2 * watches);
            assertThat(slowWatcherCounts).as("one number for each page").hasSizeBetween(2, 10);
            assertThat(dispatcher.inFlightBytes()).isZero();
        }
    }

    @Test
    void responsesQueuedForAnInProcessCallerCountAsInFlight() throws Exception {
        int length = 300_000;
        try (var member = WatchTestServer.start()) {
            var dispatcher = newDispatcher(member);
            var caller = new InProcessCaller(dispatcher);
            caller.begin();
            caller.watch("k");
            dispatcher.publish(history.put("k", "v".repeat(length)));
            caller.settle();
            assertThat(caller.received).isEqualTo(1);
            assertThat(dispatcher.inFlightBytes()).isGreaterThan(length);
            caller.cancel();
            assertThat(dispatcher.inFlightBytes()).isZero();
        }
    }
}

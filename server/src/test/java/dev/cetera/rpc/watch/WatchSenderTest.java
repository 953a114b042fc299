package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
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
        final List<Integer> passed = new ArrayList<>();
        /// The completion callbacks of the batches that the client has not read.
        final List<Runnable> unread = new ArrayList<>();

        boolean isRead = true;

        @Override
        public void pass(int stream, Frames messages, Runnable gone) {
            passed.add(messages.number());
            if (isRead) {
                gone.run();
            } else {
                unread.add(gone);
            }
        }

        @Override
        public void abort(int stream) {
            throw new IllegalStateException("the events fit their budget");
        }

        @Override
        public void after(Runnable what) {
            what.run();
        }

        @Override
        public int beginning() {
            return 1;
        }

        @Override
        public void send(int stream, int size, Source source) {
            throw new IllegalStateException("nothing is that long");
        }

        @Override
        public void unsent(int change) {}

        @Override
        public void whenRoom(ScheduledCall call) {
            call.begin();
        }
    }

    private final WatchTestHistory past = new WatchTestHistory();
    private final Connection connection = new Connection();

    private WatchDispatcher turns(WatchContext member) {
        var around = new WatchDispatcher.Environment(TimeSource.system(), Runnable::run, () -> {});
        return new WatchDispatcher(
                new EventRing(past.revision()), past, member, WatchLimits.DEFAULTS, 1_000_000_000, around);
    }

    private WatchCall begin(WatchDispatcher turns) {
        var call = new FakeCall<WatchMessage>(
                Attributes.newBuilder().set(ChunkedResponseSink.KEY, connection).build());
        var watch = new WatchCall(
                call, new RpcLimits(128, 1 << 20), turns, WatchCall.Leader.NOT_NEEDED, RequestInterceptor.NONE);
        watch.begin();
        return watch;
    }

    @Test
    void aWatchIsSaidToBeCreatedApartFromItsEvents() throws Exception {
        try (var member = WatchTestServer.start()) {
            var turns = turns(member);
            var watch = begin(turns);
            var create = WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setStartRevision(2);
            var request = WatchRequest.newBuilder().setCreateRequest(create).build();
            watch.onMessage(new ByteArrayInputStream(request.toByteArray()));
            turns.publish(past.put("k", "v"));
            assertThat(turns.turn()).isTrue();
            assertThat(connection.passed).containsExactly(1, 1);
        }
    }

    /// Each costs several times its size until it is written.
    @Test
    void ofSmallAnswersFewAreOnTheirWayToAClientThatDoesNotRead() throws Exception {
        try (var member = WatchTestServer.start()) {
            var turns = turns(member);
            var watch = begin(turns);
            connection.isRead = false;
            var progress = WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build()
                    .toByteArray();
            for (int i = 0; i < 1_000; i++) {
                watch.onMessage(new ByteArrayInputStream(progress));
                assertThat(turns.turn()).isTrue();
            }
            int most = connection.passed.size();
            assertThat(most).isBetween(2, 150);
            connection.unread.forEach(Runnable::run);
            assertThat(turns.bytesOnTheWay()).isZero();
            assertThat(turns.turn()).isTrue();
            assertThat(connection.passed).hasSize(most + 1);
        }
    }

    /// An in-process caller, like the gateway.
    private static final class Caller extends ClientCall.Listener<WatchResponse> {
        private final WatchDispatcher turns;
        private final ClientCall<WatchRequest, WatchResponse> call;
        int received;

        Caller(WatchDispatcher turns) {
            var services = new MutableHandlerRegistry();
            services.addService(
                    new WatchService(turns, new RpcLimits(128, 1 << 20), RequestInterceptor.NONE).definition());
            var calls = new InProcessChannel();
            calls.serve(services);
            this.turns = turns;
            this.call = calls.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void begin() {
            call.start(this, new Metadata());
        }

        @Override
        public void onMessage(WatchResponse message) {
            received++;
        }

        void watch(String key) throws IOException {
            var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
            call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
            takeOne();
        }

        void takeOne() throws IOException {
            call.request(1);
            settle();
        }

        void settle() throws IOException {
            while (turns.turn()) {}
        }

        void cancel() throws IOException {
            call.cancel("enough", null);
            settle();
        }
    }

    /// Each history page serves all unsynced watchers.
    @Test
    void whoTakesOneMessageAtATimeNeedsFewPagesForManyWatches() throws Exception {
        int watches = 1_000;
        try (var member = WatchTestServer.start()) {
            var turns = turns(member);
            var caller = new Caller(turns);
            caller.begin();
            for (int i = 0; i < watches; i++) {
                caller.watch("k");
            }
            turns.publish(past.put("k", "v"));
            caller.settle();
            assertThat(caller.received).isEqualTo(watches);
            var behind = new HashSet<Long>();
            for (int i = 0; i < watches; i++) {
                behind.add(turns.counters().slowWatchers());
                caller.takeOne();
            }
            assertThat(caller.received).isEqualTo(2 * watches);
            assertThat(behind).as("one number for each page").hasSizeBetween(2, 10);
            assertThat(turns.bytesOnTheWay()).isZero();
        }
    }

    @Test
    void whatWaitsForACallerWithinTheMemberIsCounted() throws Exception {
        int length = 300_000;
        try (var member = WatchTestServer.start()) {
            var turns = turns(member);
            var caller = new Caller(turns);
            caller.begin();
            caller.watch("k");
            turns.publish(past.put("k", "v".repeat(length)));
            caller.settle();
            assertThat(caller.received).isEqualTo(1);
            assertThat(turns.bytesOnTheWay()).isGreaterThan(length);
            caller.cancel();
            assertThat(turns.bytesOnTheWay()).isZero();
        }
    }
}

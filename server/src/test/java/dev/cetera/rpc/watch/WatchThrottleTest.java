package dev.cetera.rpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.MoreExecutors;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.heap.HeapPlan;
import dev.cetera.loop.TimeSource;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.watch.WatchTestHistory.Op;
import dev.cetera.watch.EventRing;
import dev.cetera.watch.WatchLimits;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.util.MutableHandlerRegistry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// In-process watchers, like those of the gateway, while other streams keep the budget of unread events full.
final class WatchThrottleTest {
    private static final String VALUE = "v".repeat(1_000);

    private final WatchTestHistory history = new WatchTestHistory();
    private final InProcessChannel channel = new InProcessChannel();
    private final WatchDispatcher dispatcher = new WatchDispatcher(
            new EventRing(history.revision()),
            history,
            WatchContext.of(new FakeNode(MoreExecutors.newDirectExecutorService())),
            WatchLimits.DEFAULTS,
            1_000_000_000,
            new WatchDispatcher.Environment(TimeSource.system(), Runnable::run, () -> {}, new HeapPlan(32 << 20)));
    private final long fullBytes = dispatcher.memory().eventLimitBytes() + 1;

    private final class Client extends ClientCall.Listener<WatchResponse> {
        final ClientCall<WatchRequest, WatchResponse> call =
                channel.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        final List<WatchResponse> responses = new ArrayList<>();

        Client watch(String key) throws IOException {
            var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
            call.sendMessage(WatchRequest.newBuilder()
                    .setCreateRequest(create.setStartRevision(2))
                    .build());
            settle();
            return this;
        }

        @Override
        public void onMessage(WatchResponse response) {
            if (response.getEventsCount() > 0) {
                responses.add(response);
            }
        }

        int eventCount() {
            return responses.stream().mapToInt(WatchResponse::getEventsCount).sum();
        }
    }

    @BeforeEach
    void fillTheBudget() {
        var services = new MutableHandlerRegistry();
        services.addService(
                new WatchService(dispatcher, new RpcLimits(128, 1 << 20), RequestInterceptor.NONE).definition());
        channel.serve(services);
        dispatcher.memory().retain(this, fullBytes);
        dispatcher.memory().addLargeResponses(2, fullBytes);
    }

    private void fillWithSmallResponsesInstead() {
        dispatcher.memory().release(this, fullBytes);
        dispatcher.memory().addLargeResponses(-2, -fullBytes);
        dispatcher.memory().addSmallBytes(fullBytes);
    }

    private Client open(int readCount) {
        var client = new Client();
        client.call.start(client, new Metadata());
        client.call.request(readCount);
        return client;
    }

    private void settle() throws IOException {
        while (dispatcher.runBatch()) {}
    }

    private void putThreeInEach(int revisions) {
        for (int i = 0; i < revisions; i++) {
            dispatcher.publish(history.apply(new Op("k", VALUE), new Op("k", VALUE), new Op("k", VALUE)));
        }
    }

    @Test
    void backlogIsCutBetweenRevisions() throws Exception {
        putThreeInEach(100);
        var client = open(Integer.MAX_VALUE).watch("k");

        assertThat(client.eventCount()).isEqualTo(300);
        for (var response : client.responses) {
            assertThat(response.getEventsCount() % 3).isZero();
            assertThat(response.getSerializedSize()).isLessThan(UnsentBudget.SMALL_BYTES);
            assertThat(response.getHeader().getRevision())
                    .isEqualTo(response.getEventsList().getLast().getKv().getModRevision());
        }
    }

    @Test
    void backlogIsSentAfterAnotherWatchOfItsStreamHasHadAnEvent() throws Exception {
        var client = open(Integer.MAX_VALUE).watch("k").watch("other");
        putThreeInEach(10);
        dispatcher.publish(history.put("other", VALUE));
        settle();

        assertThat(client.eventCount()).isEqualTo(31);
    }

    @Test
    void oneLargeResponseAtATimeExceedsTheBudget() throws Exception {
        fillWithSmallResponsesInstead();
        var paused = new ArrayList<Client>();
        for (int i = 0; i < 10; i++) {
            paused.add(open(1).watch("k" + i));
            dispatcher.publish(history.put("k" + i, VALUE.repeat(30)));
        }
        settle();
        assertThat(dispatcher.memory().eventBytes() - fullBytes).isBetween(30_000L, 31_000L);

        paused.forEach(client -> client.call.request(Integer.MAX_VALUE));
        settle();
        assertThat(paused).extracting(Client::eventCount).containsOnly(1);
        assertThat(dispatcher.memory().hasUnreadLargeResponse()).isFalse();
    }

    @Test
    void unreadResponseAboveTheBudgetLeavesTheMemoryOfSmallOnes() throws Exception {
        fillWithSmallResponsesInstead();
        var reader = open(Integer.MAX_VALUE).watch("other");
        open(1).watch("k");
        dispatcher.publish(history.put("k", VALUE.repeat(1_400)));
        settle();
        assertThat(dispatcher.memory().eventBytes()).isGreaterThan(fullBytes * 5 / 4);

        dispatcher.publish(history.put("other", VALUE));
        settle();
        assertThat(reader.eventCount()).isEqualTo(1);
    }

    /// The backlog waits for a turn with a long page of history, and is then read in short ones.
    @Test
    void turnAboveTheBudgetAdmitsNoSmallResponseAndPassesOn() throws Exception {
        fillWithSmallResponsesInstead();
        dispatcher.memory().addLargeResponses(1, 0);
        for (int i = 0; i < 800; i++) {
            dispatcher.publish(history.put(i % 8 == 0 ? "sparse" : "unwatched", VALUE));
        }
        dispatcher.publish(history.put("large", VALUE.repeat(30)));
        var sparse = open(Integer.MAX_VALUE).watch("sparse");
        var large = open(Integer.MAX_VALUE).watch("large");
        assertThat(List.of(sparse, large)).extracting(Client::eventCount).containsOnly(0);

        dispatcher.memory().addSmallBytes(fullBytes / 4);
        dispatcher.inFlightBytesCounter().addAndGet(fullBytes);
        dispatcher.memory().addLargeResponses(-1, 0);
        settle();
        assertThat(sparse.eventCount()).isZero();
        assertThat(large.eventCount()).isEqualTo(1);

        dispatcher.memory().addSmallBytes(-fullBytes);
        settle();
        assertThat(sparse.eventCount()).isEqualTo(100);
    }

    @Test
    void unreadBacklogsLeaveMemoryForSingleEvents() throws Exception {
        var reader = open(Integer.MAX_VALUE).watch("other");
        putThreeInEach(100);
        var paused = new ArrayList<Client>();
        for (int i = 0; i < 100; i++) {
            paused.add(open(1).watch("k"));
        }
        assertThat(dispatcher.inFlightBytes()).isBetween(fullBytes / 20, fullBytes / 8);
        dispatcher.publish(history.put("other", VALUE));
        settle();
        assertThat(reader.eventCount()).isEqualTo(1);

        paused.forEach(client -> client.call.request(Integer.MAX_VALUE));
        settle();
        assertThat(paused).extracting(Client::eventCount).containsOnly(300);
        assertThat(dispatcher.memory().eventBytes()).isEqualTo(fullBytes);
    }
}

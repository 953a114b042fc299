package dev.cetera.proxy.grpc;

import static dev.cetera.proxy.grpc.RunningProxy.put;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.embed.RunningMember;
import dev.cetera.proxy.grpc.watch.WatchLimits;
import dev.cetera.testkit.Seeds;
import io.grpc.Channel;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Watches through a proxy in front of a real member.
class WatchCoalescingTest {
    static final WatchRequest PROGRESS_REQUEST = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String UPSTREAM_WATCHES = "cetera_grpc_proxy_upstream_watches";
    private static final String MEMBER_WATCHERS = "etcd_debugging_mvcc_watcher_total";
    private static final String LARGE_VALUE = "x".repeat(40_000);

    private static RunningMember member;

    @BeforeAll
    static void startMember(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--unsafe-no-fsync", "--watch-progress-notify-interval=200ms");
    }

    @AfterAll
    static void stopMember() {
        member.close();
    }

    static TestStream<WatchRequest, WatchResponse> stream(Channel channel) {
        return new TestStream<>(channel, WatchGrpc.getWatchMethod());
    }

    static WatchCreateRequest.Builder key(String key) {
        return WatchCreateRequest.newBuilder().setKey(bytes(key));
    }

    private static WatchRequest create(WatchCreateRequest.Builder watch) {
        return WatchRequest.newBuilder().setCreateRequest(watch).build();
    }

    static WatchResponse subscribe(TestStream<WatchRequest, WatchResponse> stream, WatchCreateRequest.Builder watch)
            throws InterruptedException {
        stream.send(create(watch));
        var response = stream.next();
        assertThat(response.getCreated()).isTrue();
        return response;
    }

    private static List<Long> readRevisions(TestStream<WatchRequest, WatchResponse> stream, int eventCount)
            throws InterruptedException {
        var revisions = new ArrayList<Long>();
        while (revisions.size() < eventCount) {
            var response = stream.next();
            assertThat(response.getEventsList()).isNotEmpty();
            response.getEventsList()
                    .forEach(event -> revisions.add(event.getKv().getModRevision()));
        }
        return revisions;
    }

    private static RunningProxy proxy(InetSocketAddress memberAddress, long watchBufferBytes, long budgetBytes)
            throws Exception {
        return new RunningProxy(memberAddress, new WatchLimits(watchBufferBytes, budgetBytes, 100_000));
    }

    private static void compact(long revision) {
        var _ = KVGrpc.newBlockingStub(member.channel())
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }

    private static void awaitMemberWatchers(int count) {
        await(
                count + " watchers at the member",
                TIMEOUT,
                () -> RunningProxy.metric(member.address(), MEMBER_WATCHERS) == count);
    }

    @Test
    void tenThousandWatchersOfAKeyUseOneUpstreamWatch() throws Exception {
        int perStream = 100;
        try (var proxy = new RunningProxy(member.address())) {
            var streams = new ArrayList<TestStream<WatchRequest, WatchResponse>>();
            for (int i = 0; i < 100; i++) {
                var stream = stream(proxy.channel());
                streams.add(stream);
                stream.requestUnbounded();
                for (int j = 0; j < perStream; j++) {
                    stream.send(create(key("many")));
                }
            }
            for (var stream : streams) {
                for (int id = 0; id < perStream; id++) {
                    assertThat(stream.next())
                            .extracting("created", "canceled", "watchId")
                            .containsExactly(true, false, (long) id);
                }
            }
            awaitMemberWatchers(1);
            assertThat(proxy.metric("etcd_grpc_proxy_watchers_coalescing_total"))
                    .isEqualTo(9_999);

            long revision = put(member.channel(), "many", "v");
            for (var stream : streams) {
                var notifiedWatchIds = new HashSet<Long>();
                for (int i = 0; i < perStream; i++) {
                    var response = stream.next();
                    assertThat(response.getEvents(0).getKv().getModRevision()).isEqualTo(revision);
                    notifiedWatchIds.add(response.getWatchId());
                }
                assertThat(notifiedWatchIds).hasSize(perStream);
            }
            assertThat(proxy.metric("etcd_grpc_proxy_events_coalescing_total")).isEqualTo(9_999);

            streams.forEach(TestStream::close);
            awaitMemberWatchers(0);
        }
    }

    @Test
    void watcherAtOldRevisionCatchesUpThenSharesLiveWatch() throws Exception {
        long firstRevision = put(member.channel(), "past", "1");
        try (var proxy = new RunningProxy(member.address());
                var liveStream = stream(proxy.channel());
                var lateStream = stream(proxy.channel());
                var newStream = stream(proxy.channel())) {
            subscribe(liveStream, key("past"));
            subscribe(lateStream, key("past").setStartRevision(firstRevision));
            assertThat(readRevisions(lateStream, 1)).containsExactly(firstRevision);

            long secondRevision = put(member.channel(), "past", "2");
            assertThat(readRevisions(liveStream, 1)).containsExactly(secondRevision);
            assertThat(readRevisions(lateStream, 1)).containsExactly(secondRevision);
            awaitMemberWatchers(1);

            assertThat(subscribe(newStream, key("past")).getHeader().getRevision())
                    .isEqualTo(secondRevision);
            long thirdRevision = put(member.channel(), "past", "3");
            for (var stream : List.of(liveStream, lateStream, newStream)) {
                assertThat(readRevisions(stream, 1)).containsExactly(thirdRevision);
            }
        }
    }

    @Test
    void respondsLikeTheMemberToOptionsAndBadRequests() throws Exception {
        long oldRevision = put(member.channel(), "like", "1");
        long currentRevision = put(member.channel(), "like", "2");
        var _ = KVGrpc.newBlockingStub(member.channel())
                .deleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes("like")).build());
        compact(currentRevision);
        try (var proxy = new RunningProxy(member.address());
                var proxied = stream(proxy.channel());
                var direct = stream(member.channel())) {
            var script = new LinkedHashMap<WatchRequest, Integer>(); // with the number of responses
            script.put(create(key("like").setStartRevision(currentRevision)), 2);
            script.put(
                    create(key("like")
                            .setStartRevision(currentRevision)
                            .setPrevKv(true)
                            .setWatchId(2)),
                    2);
            script.put(create(key("like").setStartRevision(currentRevision).addFilters(FilterType.NOPUT)), 2);
            script.put(create(key("like").setWatchId(2)), 1);
            script.put(create(key("z").setRangeEnd(bytes("a"))), 1);
            script.put(create(key("like").setStartRevision(oldRevision)), 2);
            script.put(create(key("")), 1);
            script.put(PROGRESS_REQUEST, 1);
            script.put(cancel(77), 0);
            script.put(cancel(2), 1);
            for (var step : script.entrySet()) {
                proxied.send(step.getKey());
                direct.send(step.getKey());
                for (int i = 0; i < step.getValue(); i++) {
                    assertThat(proxied.next())
                            .as("response to %s", step.getKey())
                            .isEqualTo(direct.next());
                }
            }
        }
    }

    private static WatchRequest cancel(long id) {
        return WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build();
    }

    @Test
    void aCompactedRevisionIsRefusedAlthoughItsEventsAreBuffered() throws Exception {
        try (var proxy = new RunningProxy(member.address());
                var liveStream = stream(proxy.channel());
                var lateStream = stream(proxy.channel())) {
            subscribe(liveStream, key("buffered"));
            long firstRevision = put(member.channel(), "buffered", "1");
            long secondRevision = put(member.channel(), "buffered", "2");
            assertThat(readRevisions(liveStream, 2)).containsExactly(firstRevision, secondRevision);
            compact(secondRevision);

            subscribe(lateStream, key("buffered").setStartRevision(firstRevision));
            assertThat(lateStream.next())
                    .extracting("canceled", "compactRevision")
                    .containsExactly(true, secondRevision);
        }
    }

    @Test
    void aClientThatDoesNotReadHoldsNoBufferAndLaterGetsEveryEvent() throws Exception {
        try (var proxy = proxy(member.address(), 200_000, 64 << 20);
                var slow = stream(proxy.channel());
                var fast = stream(proxy.channel())) {
            subscribe(slow, key("slow"));
            subscribe(fast, key("slow"));
            var writtenRevisions = new ArrayList<Long>();
            for (int i = 0; i < 100; i++) {
                writtenRevisions.add(put(member.channel(), "slow", LARGE_VALUE));
                assertThat(readRevisions(fast, 1)).containsExactly(writtenRevisions.getLast());
            }
            assertThat(proxy.metric("cetera_grpc_proxy_watch_buffer_bytes")).isLessThan(200_000);
            assertThat(proxy.metric("etcd_network_client_grpc_sent_bytes_total"))
                    .isLessThan(110.0 * LARGE_VALUE.length());

            assertThat(readRevisions(slow, writtenRevisions.size())).isEqualTo(writtenRevisions);
            long lastRevision = put(member.channel(), "slow", "v");
            assertThat(readRevisions(slow, 1)).containsExactly(lastRevision);
        }
    }

    @Test
    void slowClientGetsGaplessEventsThenCompactedError() throws Exception {
        try (var proxy = proxy(member.address(), 100_000, 64 << 20);
                var slow = stream(proxy.channel())) {
            long expected = subscribe(slow, key("behind")).getHeader().getRevision() + 1;
            long lastRevision = 0;
            for (int i = 0; i < 30; i++) {
                lastRevision = put(member.channel(), "behind", LARGE_VALUE);
            }
            await("the watcher is detached", TIMEOUT, () -> proxy.metric(UPSTREAM_WATCHES) == 0);
            compact(lastRevision);

            var response = slow.next();
            for (; !response.getCanceled(); response = slow.next()) {
                for (var event : response.getEventsList()) {
                    assertThat(event.getKv().getModRevision()).isEqualTo(expected++);
                }
            }
            assertThat(response.getCompactRevision()).isEqualTo(lastRevision);
        }
    }

    @Test
    void stalledStreamsAreResetWhenUnsentResponsesFillTheirBudget() throws Exception {
        try (var proxy = proxy(member.address(), 200_000, 100_000);
                var stalled = stream(proxy.channel());
                var readingStream = stream(proxy.channel())) {
            subscribe(stalled, key("stalled"));
            subscribe(readingStream, key("stalled"));
            readingStream.requestUnbounded();
            // One event at a time: of a burst, the reader could get all before the stalled stream fills the budget.
            for (int i = 0; i < 10; i++) {
                long revision = put(member.channel(), "stalled", LARGE_VALUE);
                assertThat(readRevisions(readingStream, 1)).containsExactly(revision);
            }
            assertThat(stalled.awaitEnd().getCode()).isIn(Status.Code.UNAVAILABLE, Status.Code.INTERNAL);
        }
    }

    @Test
    void smallEventsPassAStreamThatFillsTheBudget() throws Exception {
        try (var proxy = proxy(member.address(), 2_000_000, 1_000_000);
                var paused = stream(proxy.channel());
                var readingStream = stream(proxy.channel())) {
            subscribe(paused, key("pass/large"));
            subscribe(readingStream, key("pass/small"));
            readingStream.requestUnbounded();
            long largeRevision = put(member.channel(), "pass/large", "v".repeat(1_050_000));
            for (int i = 0; i < 20; i++) {
                long revision = put(member.channel(), "pass/small", "v");
                assertThat(readRevisions(readingStream, 1)).containsExactly(revision);
            }
            paused.requestUnbounded();
            assertThat(readRevisions(paused, 1)).containsExactly(largeRevision);
        }
    }

    @Test
    void watchersBeyondTheBudgetAreRefused() throws Exception {
        try (var proxy = proxy(member.address(), 200_000, 10_000);
                var stream = stream(proxy.channel())) {
            assertThat(subscribe(stream, key("a")).getCanceled()).isFalse();
            assertThat(subscribe(stream, key("k".repeat(2000))).getCancelReason())
                    .contains("too many watchers");
        }
    }

    @Test
    void aLargeRevisionIsFragmentedOnlyForWatchersThatAskForIt() throws Exception {
        try (var proxy = proxy(member.address(), 1 << 20, 64 << 20);
                var unfragmentedStream = stream(proxy.channel());
                var fragmentedStream = stream(proxy.channel())) {
            subscribe(unfragmentedStream, key("f/").setRangeEnd(bytes("f0")));
            subscribe(fragmentedStream, key("f/").setRangeEnd(bytes("f0")).setFragment(true));
            var _ = putAll(List.of("f/1", "f/2", "f/3", "f/4", "f/5"), LARGE_VALUE);

            var expected = unfragmentedStream.next();
            assertThat(expected.getFragment()).isFalse();
            var fragments = List.of(fragmentedStream.next(), fragmentedStream.next(), fragmentedStream.next());
            assertThat(fragments).extracting(WatchResponse::getFragment).containsExactly(true, true, false);
            assertThat(fragments)
                    .flatMap(WatchResponse::getEventsList)
                    .hasSize(5)
                    .isEqualTo(expected.getEventsList());
        }
    }

    private static long putAll(List<String> keys, String value) {
        var txn = TxnRequest.newBuilder();
        keys.forEach(key -> txn.addSuccess(RequestOp.newBuilder().setRequestPut(putRequest(bytes(key), bytes(value)))));
        return KVGrpc.newBlockingStub(member.channel())
                .txn(txn.build())
                .getHeader()
                .getRevision();
    }

    @Test
    void periodicProgressReachesOnlyStartedWatchersThatAskedForIt() throws Exception {
        try (var proxy = new RunningProxy(member.address());
                var stream = stream(proxy.channel())) {
            long startRevision = subscribe(stream, key("idle")).getHeader().getRevision();
            subscribe(stream, key("idle").setStartRevision(startRevision + 1000).setProgressNotify(true));
            long id = subscribe(stream, key("idle").setProgressNotify(true)).getWatchId();
            long laterRevision = put(member.channel(), "unrelated", "v");

            for (int upToDateCount = 0; upToDateCount < 2; ) {
                var progress = stream.next();
                assertThat(progress.getWatchId()).isEqualTo(id);
                assertThat(progress.getHeader().getRevision()).isIn(startRevision, laterRevision);
                upToDateCount += progress.getHeader().getRevision() == laterRevision ? 1 : 0;
            }
        }
    }

    /// What one stream has received, checked against the writes as it arrives.
    private static final class CheckedStream {
        private final TestStream<WatchRequest, WatchResponse> stream;
        private final NavigableMap<Long, List<String>> writes;
        private final Map<Long, WatchCreateRequest> createRequests = new HashMap<>();

        /// For each created watch, the revision up to which it has everything.
        private final Map<Long, Long> completeRevisions = new HashMap<>();

        CheckedStream(Channel channel, NavigableMap<Long, List<String>> writes) {
            this.stream = stream(channel);
            this.writes = writes;
        }

        void watch(WatchCreateRequest.Builder request) {
            long id = createRequests.size() + 1L;
            createRequests.put(id, request.setWatchId(id).build());
            stream.send(create(request));
        }

        /// Reads until every watch has confirmed `revision`. Each round reads at least one response.
        void catchUp(long revision) throws InterruptedException {
            while (completeRevisions.size() < createRequests.size()) {
                check(stream.next());
            }
            while (completeRevisions.values().stream().anyMatch(completeRevision -> completeRevision < revision)) {
                stream.send(PROGRESS_REQUEST);
                WatchResponse response;
                do {
                    response = stream.next();
                    check(response);
                } while (response.getEventsCount() > 0);
            }
        }

        private void check(WatchResponse response) {
            long id = response.getWatchId();
            long revision = response.getHeader().getRevision();
            assertThat(response.getCanceled()).isFalse();
            if (response.getCreated()) {
                long start = Objects.requireNonNull(createRequests.get(id)).getStartRevision();
                completeRevisions.put(id, start == 0 ? revision : start - 1);
            } else if (response.getEventsCount() > 0) {
                advance(id, response.getEventsList().getLast().getKv().getModRevision(), response.getEventsList());
            } else {
                (id < 0 ? List.copyOf(completeRevisions.keySet()) : List.of(id))
                        .forEach(watchId -> advance(watchId, revision, List.of()));
            }
        }

        private void advance(long id, long revision, List<Event> events) {
            var watch = Objects.requireNonNull(createRequests.get(id));
            assertThat(revision)
                    .as("revision of watch %d", id)
                    .isGreaterThanOrEqualTo(Objects.requireNonNull(completeRevisions.get(id)));
            var expected = new ArrayList<String>();
            writes.subMap(Objects.requireNonNull(completeRevisions.get(id)), false, revision, true)
                    .forEach((writeRevision, keys) -> keys.stream()
                            .filter(key ->
                                    !watch.getRangeEnd().isEmpty() || bytes(key).equals(watch.getKey()))
                            .forEach(key -> expected.add(key + "@" + writeRevision)));
            assertThat(events)
                    .extracting(event -> event.getKv().getKey().toStringUtf8() + "@"
                            + event.getKv().getModRevision())
                    .as("events of watch %d up to revision %d", id, revision)
                    .isEqualTo(expected);
            completeRevisions.put(id, revision);
        }
    }

    @Test
    void eventsAndProgressAreExactUnderSlowClientsAndConnectionLosses() {
        Seeds.forEach(1, seed -> checkRandomHistory(new Random(seed)));
    }

    private static void checkRandomHistory(Random random) throws Exception {
        var writes = new TreeMap<Long, List<String>>();
        long firstRevision = put(member.channel(), "unrelated", "v");
        long lastRevision = firstRevision;
        try (var link = new Link(member.address());
                var proxy = proxy(link.address(), 100_000, 64 << 20)) {
            var streams = new ArrayList<CheckedStream>();
            for (int i = 0; i < 5; i++) {
                streams.add(new CheckedStream(proxy.channel(), writes));
            }
            for (int step = 1; step <= 400; step++) {
                var stream = streams.get(random.nextInt(streams.size()));
                int action = random.nextInt(20);
                if (step % 100 == 0) {
                    link.cut();
                    lastRevision = putAll(List.of("r/0"), "during the outage");
                    writes.put(lastRevision, List.of("r/0"));
                    link.restore();
                } else if (action < 2) {
                    var watch =
                            random.nextBoolean() ? key("r/").setRangeEnd(bytes("r0")) : key("r/" + random.nextInt(2));
                    stream.watch(watch.setProgressNotify(random.nextBoolean())
                            .setStartRevision(
                                    random.nextBoolean() ? 0 : random.nextLong(firstRevision, lastRevision + 2)));
                } else if (action < 4) {
                    stream.catchUp(lastRevision);
                } else if (action < 6) {
                    stream.stream.send(PROGRESS_REQUEST);
                } else if (action < 8) {
                    lastRevision = put(member.channel(), "unrelated", "v");
                } else {
                    var keys = List.of("r/0", "r/1", "r/2").subList(random.nextInt(3), 3);
                    lastRevision = putAll(keys, LARGE_VALUE.substring(0, random.nextInt(10_000)));
                    writes.put(lastRevision, keys);
                }
            }
            for (var stream : streams) {
                stream.catchUp(lastRevision);
                assertThat(stream.completeRevisions).isNotEmpty();
            }
        }
    }
}

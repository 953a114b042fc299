package dev.cetera.proxy.grpc;

import static dev.cetera.proxy.grpc.RunningProxy.bytes;
import static dev.cetera.proxy.grpc.RunningProxy.put;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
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
    static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String UPSTREAM_WATCHES = "cetera_grpc_proxy_upstream_watches";
    private static final String MEMBER_WATCHERS = "etcd_debugging_mvcc_watcher_total";
    private static final String LARGE = "x".repeat(40_000);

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

    private static List<Long> revisions(TestStream<WatchRequest, WatchResponse> stream, int events)
            throws InterruptedException {
        var revisions = new ArrayList<Long>();
        while (revisions.size() < events) {
            var response = stream.next();
            assertThat(response.getEventsList()).isNotEmpty();
            response.getEventsList()
                    .forEach(event -> revisions.add(event.getKv().getModRevision()));
        }
        return revisions;
    }

    private static RunningProxy proxy(InetSocketAddress to, long watchBufferBytes, long budgetBytes) throws Exception {
        return new RunningProxy(to, new WatchLimits(watchBufferBytes, budgetBytes, 100_000));
    }

    private static void compact(long revision) {
        var _ = KVGrpc.newBlockingStub(member.channel())
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }

    private static void awaitMemberWatchers(int count) {
        await(
                count + " watchers at the member",
                DEADLINE,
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
                stream.readFreely();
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
                var notified = new HashSet<Long>();
                for (int i = 0; i < perStream; i++) {
                    var response = stream.next();
                    assertThat(response.getEvents(0).getKv().getModRevision()).isEqualTo(revision);
                    notified.add(response.getWatchId());
                }
                assertThat(notified).hasSize(perStream);
            }
            assertThat(proxy.metric("etcd_grpc_proxy_events_coalescing_total")).isEqualTo(9_999);

            streams.forEach(TestStream::close);
            awaitMemberWatchers(0);
        }
    }

    @Test
    void aWatcherInThePastCatchesUpAndThenSharesTheLiveWatch() throws Exception {
        long first = put(member.channel(), "past", "1");
        try (var proxy = new RunningProxy(member.address());
                var live = stream(proxy.channel());
                var late = stream(proxy.channel());
                var newcomer = stream(proxy.channel())) {
            subscribe(live, key("past"));
            subscribe(late, key("past").setStartRevision(first));
            assertThat(revisions(late, 1)).containsExactly(first);

            long second = put(member.channel(), "past", "2");
            assertThat(revisions(live, 1)).containsExactly(second);
            assertThat(revisions(late, 1)).containsExactly(second);
            awaitMemberWatchers(1);

            assertThat(subscribe(newcomer, key("past")).getHeader().getRevision())
                    .isEqualTo(second);
            long third = put(member.channel(), "past", "3");
            for (var stream : List.of(live, late, newcomer)) {
                assertThat(revisions(stream, 1)).containsExactly(third);
            }
        }
    }

    @Test
    void respondsLikeTheMemberToOptionsAndBadRequests() throws Exception {
        long old = put(member.channel(), "like", "1");
        long current = put(member.channel(), "like", "2");
        var _ = KVGrpc.newBlockingStub(member.channel())
                .deleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes("like")).build());
        compact(current);
        try (var proxy = new RunningProxy(member.address());
                var proxied = stream(proxy.channel());
                var direct = stream(member.channel())) {
            var script = new LinkedHashMap<WatchRequest, Integer>(); // with the number of responses
            script.put(create(key("like").setStartRevision(current)), 2);
            script.put(
                    create(key("like").setStartRevision(current).setPrevKv(true).setWatchId(2)), 2);
            script.put(
                    create(key("like").setStartRevision(current).addFilters(WatchCreateRequest.FilterType.NOPUT)), 2);
            script.put(create(key("like").setWatchId(2)), 1);
            script.put(create(key("z").setRangeEnd(bytes("a"))), 1);
            script.put(create(key("like").setStartRevision(old)), 2);
            script.put(create(key("")), 1);
            script.put(PROGRESS, 1);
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
                var live = stream(proxy.channel());
                var late = stream(proxy.channel())) {
            subscribe(live, key("buffered"));
            long first = put(member.channel(), "buffered", "1");
            long second = put(member.channel(), "buffered", "2");
            assertThat(revisions(live, 2)).containsExactly(first, second);
            compact(second);

            subscribe(late, key("buffered").setStartRevision(first));
            assertThat(late.next()).extracting("canceled", "compactRevision").containsExactly(true, second);
        }
    }

    @Test
    void aClientThatDoesNotReadHoldsNoBufferAndLaterGetsEveryEvent() throws Exception {
        try (var proxy = proxy(member.address(), 200_000, 64 << 20);
                var slow = stream(proxy.channel());
                var fast = stream(proxy.channel())) {
            subscribe(slow, key("slow"));
            subscribe(fast, key("slow"));
            var written = new ArrayList<Long>();
            for (int i = 0; i < 100; i++) {
                written.add(put(member.channel(), "slow", LARGE));
                assertThat(revisions(fast, 1)).containsExactly(written.getLast());
            }
            assertThat(proxy.metric("cetera_grpc_proxy_watch_buffer_bytes")).isLessThan(200_000);
            assertThat(proxy.metric("etcd_network_client_grpc_sent_bytes_total"))
                    .isLessThan(110.0 * LARGE.length());

            assertThat(revisions(slow, written.size())).isEqualTo(written);
            long last = put(member.channel(), "slow", "v");
            assertThat(revisions(slow, 1)).containsExactly(last);
        }
    }

    @Test
    void aClientThatFallsBehindACompactionIsToldSoAfterAGaplessPrefix() throws Exception {
        try (var proxy = proxy(member.address(), 100_000, 64 << 20);
                var slow = stream(proxy.channel())) {
            long expected = subscribe(slow, key("behind")).getHeader().getRevision() + 1;
            long last = 0;
            for (int i = 0; i < 30; i++) {
                last = put(member.channel(), "behind", LARGE);
            }
            await("the watcher is detached", DEADLINE, () -> proxy.metric(UPSTREAM_WATCHES) == 0);
            compact(last);

            var response = slow.next();
            for (; !response.getCanceled(); response = slow.next()) {
                for (var event : response.getEventsList()) {
                    assertThat(event.getKv().getModRevision()).isEqualTo(expected++);
                }
            }
            assertThat(response.getCompactRevision()).isEqualTo(last);
        }
    }

    @Test
    void stalledStreamsAreResetWhenUnsentResponsesFillTheirBudget() throws Exception {
        try (var proxy = proxy(member.address(), 200_000, 100_000);
                var stalled = stream(proxy.channel());
                var reading = stream(proxy.channel())) {
            subscribe(stalled, key("stalled"));
            subscribe(reading, key("stalled"));
            reading.readFreely();
            var written = new ArrayList<Long>();
            for (int i = 0; i < 10; i++) {
                written.add(put(member.channel(), "stalled", LARGE));
            }
            assertThat(revisions(reading, written.size())).isEqualTo(written);
            assertThat(stalled.awaitEnd().getCode()).isIn(Status.Code.UNAVAILABLE, Status.Code.INTERNAL);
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
                var whole = stream(proxy.channel());
                var pieces = stream(proxy.channel())) {
            subscribe(whole, key("f/").setRangeEnd(bytes("f0")));
            subscribe(pieces, key("f/").setRangeEnd(bytes("f0")).setFragment(true));
            var _ = putAll(List.of("f/1", "f/2", "f/3", "f/4", "f/5"), LARGE);

            var expected = whole.next();
            assertThat(expected.getFragment()).isFalse();
            var fragments = List.of(pieces.next(), pieces.next(), pieces.next());
            assertThat(fragments).extracting(WatchResponse::getFragment).containsExactly(true, true, false);
            assertThat(fragments)
                    .flatMap(WatchResponse::getEventsList)
                    .hasSize(5)
                    .isEqualTo(expected.getEventsList());
        }
    }

    private static long putAll(List<String> keys, String value) {
        var txn = TxnRequest.newBuilder();
        keys.forEach(key -> txn.addSuccess(RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)))));
        return KVGrpc.newBlockingStub(member.channel())
                .txn(txn.build())
                .getHeader()
                .getRevision();
    }

    @Test
    void periodicProgressReachesOnlyStartedWatchersThatAskedForIt() throws Exception {
        try (var proxy = new RunningProxy(member.address());
                var stream = stream(proxy.channel())) {
            long now = subscribe(stream, key("idle")).getHeader().getRevision();
            subscribe(stream, key("idle").setStartRevision(now + 1000).setProgressNotify(true));
            long id = subscribe(stream, key("idle").setProgressNotify(true)).getWatchId();
            long later = put(member.channel(), "unrelated", "v");

            for (int current = 0; current < 2; ) {
                var progress = stream.next();
                assertThat(progress.getWatchId()).isEqualTo(id);
                assertThat(progress.getHeader().getRevision()).isIn(now, later);
                current += progress.getHeader().getRevision() == later ? 1 : 0;
            }
        }
    }

    /// What one stream has received, checked against the writes as it arrives.
    private static final class CheckedStream {
        private final TestStream<WatchRequest, WatchResponse> stream;
        private final NavigableMap<Long, List<String>> writes;
        private final Map<Long, WatchCreateRequest> requested = new HashMap<>();

        /// For each created watch, the revision up to which it has everything.
        private final Map<Long, Long> complete = new HashMap<>();

        CheckedStream(Channel channel, NavigableMap<Long, List<String>> writes) {
            this.stream = stream(channel);
            this.writes = writes;
        }

        void watch(WatchCreateRequest.Builder request) {
            long id = requested.size() + 1L;
            requested.put(id, request.setWatchId(id).build());
            stream.send(create(request));
        }

        /// Reads until every watch has confirmed `revision`. Each round reads at least one response.
        void catchUp(long revision) throws InterruptedException {
            while (complete.size() < requested.size()) {
                check(stream.next());
            }
            while (complete.values().stream().anyMatch(reached -> reached < revision)) {
                stream.send(PROGRESS);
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
                long start = Objects.requireNonNull(requested.get(id)).getStartRevision();
                complete.put(id, start == 0 ? revision : start - 1);
            } else if (response.getEventsCount() > 0) {
                advance(id, response.getEventsList().getLast().getKv().getModRevision(), response.getEventsList());
            } else {
                (id < 0 ? List.copyOf(complete.keySet()) : List.of(id))
                        .forEach(each -> advance(each, revision, List.of()));
            }
        }

        private void advance(long id, long revision, List<Event> events) {
            var watch = Objects.requireNonNull(requested.get(id));
            assertThat(revision)
                    .as("revision of watch %d", id)
                    .isGreaterThanOrEqualTo(Objects.requireNonNull(complete.get(id)));
            var expected = new ArrayList<String>();
            writes.subMap(Objects.requireNonNull(complete.get(id)), false, revision, true)
                    .forEach((at, keys) -> keys.stream()
                            .filter(key ->
                                    !watch.getRangeEnd().isEmpty() || bytes(key).equals(watch.getKey()))
                            .forEach(key -> expected.add(key + "@" + at)));
            assertThat(events)
                    .extracting(event -> event.getKv().getKey().toStringUtf8() + "@"
                            + event.getKv().getModRevision())
                    .as("events of watch %d up to revision %d", id, revision)
                    .isEqualTo(expected);
            complete.put(id, revision);
        }
    }

    @Test
    void eventsAndProgressAreExactUnderSlowClientsAndConnectionLosses() {
        Seeds.forEach(1, seed -> checkRandomHistory(new Random(seed)));
    }

    private static void checkRandomHistory(Random random) throws Exception {
        var writes = new TreeMap<Long, List<String>>();
        long first = put(member.channel(), "unrelated", "v");
        long last = first;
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
                    last = putAll(List.of("r/0"), "during the outage");
                    writes.put(last, List.of("r/0"));
                    link.restore();
                } else if (action < 2) {
                    var watch =
                            random.nextBoolean() ? key("r/").setRangeEnd(bytes("r0")) : key("r/" + random.nextInt(2));
                    stream.watch(watch.setProgressNotify(random.nextBoolean())
                            .setStartRevision(random.nextBoolean() ? 0 : random.nextLong(first, last + 2)));
                } else if (action < 4) {
                    stream.catchUp(last);
                } else if (action < 6) {
                    stream.stream.send(PROGRESS);
                } else if (action < 8) {
                    last = put(member.channel(), "unrelated", "v");
                } else {
                    var keys = List.of("r/0", "r/1", "r/2").subList(random.nextInt(3), 3);
                    last = putAll(keys, LARGE.substring(0, random.nextInt(10_000)));
                    writes.put(last, keys);
                }
            }
            for (var stream : streams) {
                stream.catchUp(last);
                assertThat(stream.complete).isNotEmpty();
            }
        }
    }
}

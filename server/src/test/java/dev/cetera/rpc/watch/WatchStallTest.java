package dev.cetera.rpc.watch;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.watch.WatchCounters;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that do not read, or are far behind, must not slow other clients.
class WatchStallTest {
    private static final int LARGE_KEYS = 400;

    private static WatchCreateRequest.Builder watchAllKeys() {
        return WatchCreateRequest.newBuilder().setKey(copyFromUtf8("\0")).setRangeEnd(copyFromUtf8("\0"));
    }

    @Test
    void stalledClientGetsBackpressureAndMissesNoEvent() throws Exception {
        int puts = 20_000;
        var value = "v".repeat(1000);
        try (var server = WatchTestServer.start()) {
            var stalledClient = server.openWithoutReading();
            stalledClient.create(watchAllKeys());
            stalledClient.requestOne();
            stalledClient.next();
            var readingClient = server.open();
            readingClient.create(watchAllKeys());
            readingClient.next();
            for (int i = 0; i < puts; i++) {
                server.put("k", value);
            }
            assertEvents(readingClient, 2, puts);
            assertSynced(readingClient);
            // 64 KiB in the transport, the client's window of 1 MiB, and one page of at most 1 MiB.
            long sentToStalled = server.loop.dispatcher().counters().events() - puts;
            assertThat(sentToStalled).isLessThan(2500);
            assertThat(server.loop.dispatcher().counters().slowWatchers()).isEqualTo(1);

            stalledClient.resumeReading();
            assertEvents(stalledClient, 2, puts);
            server.put("k", value);
            assertEvents(stalledClient, puts + 2, 1);
            assertSynced(stalledClient);
            assertThat(server.loop.dispatcher().counters().slowWatchers()).isZero();
        }
    }

    /// The value exceeds the client's flow-control window.
    @Test
    void pausedClientKeepsItsWatchWhileNoOtherNeedsItsMemory() throws Exception {
        try (var server = WatchTestServer.startWithShortReadTimeout()) {
            server.server.demandViews();
            var client = server.openWithoutReading();
            client.create(watchAllKeys());
            client.requestOne();
            client.next();
            server.put("k", "v".repeat(3 << 20));
            Thread.sleep(1_000); // five timeouts
            client.resumeReading();
            assertEvents(client, 2, 1);
        }
    }

    /// The value fits the flow-control window, but the client stops reading its socket, like a paused process.
    @Test
    void stalledSocketIsClosedWhenAnotherWatchWaitsForMemory() throws Exception {
        var resume = new CountDownLatch(1);
        var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (var server = WatchTestServer.start()) {
            var channel = NettyChannelBuilder.forAddress(server.server.address())
                    .usePlaintext()
                    .eventLoopGroup(loop)
                    .channelType(NioSocketChannel.class)
                    .flowControlWindow(64 << 20)
                    .build();
            var pausedClient = new WatchTestClient(channel, new Metadata(), WatchTestClient.ReadMode.AUTOMATIC);
            pausedClient.create(watchAllKeys());
            pausedClient.next();
            var pausedLoopTask = loop.submit(() -> resume.await(60, TimeUnit.SECONDS));
            server.put("k", "v".repeat(40 << 20));
            var memory = server.loop.dispatcher().memory();
            await("the event is sent", Duration.ofSeconds(20), () -> memory.eventBytes() > 20 << 20);
            memory.retain(this, 2 * memory.eventLimitBytes());
            server.open().create(watchAllKeys());
            await(
                    "its events are released",
                    Duration.ofSeconds(40),
                    () -> counters(server).streams() == 1
                            && server.loop.dispatcher().inFlightBytes() == 0);
            resume.countDown();
            assertThat(pausedLoopTask.get()).isTrue();
            channel.shutdownNow();
        } finally {
            var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    /// Deletes 20 MB of values in one revision.
    private static void deleteLargeRange(
            WatchTestServer server, WatchCreateRequest.Builder watch, WatchTestClient client)
            throws InterruptedException {
        var deletes = new WatchTestHistory.Op[LARGE_KEYS];
        for (int i = 0; i < LARGE_KEYS; i++) {
            server.put("k" + i, "v".repeat(50_000));
            deletes[i] = new WatchTestHistory.Op("k" + i, null);
        }
        client.create(watch.setPrevKv(true));
        client.requestOne();
        client.next();
        server.apply(deletes);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLargeRevisionIsReadAsTheClientReadsAndNothingInterleaves(boolean fragment) throws Exception {
        try (var server = WatchTestServer.start()) {
            var client = server.openWithoutReading();
            deleteLargeRange(server, watchAllKeys().setFragment(fragment), client);
            await(
                    "the transfer has begun",
                    Duration.ofSeconds(20),
                    () -> counters(server).events() > 0);
            client.create(watchAllKeys());
            long nextRevision = server.put("after", "v");
            assertThat(counters(server).events()).isLessThan(LARGE_KEYS / 4);

            client.resumeReading();
            int events = 0;
            for (boolean hasMore = true; hasMore; ) {
                var response = client.next();
                assertThat(response.getEventsList())
                        .isNotEmpty()
                        .allMatch(event -> event.getPrevKv().getValue().size() == 50_000);
                events += response.getEventsCount();
                hasMore = response.getFragment();
                assertThat(hasMore).isEqualTo(fragment && events < LARGE_KEYS);
            }
            assertThat(events).isEqualTo(LARGE_KEYS);
            assertThat(client.next().getCreated()).isTrue();
            assertEvents(client, nextRevision, 1);
            assertThat(server.history.openReads).hasValue(0);
        }
    }

    @Test
    void aClientThatStallsInALargeRevisionIsResetAndReleasesTheStore() throws Exception {
        try (var server = WatchTestServer.startWithShortReadTimeout()) {
            server.server.demandViews();
            var stalledClient = server.openWithoutReading();
            deleteLargeRange(server, watchAllKeys(), stalledClient);
            await(
                    "its stream and its read are closed",
                    Duration.ofSeconds(20),
                    () -> counters(server).streams() == 0 && server.history.openReads.get() == 0);
            stalledClient.requestOne();
            assertThat(stalledClient.awaitStatus().getCode()).isEqualTo(Status.Code.INTERNAL);
        }
    }

    private static WatchCounters counters(WatchTestServer server) {
        return server.loop.dispatcher().counters();
    }

    @Test
    void watcherFarBehindCatchesUpWithoutBlockingOthers() throws Exception {
        int historyRevisions = 500_000;
        try (var server = WatchTestServer.startWithHistory(historyRevisions)) {
            var unsyncedClient = server.open();
            unsyncedClient.create(watchAllKeys().setStartRevision(2));
            unsyncedClient.next();
            var syncedClient = server.open();
            syncedClient.create(watchAllKeys());
            syncedClient.next();
            for (int i = 0; i < 2000; i++) {
                server.put("k", "v");
            }
            assertEvents(syncedClient, historyRevisions + 2, 2000);
            assertEvents(unsyncedClient, 2, historyRevisions + 2000);
        }
    }

    @Test
    void aStalledWatcherThatMeetsACompactionIsCancelled() throws Exception {
        try (var server = WatchTestServer.start()) {
            var stalledClient = server.openWithoutReading();
            stalledClient.create(watchAllKeys());
            stalledClient.requestOne();
            stalledClient.next();
            for (int i = 0; i < 10_000; i++) {
                server.put("k", "v".repeat(1000));
            }
            server.history.compact(10_000);
            stalledClient.resumeReading();
            var message = stalledClient.next();
            while (message.getEventsCount() > 0) {
                message = stalledClient.next();
            }
            assertThat(message.getCanceled()).isTrue();
            assertThat(message.getCompactRevision()).isEqualTo(10_000);
            assertThat(message.getHeader().getRevision()).isZero();
        }
    }

    /// A progress request gets its response once all watchers of the stream are synced.
    private static void assertSynced(WatchTestClient client) throws InterruptedException {
        client.requestProgress();
        assertThat(client.next().getWatchId()).isEqualTo(-1);
    }

    private static void assertEvents(WatchTestClient client, long fromRevision, int count) throws InterruptedException {
        long revision = fromRevision;
        while (revision < fromRevision + count) {
            for (var event : client.next().getEventsList()) {
                assertThat(event.getKv().getModRevision()).isEqualTo(revision);
                revision++;
            }
        }
        assertThat(revision).isEqualTo(fromRevision + count);
    }

    @Test
    void oldestAbandonedStreamEndsAndAHalfClosedWatchGoesOn() throws Exception {
        try (var server = WatchTestServer.start()) {
            var watching = server.open();
            watching.create(watchAllKeys());
            watching.halfClose();
            watching.next();
            var abandoned = new ArrayList<WatchTestClient>();
            for (int i = 0; i <= WatchDispatcher.MAX_ABANDONED_CALLS; i++) {
                var client = server.open();
                client.create(watchAllKeys());
                client.cancel(client.next().getWatchId());
                client.halfClose();
                assertThat(client.next().getCanceled()).isTrue();
                abandoned.add(client);
            }
            assertThat(abandoned.getFirst().awaitStatus().getCode()).isEqualTo(Status.Code.CANCELLED);
            assertEvents(watching, server.put("k", "v"), 1);
        }
    }
}

package dev.cetera.rpc.watch;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.watch.WatchCounters;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that do not read, or are far behind, must not slow other clients.
class WatchStallTest {
    private static final int LARGE_KEYS = 400;

    private static WatchCreateRequest.Builder everything() {
        return WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("\0"))
                .setRangeEnd(ByteString.copyFromUtf8("\0"));
    }

    @Test
    void aClientThatDoesNotReadIsSentLittleAndMissesNothing() throws Exception {
        int puts = 20_000;
        var value = "v".repeat(1000);
        try (var server = WatchTestServer.start()) {
            var stalled = server.openWithoutReading();
            stalled.create(everything());
            stalled.read();
            stalled.next();
            var reading = server.open();
            reading.create(everything());
            reading.next();
            for (int i = 0; i < puts; i++) {
                server.put("k", value);
            }
            assertEvents(reading, 2, puts);
            assertInStep(reading);
            // 64 KiB in the transport, the client's window of 1 MiB, and one page of at most 1 MiB.
            long sentToStalled = server.loop.turns().counters().events() - puts;
            assertThat(sentToStalled).isLessThan(2500);
            assertThat(server.loop.turns().counters().slowWatchers()).isEqualTo(1);

            stalled.readOn();
            assertEvents(stalled, 2, puts);
            server.put("k", value);
            assertEvents(stalled, puts + 2, 1);
            assertInStep(stalled);
            assertThat(server.loop.turns().counters().slowWatchers()).isZero();
        }
    }

    /// The value exceeds the client's flow-control window.
    @Test
    void aClientThatReadsNothingOfMuchIsCutOffAndMayWatchAgain() throws Exception {
        try (var server = WatchTestServer.startImpatient()) {
            var stalled = server.openWithoutReading();
            stalled.create(everything());
            stalled.read();
            stalled.next();
            server.put("k", "v".repeat(20 << 20));
            await(
                    "its stream is closed",
                    Duration.ofSeconds(20),
                    () -> counters(server).streams() == 0);
            stalled.read();
            assertThat(stalled.end().getCode()).isEqualTo(Status.Code.INTERNAL);
            await(
                    "what is held for it is let go",
                    Duration.ofSeconds(20),
                    () -> server.loop.turns().bytesOnTheWay() == 0);

            var again = server.open();
            again.create(everything().setStartRevision(2));
            again.next();
            assertEvents(again, 2, 1);
        }
    }

    /// The value fits the flow-control window, but the client stops reading its socket, like a paused process.
    @Test
    void whoseConnectionTakesNothingIsLetGoWithIt() throws Exception {
        var goesOn = new CountDownLatch(1);
        var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (var server = WatchTestServer.startImpatient()) {
            var channel = NettyChannelBuilder.forAddress(server.server.address())
                    .usePlaintext()
                    .eventLoopGroup(loop)
                    .channelType(NioSocketChannel.class)
                    .flowControlWindow(64 << 20)
                    .build();
            var stopped = new WatchTestClient(channel, new Metadata(), WatchTestClient.Reading.AT_ONCE);
            stopped.create(everything());
            stopped.next();
            var standstill = loop.submit(() -> goesOn.await(60, TimeUnit.SECONDS));
            server.put("k", "v".repeat(40 << 20));
            await(
                    "what is held for it is let go",
                    Duration.ofSeconds(20),
                    () -> counters(server).streams() == 0 && server.loop.turns().bytesOnTheWay() == 0);
            goesOn.countDown();
            assertThat(standstill.get()).isTrue();
            channel.shutdownNow();
        } finally {
            var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    /// Deletes 20 MB of values in one revision.
    private static void deleteMuch(WatchTestServer server, WatchCreateRequest.Builder watch, WatchTestClient client)
            throws InterruptedException {
        var deletes = new WatchTestHistory.Op[LARGE_KEYS];
        for (int i = 0; i < LARGE_KEYS; i++) {
            server.put("k" + i, "v".repeat(50_000));
            deletes[i] = new WatchTestHistory.Op("k" + i, null);
        }
        client.create(watch.setPrevKv(true));
        client.read();
        client.next();
        server.apply(deletes);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLargeRevisionIsReadAsTheClientReadsAndNothingInterleaves(boolean fragment) throws Exception {
        try (var server = WatchTestServer.start()) {
            var client = server.openWithoutReading();
            deleteMuch(server, everything().setFragment(fragment), client);
            await(
                    "the transfer has begun",
                    Duration.ofSeconds(20),
                    () -> counters(server).events() > 0);
            client.create(everything());
            long next = server.put("after", "v");
            assertThat(counters(server).events()).isLessThan(LARGE_KEYS / 4);

            client.readOn();
            int events = 0;
            for (boolean more = true; more; ) {
                var response = client.next();
                assertThat(response.getEventsList())
                        .isNotEmpty()
                        .allMatch(event -> event.getPrevKv().getValue().size() == 50_000);
                events += response.getEventsCount();
                more = response.getFragment();
                assertThat(more).isEqualTo(fragment && events < LARGE_KEYS);
            }
            assertThat(events).isEqualTo(LARGE_KEYS);
            assertThat(client.next().getCreated()).isTrue();
            assertEvents(client, next, 1);
            assertThat(server.past.openReads).hasValue(0);
        }
    }

    @Test
    void aClientThatStallsInALargeRevisionIsResetAndReleasesTheStore() throws Exception {
        try (var server = WatchTestServer.startImpatient()) {
            var stalled = server.openWithoutReading();
            deleteMuch(server, everything(), stalled);
            await(
                    "its stream and its read are closed",
                    Duration.ofSeconds(20),
                    () -> counters(server).streams() == 0 && server.past.openReads.get() == 0);
            stalled.read();
            assertThat(stalled.end().getCode()).isEqualTo(Status.Code.INTERNAL);
        }
    }

    private static WatchCounters counters(WatchTestServer server) {
        return server.loop.turns().counters();
    }

    @Test
    void aWatcherHalfAMillionRevisionsBehindCatchesUpWhileOthersFollow() throws Exception {
        int past = 500_000;
        try (var server = WatchTestServer.startWithPast(past)) {
            var late = server.open();
            late.create(everything().setStartRevision(2));
            late.next();
            var live = server.open();
            live.create(everything());
            live.next();
            for (int i = 0; i < 2000; i++) {
                server.put("k", "v");
            }
            assertEvents(live, past + 2, 2000);
            assertEvents(late, 2, past + 2000);
        }
    }

    @Test
    void aStalledWatcherThatMeetsACompactionIsCancelled() throws Exception {
        try (var server = WatchTestServer.start()) {
            var stalled = server.openWithoutReading();
            stalled.create(everything());
            stalled.read();
            stalled.next();
            for (int i = 0; i < 10_000; i++) {
                server.put("k", "v".repeat(1000));
            }
            server.past.compact(10_000);
            stalled.readOn();
            var message = stalled.next();
            while (message.getEventsCount() > 0) {
                message = stalled.next();
            }
            assertThat(message.getCanceled()).isTrue();
            assertThat(message.getCompactRevision()).isEqualTo(10_000);
            assertThat(message.getHeader().getRevision()).isZero();
        }
    }

    /// A progress request gets its response once all watchers of the stream are synced.
    private static void assertInStep(WatchTestClient client) throws InterruptedException {
        client.progress();
        assertThat(client.next().getWatchId()).isEqualTo(-1);
    }

    private static void assertEvents(WatchTestClient client, long from, int count) throws InterruptedException {
        long revision = from;
        while (revision < from + count) {
            for (var event : client.next().getEventsList()) {
                assertThat(event.getKv().getModRevision()).isEqualTo(revision);
                revision++;
            }
        }
        assertThat(revision).isEqualTo(from + count);
    }
}

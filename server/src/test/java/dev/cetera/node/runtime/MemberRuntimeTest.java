package dev.cetera.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.config.Clustering;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.LockedException;
import dev.cetera.logs.LogLines;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Settings;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.schema.KeyValue;
import dev.cetera.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberRuntimeTest {
    @TempDir
    Path dir;

    private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();

    private MemberRuntime start(Disk disk, Path dataDir) throws Exception {
        return start(disk, dataDir, PeerClient.NONE, Clustering.DEFAULTS);
    }

    private MemberRuntime start(Disk disk, Path dataDir, PeerClient peerClient, Clustering clustering)
            throws Exception {
        return start(
                disk,
                dataDir,
                peerClient,
                clustering,
                Settings.DEFAULTS.config().tickMillis());
    }

    private MemberRuntime start(Disk disk, Path dataDir, PeerClient peerClient, Clustering clustering, int tickMillis)
            throws Exception {
        var from = Settings.DEFAULTS.config();
        var config = new MemberConfig(
                from.name(),
                dataDir,
                null,
                from.clientUrls(),
                from.peerUrls(),
                from.initialCluster(),
                from.clusterToken(),
                tickMillis,
                from.electionTicks(),
                true,
                from.snapshotCount(),
                5,
                5,
                0,
                1_500_000,
                clustering,
                from.retention(),
                from.shrinking(),
                from.settings());
        var around = NodeEnvironment.of(
                TimeSource.system(),
                RaftTransport.NONE,
                peerClient,
                new Metrics(Metrics.Detail.BASIC),
                1,
                fatal::complete);
        var member = MemberRuntime.start(disk, config, _ -> {}, around);
        member.published().get(60, TimeUnit.SECONDS);
        return member;
    }

    private static <T> CompletableFuture<T> future(java.util.function.Consumer<Callback<T>> operation) {
        var future = new CompletableFuture<T>();
        operation.accept(new Callback<>() {
            @Override
            public void done(T value) {
                future.complete(value);
            }

            @Override
            public void refused(Refusal why) {
                future.completeExceptionally(new IllegalStateException(why.name()));
            }
        });
        return future;
    }

    private static CompletableFuture<PutResponse> put(MemberRuntime member, String key) {
        var request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("value"))
                .build();
        return future(callback -> member.node().put(request, callback));
    }

    private static RawRangeResponse get(MemberRuntime member, String key) throws Exception {
        var request =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return MemberRuntimeTest.<RawRangeResponse>future(
                        callback -> member.node().range(request, callback))
                .get(60, TimeUnit.SECONDS);
    }

    @Test
    void whatWasPutIsThereAfterAStop() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            assertThat(put(member, "a").get(60, TimeUnit.SECONDS).getHeader().getRevision())
                    .isEqualTo(2);
        }
        try (var again = start(Disk.real(), dir)) {
            assertThat(get(again, "a").kvs()).hasSize(1);
            assertThat(again.node().revision()).isEqualTo(2);
        }
        assertThat(fatal).isNotDone();
    }

    /// All keys in order.
    private static RawRangeResponse list(MemberRuntime member, RangeRequest.Builder how) throws Exception {
        var all = ByteString.copyFrom(new byte[1]);
        var request = how.setKey(all).setRangeEnd(all).build();
        return MemberRuntimeTest.<RawRangeResponse>future(
                        callback -> member.node().range(request, callback))
                .get(60, TimeUnit.SECONDS);
    }

    private static void fill(MemberRuntime member, String value) throws Exception {
        for (int i = 0; i < 40; i++) {
            var request = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k" + (10 + i)))
                    .setValue(ByteString.copyFromUtf8(value.repeat(10_000)))
                    .build();
            MemberRuntimeTest.<PutResponse>future(callback -> member.node().put(request, callback))
                    .get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void aLongListIsReadPieceByPieceAsItWasWhenItWasBegun() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            fill(member, "a");
            var begun = list(member, RangeRequest.newBuilder());
            var list = Objects.requireNonNull(begun.rest());
            assertThat(begun.kvs()).isEmpty();
            assertThat(begun.number()).isEqualTo(40);
            assertThat(begun.count()).isEqualTo(40);
            assertThat(list.bytes()).isBetween(400_000L, 410_000L);
            fill(member, "b");
            var compaction = CompactionRequest.newBuilder()
                    .setRevision(81)
                    .setPhysical(true)
                    .build();
            MemberRuntimeTest.<CompactionResponse>future(
                            callback -> member.node().compact(compaction, callback))
                    .get(60, TimeUnit.SECONDS);
            for (int i = 0; i < 40; i++) {
                var piece = MemberRuntimeTest.<List<KeyValue>>future(callback -> list.next(1, callback))
                        .get(60, TimeUnit.SECONDS);
                assertThat(piece).hasSize(1);
                assertThat(piece.getFirst().key()).asString().isEqualTo("k" + (10 + i));
                assertThat(piece.getFirst().value()[0]).isEqualTo((byte) 'a');
            }
            assertThat(MemberRuntimeTest.<List<KeyValue>>future(callback -> list.next(1, callback))
                            .get(60, TimeUnit.SECONDS))
                    .isEmpty();
        }
    }

    @Test
    void aLongListIsShapedAsAShortOne() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            fill(member, "a");
            assertThat(list(member, RangeRequest.newBuilder().setKeysOnly(true)).kvs())
                    .hasSize(40)
                    .allSatisfy(kv -> assertThat(kv.value()).isEmpty());
            var limited = list(member, RangeRequest.newBuilder().setLimit(30));
            assertThat(limited.more()).isTrue();
            assertThat(limited.count()).isEqualTo(40);
            assertThat(limited.number()).isEqualTo(30);
            assertThat(list(member, RangeRequest.newBuilder().setMinModRevision(22))
                            .number())
                    .isEqualTo(20);
            Objects.requireNonNull(limited.rest()).close();
        }
    }

    @Test
    void theHashOfTheKeysAsTheyAreSaysOfWhichRevisionItIs() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            put(member, "a").get(60, TimeUnit.SECONDS);
            put(member, "b").get(60, TimeUnit.SECONDS);
            var hash = MemberRuntimeTest.<HashKVResponse>future(
                            callback -> member.node().hashKv(0, callback))
                    .get(60, TimeUnit.SECONDS);
            assertThat(hash.getHeader().getRevision()).isEqualTo(3);
        }
    }

    @Test
    void aSecondMemberOnTheDirectoryIsRefusedAndTheFirstGoesOn() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            assertThatThrownBy(() -> start(Disk.real(), dir)).isInstanceOf(LockedException.class);
            assertThat(put(member, "a").get(60, TimeUnit.SECONDS).getHeader().getRevision())
                    .isEqualTo(2);
        }
    }

    @Test
    void aMemberThatCannotBeginToRunLetsItsDirectoryGo() throws Exception {
        int tickMillis = 0; // the scheduler rejects it, after the loops have started
        assertThatThrownBy(() -> start(Disk.real(), dir, PeerClient.NONE, Clustering.DEFAULTS, tickMillis))
                .isInstanceOf(IllegalArgumentException.class);
        start(Disk.real(), dir).close();
    }

    @Test
    void aStoppedMemberRefusesEverything() throws Exception {
        var member = start(Disk.real(), dir);
        member.close();
        member.close();
        assertThat(put(member, "a"))
                .failsWithin(60, TimeUnit.SECONDS)
                .withThrowableThat()
                .withMessageContaining("STOPPED");
        assertThatThrownBy(() -> get(member, "a")).hasMessageContaining("STOPPED");
    }

    @Test
    void aFailedSyncStopsTheMemberAtOnceAndNothingIsAcknowledged() throws Exception {
        var disk = new FakeDisk(1);
        var member = start(disk, SteppedEngine.DATA);
        for (long operation = disk.operations() + 1; operation < disk.operations() + 20; operation++) {
            disk.failAt(operation, Fault.IO_ERROR);
        }
        var puts = List.of(put(member, "a"), put(member, "b"));

        assertThat(fatal).succeedsWithin(60, TimeUnit.SECONDS);
        for (var put : puts) {
            assertThat(put)
                    .failsWithin(60, TimeUnit.SECONDS)
                    .withThrowableThat()
                    .withMessageContaining("STOPPED");
        }
        assertThatThrownBy(() -> get(member, "a")).hasMessageContaining("STOPPED");
        member.close();
    }

    @Test
    void theKeysAreComparedBeforeAMemberThatHasSomeStarts() throws Exception {
        var disk = new FakeDisk(1);
        var checking = Clustering.DEFAULTS.withChecks(true, 0);
        try (var log = new LogLines("etcdserver")) {
            try (var member = start(disk, Path.of("/data"), PeerClient.NONE, checking)) {
                put(member, "key").get(60, TimeUnit.SECONDS);
            }
            assertThat(log.lines).noneMatch(line -> line.contains("corruption"));
            start(disk, Path.of("/data"), PeerClient.NONE, checking).close();
            assertThat(log.lines)
                    .anyMatch(line -> line.endsWith("starting initial corruption check with timeout 7s..."))
                    .anyMatch(line -> line.endsWith("succeeded on initial corruption checking: no corruption"));
        }
    }

    @Test
    void theLeaderComparesTheKeysFromTimeToTime() throws Exception {
        var checking = Clustering.DEFAULTS.withChecks(false, 20_000_000);
        var logger = Logger.getLogger("etcdserver");
        logger.setLevel(Level.FINE);
        try (var log = new LogLines("etcdserver");
                var member = start(new FakeDisk(1), Path.of("/data"), PeerClient.NONE, checking)) {
            assertThat(log.lines).contains("enabled corruption checking with 20ms interval");
            put(member, "key").get(60, TimeUnit.SECONDS);
            Await.await(
                    "two rounds",
                    Duration.ofSeconds(30),
                    () -> log.lines.stream()
                                    .filter("comparing the keys of all members"::equals)
                                    .count()
                            > 1);
            assertThat(member.node().alarms()).isEmpty();
        } finally {
            logger.setLevel(null);
        }
        assertThat(fatal).isNotDone();
    }
}

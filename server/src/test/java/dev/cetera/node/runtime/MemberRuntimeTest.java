package dev.cetera.node.runtime;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.physicalCompactionRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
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
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberRuntimeTest {
    @TempDir
    Path dir;

    private final CompletableFuture<Throwable> fatalError = new CompletableFuture<>();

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
        var defaults = Settings.DEFAULTS.config();
        var config = new MemberConfig(
                defaults.name(),
                dataDir,
                null,
                defaults.clientUrls(),
                defaults.peerUrls(),
                defaults.initialCluster(),
                defaults.clusterToken(),
                tickMillis,
                defaults.electionTicks(),
                true,
                defaults.snapshotCount(),
                5,
                5,
                0,
                1_500_000,
                clustering,
                defaults.retention(),
                defaults.shrinking(),
                defaults.settings());
        var environment = NodeEnvironment.of(
                TimeSource.system(),
                RaftTransport.NONE,
                peerClient,
                new Metrics(Metrics.Detail.BASIC),
                1,
                fatalError::complete);
        var member = MemberRuntime.start(disk, config, _ -> {}, environment);
        member.published().get(60, SECONDS);
        return member;
    }

    private static <T> CompletableFuture<T> future(java.util.function.Consumer<Callback<T>> operation) {
        var future = new CompletableFuture<T>();
        operation.accept(new Callback<>() {
            @Override
            public void onSuccess(T value) {
                future.complete(value);
            }

            @Override
            public void onError(Refusal refusal) {
                future.completeExceptionally(new IllegalStateException(refusal.name()));
            }
        });
        return future;
    }

    private static CompletableFuture<PutResponse> put(MemberRuntime member, String key) {
        var request = putRequest(copyFromUtf8(key), copyFromUtf8("value"));
        return future(callback -> member.node().put(request, callback));
    }

    private static RawRangeResponse get(MemberRuntime member, String key) throws Exception {
        var request = RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
        return MemberRuntimeTest.<RawRangeResponse>future(
                        callback -> member.node().range(request, callback))
                .get(60, SECONDS);
    }

    @Test
    void putSurvivesRestart() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            assertThat(put(member, "a").get(60, SECONDS).getHeader().getRevision())
                    .isEqualTo(2);
        }
        try (var restarted = start(Disk.real(), dir)) {
            assertThat(get(restarted, "a").kvs()).hasSize(1);
            assertThat(restarted.node().revision()).isEqualTo(2);
        }
        assertThat(fatalError).isNotDone();
    }

    /// All keys in order.
    private static RawRangeResponse rangeAll(MemberRuntime member, RangeRequest.Builder builder) throws Exception {
        var zeroKey = ByteString.copyFrom(new byte[1]);
        var request = builder.setKey(zeroKey).setRangeEnd(zeroKey).build();
        return MemberRuntimeTest.<RawRangeResponse>future(
                        callback -> member.node().range(request, callback))
                .get(60, SECONDS);
    }

    private static void fill(MemberRuntime member, String value) throws Exception {
        for (int i = 0; i < 40; i++) {
            var request = putRequest(copyFromUtf8("k" + (10 + i)), copyFromUtf8(value.repeat(10_000)));
            MemberRuntimeTest.<PutResponse>future(callback -> member.node().put(request, callback))
                    .get(60, SECONDS);
        }
    }

    @Test
    void streamedRangeKeepsItsRevisionAcrossWritesAndCompaction() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            fill(member, "a");
            var response = rangeAll(member, RangeRequest.newBuilder());
            var stream = Objects.requireNonNull(response.stream());
            assertThat(response.kvs()).isEmpty();
            assertThat(response.kvCount()).isEqualTo(40);
            assertThat(response.count()).isEqualTo(40);
            assertThat(stream.bytes()).isBetween(400_000L, 410_000L);
            fill(member, "b");
            var compaction = physicalCompactionRequest(81);
            MemberRuntimeTest.<CompactionResponse>future(
                            callback -> member.node().compact(compaction, callback))
                    .get(60, SECONDS);
            for (int i = 0; i < 40; i++) {
                var chunk = MemberRuntimeTest.<List<KeyValue>>future(callback -> stream.readNext(1, callback))
                        .get(60, SECONDS);
                assertThat(chunk).hasSize(1);
                assertThat(chunk.getFirst().key()).asString().isEqualTo("k" + (10 + i));
                assertThat(chunk.getFirst().value()[0]).isEqualTo((byte) 'a');
            }
            assertThat(MemberRuntimeTest.<List<KeyValue>>future(callback -> stream.readNext(1, callback))
                            .get(60, SECONDS))
                    .isEmpty();
        }
    }

    @Test
    void streamedRangeHonorsKeysOnlyLimitAndFilters() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            fill(member, "a");
            assertThat(rangeAll(member, RangeRequest.newBuilder().setKeysOnly(true))
                            .kvs())
                    .hasSize(40)
                    .allSatisfy(kv -> assertThat(kv.value()).isEmpty());
            var limited = rangeAll(member, RangeRequest.newBuilder().setLimit(30));
            assertThat(limited.more()).isTrue();
            assertThat(limited.count()).isEqualTo(40);
            assertThat(limited.kvCount()).isEqualTo(30);
            assertThat(rangeAll(member, RangeRequest.newBuilder().setMinModRevision(22))
                            .kvCount())
                    .isEqualTo(20);
            Objects.requireNonNull(limited.stream()).close();
        }
    }

    @Test
    void hashKvAtRevisionZeroReportsCurrentRevision() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            put(member, "a").get(60, SECONDS);
            put(member, "b").get(60, SECONDS);
            var hash = MemberRuntimeTest.<HashKVResponse>future(
                            callback -> member.node().hashKv(0, callback))
                    .get(60, SECONDS);
            assertThat(hash.getHeader().getRevision()).isEqualTo(3);
        }
    }

    @Test
    void secondMemberOnLockedDataDirFailsAndFirstKeepsServing() throws Exception {
        try (var member = start(Disk.real(), dir)) {
            assertThatThrownBy(() -> start(Disk.real(), dir)).isInstanceOf(LockedException.class);
            assertThat(put(member, "a").get(60, SECONDS).getHeader().getRevision())
                    .isEqualTo(2);
        }
    }

    @Test
    void failedStartReleasesDataDirLock() throws Exception {
        int tickMillis = 0; // the scheduler rejects it, after the loops have started
        assertThatThrownBy(() -> start(Disk.real(), dir, PeerClient.NONE, Clustering.DEFAULTS, tickMillis))
                .isInstanceOf(IllegalArgumentException.class);
        start(Disk.real(), dir).close();
    }

    @Test
    void closedMemberFailsRequestsWithStopped() throws Exception {
        var member = start(Disk.real(), dir);
        member.close();
        member.close();
        assertThat(put(member, "a"))
                .failsWithin(60, SECONDS)
                .withThrowableThat()
                .withMessageContaining("STOPPED");
        assertThatThrownBy(() -> get(member, "a")).hasMessageContaining("STOPPED");
    }

    @Test
    void aFailedSyncStopsTheMemberAtOnceAndNothingIsAcknowledged() throws Exception {
        var disk = new FakeDisk(1);
        var member = start(disk, SteppedEngine.DATA_DIR);
        for (long operation = disk.operations() + 1; operation < disk.operations() + 20; operation++) {
            disk.failAt(operation, Fault.IO_ERROR);
        }
        var puts = List.of(put(member, "a"), put(member, "b"));

        assertThat(fatalError).succeedsWithin(60, SECONDS);
        for (var put : puts) {
            assertThat(put).failsWithin(60, SECONDS).withThrowableThat().withMessageContaining("STOPPED");
        }
        assertThatThrownBy(() -> get(member, "a")).hasMessageContaining("STOPPED");
        member.close();
    }

    @Test
    void initialCorruptionCheckRunsOnlyOnRestart() throws Exception {
        var disk = new FakeDisk(1);
        var clustering = Clustering.DEFAULTS.withChecks(true, 0);
        try (var log = new LogLines("etcdserver")) {
            try (var member = start(disk, Path.of("/data"), PeerClient.NONE, clustering)) {
                put(member, "key").get(60, SECONDS);
            }
            assertThat(log.lines).noneMatch(line -> line.contains("corruption"));
            start(disk, Path.of("/data"), PeerClient.NONE, clustering).close();
            assertThat(log.lines)
                    .anyMatch(line -> line.endsWith("starting initial corruption check with timeout 7s..."))
                    .anyMatch(line -> line.endsWith("succeeded on initial corruption checking: no corruption"));
        }
    }

    @Test
    void leaderRunsPeriodicCorruptionCheck() throws Exception {
        var clustering = Clustering.DEFAULTS.withChecks(false, 20_000_000);
        var logger = Logger.getLogger("etcdserver");
        logger.setLevel(Level.FINE);
        try (var log = new LogLines("etcdserver");
                var member = start(new FakeDisk(1), Path.of("/data"), PeerClient.NONE, clustering)) {
            assertThat(log.lines).contains("enabled corruption checking with 20ms interval");
            put(member, "key").get(60, SECONDS);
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
        assertThat(fatalError).isNotDone();
    }
}

package dev.cetera.embed;

import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.config.Config;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.LogLines;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TuningTest {
    @TempDir
    private Path dir;

    private static Tuning tuning(String... flags) {
        return new Tuning(Config.ofFlags(flags).settings());
    }

    private static long put(RunningMember member, ByteString value) {
        var request =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setValue(value);
        return KVGrpc.newBlockingStub(member.channel())
                .put(request.build())
                .getHeader()
                .getRevision();
    }

    private Path backend() {
        return dir.resolve("member/snap/db");
    }

    private String backendText() throws IOException {
        return Files.readString(backend(), ISO_8859_1);
    }

    private static long countSyncs(Tuning tuning) throws IOException {
        var fake = new FakeDisk(1);
        var disk = tuning.disk(fake);
        try (var file = disk.open(Path.of("/f"), OpenMode.CREATE)) {
            file.sync();
        }
        disk.syncDirectory(Path.of("/"));
        return fake.syncs();
    }

    @Test
    void fsyncIsSkippedOnlyWithUnsafeNoFsync() throws IOException {
        assertThat(countSyncs(tuning())).isEqualTo(2);
        assertThat(countSyncs(tuning("--unsafe-no-fsync"))).isZero();
    }

    private static long lockedKibibytes() throws IOException {
        var line = Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(statusLine -> statusLine.startsWith("VmLck"))
                .findFirst();
        return Long.parseLong(line.orElseThrow().replaceAll("\\D", ""));
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "memory is locked only on Linux")
    void memoryMlockLocksAMappingUntilItIsUnmapped() throws IOException {
        long lockedBefore = lockedKibibytes();
        var path = Files.write(dir.resolve("f"), new byte[16384]);
        try (var file = tuning("--memory-mlock").disk(Disk.real()).open(path, OpenMode.READ);
                var arena = Arena.ofConfined()) {
            var _ = file.map(16384, arena);
            assertThat(lockedKibibytes()).isGreaterThan(lockedBefore);
        }
        assertThat(lockedKibibytes()).isEqualTo(lockedBefore);
    }

    private NodeEnvironment tunedEnvironment(String... flags) {
        return tuning(flags)
                .environment(NodeEnvironment.of(
                        TimeSource.system(),
                        RaftTransport.NONE,
                        PeerClient.NONE,
                        new Metrics(Metrics.Detail.BASIC),
                        1,
                        _ -> {}));
    }

    @ParameterizedTest
    @CsvSource({"0s, 16", "1ns, 16", "10ms, 16", "50ms, 3", "1s, 1"})
    void longerPausesShortenTheRoundsOfACompaction(String pause, int steps) {
        assertThat(tunedEnvironment("--compaction-sleep-interval=" + pause)
                        .limits()
                        .state()
                        .store()
                        .compactionRoundSteps())
                .isEqualTo(steps);
    }

    @Test
    void catchUpEntriesAndCompactionBatchLimitAreApplied() {
        var tuned = tunedEnvironment("--snapshot-catchup-entries=7", "--compaction-batch-limit=9");
        assertThat(tuned.logLimits().catchUpEntries()).isEqualTo(7);
        assertThat(tuned.limits().state().store().compactionBatchRevisions()).isEqualTo(9);
    }

    @Test
    void backendBatchLimitTriggersCommitAndBcryptCostIsApplied() throws Exception {
        try (var member =
                new RunningMember(dir, "--backend-batch-interval=1h", "--backend-batch-limit=1", "--bcrypt-cost=5")) {
            var _ = AuthGrpc.newBlockingStub(member.channel()).userAdd(userAddRequest("u", "p"));
            Await.await("the hash", Duration.ofSeconds(30), () -> backendText().contains("$2a$05$"));
        }
    }

    @Test
    void requestsAboveTheWarningDurationsAreLogged() throws Exception {
        try (var applyLog = new LogLines("etcdserver");
                var rpcLog = new LogLines("etcdserver/api/v3rpc");
                var member = new RunningMember(
                        dir, "--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns")) {
            put(member, ByteString.copyFromUtf8("secret"));
            assertThat(applyLog.lines).anyMatch(line -> line.contains("took too long"));
            assertThat(rpcLog.lines)
                    .singleElement()
                    .asString()
                    .contains("/etcdserverpb.KV/Put")
                    .doesNotContain("secret");
        }
    }

    @Test
    void theBackendIsDefragmentedAtStartupFromTheThreshold() throws Exception {
        try (var member = new RunningMember(dir, "--online-defrag=false")) {
            for (int i = 0; i < 3; i++) {
                put(member, ByteString.copyFrom(new byte[1 << 20]));
            }
            var compaction = CompactionRequest.newBuilder()
                    .setRevision(put(member, ByteString.EMPTY))
                    .setPhysical(true);
            var _ = KVGrpc.newBlockingStub(member.channel()).compact(compaction.build());
        }
        long size = Files.size(backend());
        new RunningMember(dir, "--online-defrag=false", "--bootstrap-defrag-threshold-megabytes=50").close();
        assertThat(backend()).hasSize(size);
        new RunningMember(dir, "--online-defrag=false", "--bootstrap-defrag-threshold-megabytes=2").close();
        assertThat(Files.size(backend())).isLessThan(size / 2);
    }
}

package dev.cetera.embed;

import static dev.cetera.embed.Requests.asUser;
import static dev.cetera.embed.Requests.delete;
import static dev.cetera.embed.Requests.enableAuth;
import static dev.cetera.embed.Requests.get;
import static dev.cetera.embed.Requests.http;
import static dev.cetera.embed.Requests.nestedTxn;
import static dev.cetera.embed.Requests.put;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.ceterapb.Load;
import dev.cetera.api.ceterapb.PrefixLoad;
import dev.cetera.api.ceterapb.TopRequest;
import dev.cetera.api.ceterapb.UsageGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.config.Config;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `--limits-file` on a real member.
class LimitsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path dir;

    private Path writeLimitsFile(String entries) throws IOException {
        return Files.writeString(dir.resolve("limits.yml"), "limits: [" + entries + "]");
    }

    private RunningMember start(String entries) throws Exception {
        return new RunningMember(
                dir.resolve("data"),
                "--limits-file=" + writeLimitsFile(entries),
                "--bcrypt-cost=4",
                "--election-timeout=500");
    }

    private static void assertLimitExceeded(ThrowingCallable call, String limit) {
        assertThatThrownBy(call).isInstanceOfSatisfying(StatusRuntimeException.class, e -> {
            assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            assertThat(e.getStatus().getDescription()).startsWith("etcdserver: limit exceeded: " + limit);
        });
    }

    /// Returns the value of the first sample whose line starts with `name` and contains `label`, or -1.
    private static long metric(RunningMember member, String name, String label) throws IOException {
        return http(member, "GET /metrics", "")
                .lines()
                .filter(line -> line.startsWith(name) && line.contains(label))
                .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
                .findFirst()
                .orElse(-1);
    }

    @Test
    void fullPrefixQuotaRejectsOnlyGrowthOnEveryApi() throws Exception {
        try (var member = start("{prefix: /q/, max-bytes: 28}, {prefix: /k/, max-keys: 1}")) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            var _ = kv.put(put("/q/a", "1234567890"));
            assertLimitExceeded(
                    () -> kv.txn(nestedTxn(put("/q/b", "12345"), put("/q/c", "12345"))), "max-bytes 28 for");
            var _ = kv.put(put("/q/b", "1234567890"));

            assertLimitExceeded(() -> kv.put(put("/q/a", "12345678901")), "max-bytes 28 for prefix \"/q/\"");
            assertLimitExceeded(
                    () -> LockGrpc.newBlockingStub(member.channel())
                            .lock(LockRequest.newBuilder()
                                    .setName(bytes("/q/lock"))
                                    .build()),
                    "max-bytes");
            assertThat(http(member, "POST /v3beta/kv/put", "{\"key\":\"L3EvYw==\"}"))
                    .contains("limit exceeded");
            assertThat(metric(member, "cetera_limit_refusals_total", "max-bytes"))
                    .isEqualTo(4);
            var _ = kv.put(put("/q/a", "same-size!"));
            var _ = kv.put(put("/q", "outside of the prefix"));
            var _ = kv.deleteRange(delete("/q/a", ""));
            var _ = kv.put(put("/q/c", "1234567890"));

            var _ = kv.put(put("/k/a", ""));
            var _ = kv.put(put("/k/a", "larger"));
            assertLimitExceeded(() -> kv.txn(nestedTxn(put("/k/b", ""))), "max-keys 1");
        }
    }

    @Test
    void quotaUsageIsExactWhenAddedDuringWritesAndAfterRestart() throws Exception {
        var quota = "{prefix: /q/, max-bytes: 1GiB, max-keys: 100000}";
        try (var member = start("")) {
            var stop = new AtomicBoolean();
            var writer = CompletableFuture.runAsync(() -> writeAtRandom(member, stop), Thread::startVirtualThread);
            var kv = KVGrpc.newBlockingStub(member.channel());
            await("some writes", TIMEOUT, () -> kv.range(get("x")).getHeader().getRevision() > 100);
            writeLimitsFile(quota);
            await("the limit is loaded", TIMEOUT, () -> metric(member, "cetera_limit_used", "max-keys") >= 0);
            long loadRevision = kv.range(get("x")).getHeader().getRevision();
            await("more writes", TIMEOUT, () -> kv.range(get("x")).getHeader().getRevision() > loadRevision + 200);
            stop.set(true);
            writer.join();
            awaitExactUsage(member);
        }
        try (var member = start(quota)) {
            awaitExactUsage(member);
        }
    }

    private static void writeAtRandom(RunningMember member, AtomicBoolean stop) {
        var kv = KVGrpc.newBlockingStub(member.channel());
        var leases = LeaseGrpc.newBlockingStub(member.channel());
        var random = new Random(1);
        var _ = kv.put(put("/q/kept", "value"));
        while (!stop.get()) {
            var key = (random.nextInt(4) == 0 ? "/p/" : "/q/") + random.nextInt(100);
            var request = put(key, "v".repeat(random.nextInt(300)));
            switch (random.nextInt(8)) {
                case 0 -> {
                    var _ = kv.deleteRange(delete(key, key + "9"));
                }
                case 1 -> {
                    long lease = leases.leaseGrant(
                                    LeaseGrantRequest.newBuilder().setTTL(60).build())
                            .getID();
                    var _ = kv.put(request.toBuilder().setLease(lease).build());
                    var _ = leases.leaseRevoke(
                            LeaseRevokeRequest.newBuilder().setID(lease).build());
                }
                default -> {
                    var _ = kv.txn(nestedTxn(request, put(key + "-twin", "v")));
                }
            }
        }
    }

    private static void awaitExactUsage(RunningMember member) {
        var kvs = KVGrpc.newBlockingStub(member.channel())
                .range(get("/q/").toBuilder().setRangeEnd(bytes("/q0")).build())
                .getKvsList();
        long size = kvs.stream()
                .mapToLong(kv -> kv.getKey().size() + kv.getValue().size())
                .sum();
        await(
                kvs.size() + " keys of " + size + " bytes",
                TIMEOUT,
                () -> metric(member, "cetera_limit_used", "max-keys") == kvs.size()
                        && metric(member, "cetera_limit_used", "max-bytes") == size);
    }

    @Test
    void rateLimitsApplyPerUserAndExemptWritesThatFreeSpace() throws Exception {
        try (var member = start("{user: batch, writes-per-second: 0, read-bytes-per-second: 1}")) {
            enableAuth(member.channel(), "root", "batch");
            var root = KVGrpc.newBlockingStub(asUser(member.channel(), "root"));
            var channel = asUser(member.channel(), "batch");
            var batch = KVGrpc.newBlockingStub(channel);
            var _ = root.put(put("key", "v".repeat(1000)));

            assertLimitExceeded(() -> batch.put(put("other", "")), "writes-per-second 0 for user \"batch\"");
            assertLimitExceeded(
                    () -> LeaseGrpc.newBlockingStub(channel)
                            .leaseGrant(
                                    LeaseGrantRequest.newBuilder().setTTL(60).build()),
                    "writes-per-second");
            assertThat(batch.range(get("key")).getCount()).isEqualTo(1);
            assertLimitExceeded(() -> batch.range(get("key")), "read-bytes-per-second 1");
            assertThat(root.range(get("key")).getCount()).isEqualTo(1);
            var _ = batch.txn(nestedTxn(put("key", "smaller")));
            assertThat(batch.deleteRange(delete("key", "")).getDeleted()).isEqualTo(1);
        }
    }

    @Test
    void permissionDeniedTakesPrecedenceOverLimitExceeded() throws Exception {
        try (var member = start("{prefix: /q/, max-keys: 0}")) {
            enableAuth(member.channel(), "root");

            assertThatThrownBy(() -> KVGrpc.newBlockingStub(asUser(member.channel(), "guest"))
                            .put(put("/q/a", "")))
                    .hasMessageContaining("permission denied");
        }
    }

    @Test
    void invalidLimitsFileFailsStartupAndIsIgnoredOnReload() throws Exception {
        var config = Config.ofFlags(
                "--data-dir=" + dir.resolve("data"),
                "--limits-file=" + writeLimitsFile("{prefix: a}"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0");
        assertThatThrownBy(() -> Cetera.start(config, _ -> {})).hasMessageContaining("line 1: the entry needs");
        assertThat(dir.resolve("data")).doesNotExist();

        try (var member = start("{address: 127.0.0.1, writes-per-second: 0}")) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            writeLimitsFile("{address: 127.0.0.1}");
            await("the reload fails", TIMEOUT, () -> metric(member, "cetera_limits_file_valid", "") == 0);
            assertLimitExceeded(() -> kv.put(put("key", "")), "writes-per-second 0 for address 127.0.0.1");
            assertThat(http(member, "POST /v3beta/kv/put", "{\"key\":\"a2V5\"}"))
                    .contains("limit exceeded");

            writeLimitsFile("");
            await("the reload works", TIMEOUT, () -> metric(member, "cetera_limits_file_valid", "") == 1);
            var _ = kv.put(put("key", ""));
        }
    }

    @ParameterizedTest
    @CsvSource({"2000, false", "2000, true", "1000000, false", "1000000, true"})
    void aReadIsChargedOnlyToThePrefixesOfItsKeys(int valueBytes, boolean inTransaction) throws Exception {
        try (var member =
                start("{prefix: /small/, read-bytes-per-second: 100}, {prefix: /large/, read-bytes-per-second: 1}")) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            var _ = kv.put(put("/small/a", "1"));
            for (var key : List.of("/large/a", "/large/b", "/large/c")) {
                var _ = kv.put(put(key, "v".repeat(valueBytes)));
            }
            var rangeAll = get("/").toBuilder().setRangeEnd(bytes("0")).build();
            var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(rangeAll));
            var read = inTransaction ? kv.txn(txn.build()).getResponses(0).getResponseRange() : kv.range(rangeAll);

            assertThat(read.getKvsCount()).isEqualTo(4);
            assertThat(kv.range(get("/small/a")).getCount()).isOne();
            assertLimitExceeded(() -> kv.range(get("/large/a")), "read-bytes-per-second 1 for");
            assertThat(kv.range(rangeAll.toBuilder().setCountOnly(true).build()).getCount())
                    .isEqualTo(4);
        }
    }

    @Test
    void v2KeysShareTheQuotasAndRatesOfTheirPrefix() throws Exception {
        var limits =
                "{prefix: /q/, max-keys: 2}, {prefix: /w/, writes-per-second: 0}, {prefix: /r/, read-bytes-per-second: 1}";
        try (var member = start(limits)) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            var _ = kv.put(put("/q/v3", ""));
            assertThat(http(member, "PUT /v2/keys/q/_hidden?value=1", "")).startsWith("HTTP/1.1 201");
            for (var request : List.of("PUT /v2/keys/q/b", "PUT /v2/keys/q/b?dir=true", "POST /v2/keys/q")) {
                assertThat(http(member, request, "")).startsWith("HTTP/1.1 429").contains("limit exceeded: max-keys 2");
            }
            assertLimitExceeded(() -> kv.put(put("/q/b", "")), "max-keys 2");
            assertThat(http(member, "PUT /v2/keys/q/_hidden?value=22", "")).startsWith("HTTP/1.1 200");

            assertThat(http(member, "PUT /v2/keys/w/a?value=1", "")).startsWith("HTTP/1.1 429");

            assertThat(http(member, "PUT /v2/keys/r/a?value=" + "v".repeat(1000), ""))
                    .startsWith("HTTP/1.1 201");
            assertThat(http(member, "GET /v2/keys/?recursive=true", "")).startsWith("HTTP/1.1 200");
            assertThat(http(member, "GET /v2/keys/r/a", "")).startsWith("HTTP/1.1 429");
            assertThat(http(member, "GET /v2/keys/r", "")).startsWith("HTTP/1.1 429");
            assertThat(http(member, "GET /v2/keys/q", "")).startsWith("HTTP/1.1 200");
            assertThat(http(member, "GET /v2/keys/r/a?wait=true&waitIndex=1", ""))
                    .contains("vvv");

            var top = UsageGrpc.newBlockingStub(member.channel()).top(TopRequest.getDefaultInstance());
            assertThat(top.getPrefixesList())
                    .filteredOn(prefixLoad -> prefixLoad.getPrefix().equals(bytes("/r/")))
                    .singleElement()
                    .extracting(PrefixLoad::getLoad)
                    .returns(3L, Load::getRequests)
                    .returns(1004L, Load::getWrittenBytes)
                    .returns(2008L, Load::getReadBytes)
                    .returns(1L, Load::getWatchEvents);
        }
        try (var member = start(limits)) {
            await("both stores are measured", TIMEOUT, () -> metric(member, "cetera_limit_used", "max-keys") == 2);
            assertThat(http(member, "DELETE /v2/keys/q?recursive=true", "")).startsWith("HTTP/1.1 200");
            await("the directory is gone", TIMEOUT, () -> metric(member, "cetera_limit_used", "max-keys") == 1);
        }
    }
}

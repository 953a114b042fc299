package dev.cetera.lab.interop.memory;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Many clients at once move more data than the budgets of a small heap hold. Requests wait instead of failing.
@Tag("interop")
class ConcurrentLargeValuesInteropTest {
    private static final int CLIENTS = 48;
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final ByteString VALUE = ByteString.copyFrom(new byte[1_000_000]);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member;

    @BeforeEach
    void start() throws IOException {
        member = scope.closing(Cluster.of(scope.directory(), 1))
                .start(List.of(Program.underTest().withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx256m"))))
                .member(0);
    }

    private static void runConcurrently(IntFunction<Callable<Object>> client) throws Exception {
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var result : executor.invokeAll(
                    IntStream.range(0, CLIENTS).mapToObj(client).toList())) {
                var _ = result.get();
            }
        }
    }

    private void assertNoRefusals() throws Exception {
        assertThat(member.get("/metrics").body().lines())
                .filteredOn(line -> line.startsWith("cetera_memory_budget_refusals_total"))
                .isNotEmpty()
                .allMatch(line -> line.endsWith(" 0"));
    }

    @Test
    void concurrentLargeGrpcRequestsAllSucceedOnASmallHeap() throws Exception {
        var connections = Stream.generate(() -> scope.closing(new RawConnection(member)))
                .limit(CLIENTS)
                .toList();
        var put = putRequest(KEY, VALUE);
        var range = RangeRequest.newBuilder().setKey(KEY).build();

        runConcurrently(i -> () -> connections.get(i).kv(Cluster.WAIT_TIMEOUT).put(put));
        runConcurrently(
                _ -> () -> connections.getFirst().kv(Cluster.WAIT_TIMEOUT).put(put));
        runConcurrently(i -> () -> assertThat(
                        connections.get(i).kv(Cluster.WAIT_TIMEOUT).range(range).getKvsList())
                .allMatch(kv -> kv.getValue().equals(VALUE))
                .hasSize(1));

        assertNoRefusals();
    }

    private HttpRequest post(String method, String json) {
        return HttpRequest.newBuilder(URI.create(member.endpoint() + "/v3beta/kv/" + method))
                .timeout(Cluster.WAIT_TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofByteArray(json.getBytes(StandardCharsets.US_ASCII)))
                .build();
    }

    @Test
    @Tag("release")
    void concurrentLargeGatewayRequestsAllSucceedOnASmallHeap() throws Exception {
        String json =
                "{\"key\":\"YQ==\",\"value\":\"" + Base64.getEncoder().encodeToString(VALUE.toByteArray()) + "\"}";
        var put = post("put", json);
        var range = post("range", "{\"key\":\"YQ==\"}");
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            runConcurrently(_ -> () ->
                    assertThat(http.send(put, BodyHandlers.ofString()).body()).contains("\"revision\""));
            runConcurrently(_ -> () -> assertThat(
                            http.send(range, BodyHandlers.ofByteArray()).body().length)
                    .isGreaterThan(json.length()));
        }
        assertNoRefusals();
    }
}

package dev.cetera.lab.interop.memory;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The heap plan's budget for connections, filled with TLS connections that have carried records of the largest size.
@Tag("interop")
@Tag("release")
class HeapPlanTlsInteropTest {
    private static final String USED_BYTES = "cetera_memory_budget_used_bytes{budget=\"connections\"} ";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final TestCa ca = new TestCa(scope.directory(), "ca");
    private final List<ManagedChannel> channels = new ArrayList<>();

    @AfterEach
    void disconnect() {
        channels.forEach(ManagedChannel::shutdownNow);
        channels.clear();
    }

    @Test
    void connectionsWithTheirOwnCertificatesHoldWhatTheBudgetCounts() throws Exception {
        // The JDK's cache of parsed certificates has soft references.
        var member = start("-Xmx256m -XX:SoftRefLRUPolicyMSPerMB=0");
        int count = 150;
        for (int i = 0; i < count; i++) {
            connectAndPut(member, certificate("client" + i).forGrpc());
        }
        long counted = countedBytes(member);
        long live = liveBytes(member);

        disconnect();

        Await.await("the connections have closed", WAIT_TIMEOUT, () -> countedBytes(member) < counted / 20);
        long countedEach = (counted - countedBytes(member)) / count;
        long heldEach = (live - liveBytes(member)) / count;
        System.out.println("a connection holds " + heldEach + " bytes, and counts as " + countedEach);
        assertThat(heldEach).isBetween(countedEach * 3 / 4, countedEach * 11 / 10);
    }

    /// That is the heap for a container of 256 MiB, whose limit is 1,776 connections.
    @Test
    void aHeapOf96MibServesAsManyConnectionsAsItAccepts() throws Exception {
        var member = start("-Xmx96m");
        var context = certificate("client").forGrpc();

        for (int i = 0; i < 1750; i++) {
            connectAndPut(member, context);
        }

        assertThat(countedBytes(member)).isGreaterThan(1750L * (16 << 10));
        assertThat(member.isHealthy()).isTrue();
    }

    private Member start(String javaOptions) throws Exception {
        return scope.closing(Member.create(scope.directory(), "m", certificate("member")))
                .start(Program.asShipped().withEnvironment(Map.of("CETERA_JAVA_OPTS", javaOptions)));
    }

    private ClusterTls certificate(String name) {
        var files = ca.sign(name, CertificateSpec.of(name, "IP:127.0.0.1"));
        return new ClusterTls(ca.file(), files.certificate(), files.key());
    }

    /// The two sizes make a buffer that doubles its capacity grow the most. The responses have the previous value.
    private void connectAndPut(Member member, SslContext context) {
        var endpoint = URI.create(member.endpoint());
        var channel = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                .sslContext(context)
                .build();
        channels.add(channel);
        for (int size : new int[] {7900, 20_000}) {
            var _ = KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(WAIT_TIMEOUT)
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key"))
                            .setValue(ByteString.copyFrom(new byte[size]))
                            .setPrevKv(true)
                            .build());
        }
    }

    private static long countedBytes(Member member) throws IOException, InterruptedException {
        var line = member.get("/metrics")
                .body()
                .lines()
                .filter(candidate -> candidate.startsWith(USED_BYTES))
                .findFirst()
                .orElseThrow();
        return (long) Double.parseDouble(line.substring(USED_BYTES.length()));
    }

    /// Returns the total of a class histogram, which follows a full collection.
    private static long liveBytes(Member member) throws IOException {
        var jcmd = Path.of(System.getProperty("java.home"), "bin/jcmd").toString();
        try (var out = new ProcessBuilder(jcmd, String.valueOf(member.pid()), "GC.class_histogram")
                .redirectErrorStream(true)
                .start()
                .getInputStream()) {
            var histogram = new String(out.readAllBytes(), UTF_8).strip();
            return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
        }
    }
}

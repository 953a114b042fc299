package dev.cetera.lab.interop.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.cetera.config.Config;
import dev.cetera.embed.Cetera;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// etcd drops each demand that Cetera refuses, and the two remedies of a refusal have the same effect on both.
@Tag("interop")
class RefusalRemediesInteropTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @CsvSource({
        "http FILES CA, --client-cert-auth, https",
        "https --auto-tls, CA --client-cert-auth, FILES",
        "https FILES, --client-cert-allowed-hostname=app.test, CA"
    })
    void oneRemedyCompletesTheDemandAndTheOtherKeepsTheAccess(String rest, String demand, String completion)
            throws Exception {
        var refused = flags(rest + " " + demand);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFlags(refused.toArray(String[]::new)))
                .withMessageContaining("would be ignored");
        assertThat(etcdAdmitsAnyClient(refused)).isTrue();

        assertThat(etcdAdmitsAnyClient(flags(rest))).isTrue();
        assertThat(ceteraAdmitsAnyClient(flags(rest))).isTrue();

        var completed = rest + " " + demand + " " + completion;
        assertThat(etcdAdmitsAnyClient(flags(completed))).isFalse();
        assertThat(ceteraAdmitsAnyClient(flags(completed))).isFalse();
    }

    /// Returns the flags of a new member. The last has its client URL.
    private List<String> flags(String words) throws IOException {
        var directory = Files.createTempDirectory(scope.directory(), "member");
        var ca = new TestCa(directory, "ca");
        var own = ca.sign("own", CertificateSpec.of("own", "IP:127.0.0.1", "DNS:app.test"));
        var peerUrl = "http://127.0.0.1:" + LoopbackPorts.freePort();
        var flags = new ArrayList<>(List.of(
                "--name=m",
                "--data-dir=" + directory.resolve("data"),
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=m=" + peerUrl,
                "--heartbeat-interval=10",
                "--election-timeout=100"));
        for (var word : words.split(" ", -1)) {
            switch (word) {
                case "FILES" -> flags.addAll(List.of("--cert-file=" + own.certificate(), "--key-file=" + own.key()));
                case "CA" -> flags.add("--trusted-ca-file=" + ca.file());
                case "http", "https" -> {}
                default -> flags.add(word);
            }
        }
        var url = (words.contains("https") ? "https" : "http") + "://127.0.0.1:" + LoopbackPorts.freePort();
        flags.addAll(List.of("--advertise-client-urls=" + url, "--listen-client-urls=" + url));
        return flags;
    }

    private boolean etcdAdmitsAnyClient(List<String> flags) throws Exception {
        try (var member = Member.create(Files.createTempDirectory(scope.directory(), "etcd"), "m")) {
            member.launch(Program.etcd("3.7"), flags.toArray(String[]::new));
            Await.await("etcd serves", TIMEOUT, () -> member.logFrom(0).contains("serving client traffic"));
            return admitsAnyClient(flags);
        }
    }

    private static boolean ceteraAdmitsAnyClient(List<String> flags) throws Exception {
        var config = Config.ofFlags(flags.toArray(String[]::new));
        try (var member = Cetera.start(config, cause -> System.err.println("the member stopped: " + cause))) {
            member.awaitServing(TIMEOUT.toMillis());
            return admitsAnyClient(flags);
        }
    }

    private static boolean admitsAnyClient(List<String> flags) throws Exception {
        var context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        var request = HttpRequest.newBuilder(URI.create(flags.getLast().split("=", 2)[1] + "/version"))
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        try (var client = HttpClient.newBuilder().sslContext(context).build()) {
            return client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException _) {
            return false;
        }
    }
}

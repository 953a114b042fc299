package dev.cetera.lab.interop.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What images and scripts that were written for etcd 3.5 to 3.7 rely on.
@Tag("interop")
class DeploymentInteropTest {
    private static final Program CETERA = Program.underTest().withFlags("--initial-cluster-release=3.7");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void memberServesOnAUnixSocketAndToleratesEtcdVersionVariable() throws Exception {
        var socket = "unix://" + scope.directory().resolve("etcd.sock");
        try (var member = Member.create(scope.directory(), "m1")) {
            member.start(
                    CETERA.withEnvironment(Map.of("ETCD_VERSION", "v3.7.5")),
                    "--listen-client-urls=" + socket + "," + member.endpoint());
            try (var client = Client.connect(socket)) {
                assertThat(client.kv().put("key", "value").header().revision()).isEqualTo(2);
            }
        }
    }

    @Test
    void clientAvoidsALearnerAndClusterIdMismatchIsLogged() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(CETERA));
        var voter = cluster.member(0);
        var learner = cluster.addLearner("m2", voter).start(CETERA);
        assertThat(learner.logFrom(0)).contains("\"msg\":\"established TCP streaming connection with remote peer\"");

        try (var client = Client.connect(learner.endpoint(), voter.endpoint())) {
            for (int i = 0; i < 20; i++) {
                client.kv().put("key", "value");
            }
            assertThat(client.kv().get("key").header().revision()).isEqualTo(21);
        }

        voter.kill();
        Files.move(voter.dataDir(), scope.directory().resolve("previous"));
        voter.start(CETERA, "--initial-cluster-token=reinstalled");
        cluster.eventually(
                "the learner logs the mismatch",
                () -> learner.logFrom(0).contains("\"error\":\"cluster ID mismatch\""));
    }
}

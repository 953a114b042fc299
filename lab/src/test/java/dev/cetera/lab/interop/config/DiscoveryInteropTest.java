package dev.cetera.lab.interop.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Go and Cetera members bootstrap one cluster through a discovery service on loopback.
@Tag("interop")
class DiscoveryInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void mixedClusterBootstrapsThroughV2Discovery() throws Exception {
        try (var service = Member.create(scope.directory(), "service").start(Program.etcd("3.3"));
                var http = HttpClient.newHttpClient()) {
            var url = service.endpoint() + "/v2/keys/discovery/token";
            var sizeRequest = HttpRequest.newBuilder(URI.create(url + "/_config/size?value=2"))
                    .PUT(HttpRequest.BodyPublishers.noBody())
                    .build();
            assertThat(http.send(sizeRequest, BodyHandlers.discarding()).statusCode())
                    .isEqualTo(201);

            bootstrap("3.3", "--discovery=" + url, "--discovery-fallback=exit");
        }
    }

    @Test
    void mixedClusterBootstrapsThroughV3Discovery() throws Exception {
        try (var service = Member.create(scope.directory(), "service").start(Program.etcd("3.6"));
                var operator = Client.connect(service.endpoint())) {
            operator.kv().put("/_etcd/registry/token/_config/size", "2");

            bootstrap("3.6", "--discovery-token=token", "--discovery-endpoints=" + service.endpoint());
        }
    }

    private void bootstrap(String release, String... flags) throws Exception {
        var program = Program.underTest().withFlags("--initial-cluster-release=" + release);
        try (var cetera = newDiscoveryMember("cetera");
                var goMember = newDiscoveryMember("go");
                var extraMember = newDiscoveryMember("late")) {
            cetera.launch(program, flags);
            Await.await(
                    "the registration",
                    Cluster.WAIT_TIMEOUT,
                    () -> cetera.logFrom(0).contains("found 1 peer(s), waiting for 1 more"));
            assertThat(cetera.dataDir()).doesNotExist();
            goMember.start(Program.etcd(release), flags);
            cetera.awaitHealthy(Cluster.WAIT_TIMEOUT);
            try (var writer = Client.connect(goMember.endpoint());
                    var reader = Client.connect(cetera.endpoint())) {
                writer.kv().put("key", "value");
                assertThat(reader.kv().get("key").count()).isOne();
            }

            extraMember.launch(program, flags);
            assertThat(extraMember.awaitExit()).isOne();
            assertThat(extraMember.logFrom(0)).contains("discovery: cluster is full");
            assertThat(extraMember.dataDir()).doesNotExist();
            goMember.kill();
            cetera.kill();
        }
    }

    private Member newDiscoveryMember(String name) throws Exception {
        var member = Member.create(scope.directory(), name);
        member.omitInitialCluster();
        return member;
    }
}

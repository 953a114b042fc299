package dev.cetera.lab.interop.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A semicolon in a v2 request gets the response of the etcd releases that reject it.
@Tag("interop")
final class V2SemicolonInteropTest {
    /// The method, the target and the body.
    private static final List<String> REQUESTS = List.of(
            "PUT /v2/keys/k value=a%3Bb",
            "PUT /v2/keys/k value=host=db;sslmode=require",
            "PUT /v2/keys/k value=a;ttl=60",
            "PUT /v2/keys/k value=a;",
            "PUT /v2/keys/k?value=a;b ",
            "PUT /v2/keys/k x=%zz&value=a;b",
            "PUT /v2/keys/k?a;b value=%zz",
            "POST /v2/keys/queue value=a;b",
            "GET /v2/keys/k?quorum=true;sorted=true ",
            "DELETE /v2/keys/k?prevValue=a;b ",
            "GET /v2/auth/enable?a;b ",
            "GET /v2/keys/k ",
            "DELETE /v2/keys/k a;b");

    @RegisterExtension
    final TestScope scope = new TestScope();

    @AutoClose
    private final V2Http http = new V2Http();

    @ParameterizedTest
    @Variants(eachChange = "3.5", daily = "3.4")
    void responsesMatchEtcd(String release) throws Exception {
        var etcd = scope.closing(Member.create(scope.directory(), "m1"));
        var cetera = scope.closing(Member.create(scope.directory(), "m2"));
        etcd.launch(Program.etcd(release), "--enable-v2");
        cetera.start(Program.underTest(), "--enable-v2", "--initial-cluster-release=" + release);
        Await.await(
                "etcd has a cluster version",
                Cluster.WAIT_TIMEOUT,
                () -> etcd.get("/version").body().contains("\"etcdcluster\":\"" + release));

        for (var request : REQUESTS) {
            assertThat(send(cetera, request)).as(request).isEqualTo(send(etcd, request));
        }
        assertThat(Ceteractl.runV2(cetera, "set /k host=db;sslmode=require")).isEqualTo("host=db;sslmode=require\n");
    }

    private String send(Member member, String request) throws Exception {
        var parts = request.split(" ", 3);
        var response = http.send(member, parts[0], parts[1], parts[2]);
        return response.statusCode() + " " + response.body().replaceAll("Index\":\\d+", "Index\":N");
    }
}

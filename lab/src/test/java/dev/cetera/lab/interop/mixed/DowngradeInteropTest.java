package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Follows etcd's downgrade guide, with etcdctl, in a cluster of two Go members and one Cetera member.
@Tag("release")
class DowngradeInteropTest {
    enum Leader {
        GO,
        CETERA
    }

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// The leader lowers the cluster version and ends the downgrade. Its kind alternates, unless the full matrix is
    /// selected.
    static List<Arguments> cases() {
        var cases = new ArrayList<Arguments>();
        for (String release : Releases.selectedOf("3.6", "3.7")) {
            for (Leader leader : Leader.values()) {
                if ((leader == Leader.GO) == release.equals("3.6") || Releases.isFullMatrix()) {
                    cases.add(Arguments.of(release, leader));
                }
            }
        }
        return cases;
    }

    @ParameterizedTest(name = "from {0}, led by {1}", allowZeroInvocations = true)
    @MethodSource("cases")
    @Tag("variants")
    void theClusterIsDowngradedByOneRelease(String release, Leader leaderKind) throws Exception {
        String target = Releases.previous(release);
        Program newer = Program.etcd(release);
        Program older = Program.etcd(target);
        Cluster cluster = Cluster.of(scope.directory(), 3);
        var mixed = MixedCluster.start(
                scope,
                cluster,
                release,
                List.of(CETERA.withFlags("--initial-cluster-release=" + release), newer, newer));
        Member cetera = cluster.member(0);
        Member leader = leaderKind == Leader.CETERA ? cetera : cluster.member(1);
        Member endpoint = leaderKind == Leader.CETERA ? cluster.member(1) : cetera;
        mixed.makeLeader(leader);

        assertThat(Tools.etcdctl(endpoint, "downgrade", "validate", target))
                .contains("Downgrade validate success, cluster version " + release);
        mixed.expectCeteraRelease(release);
        assertThat(Tools.etcdctl(endpoint, "downgrade", "enable", target)).contains("Downgrade enable success");
        mixed.awaitRelease(target);
        mixed.assertRelease();
        assertThat(Tools.etcdctl(endpoint, "downgrade", "cancel")).contains("Downgrade cancel success");
        mixed.awaitRelease(release);

        assertThat(Tools.etcdctl(endpoint, "downgrade", "enable", target)).contains("Downgrade enable success");
        mixed.awaitRelease(target);
        for (Member member : cluster.members()) {
            cluster.eventually(
                    member.name() + " is ready to downgrade",
                    () -> member.logFrom(0).contains("The server is ready to downgrade"));
        }

        // Like etcd, Cetera reports the lower release after its restart.
        mixed.expectCeteraRelease(null);
        mixed.replace(cetera, CETERA);
        mixed.replace(cluster.member(1), older);
        mixed.makeLeader(leader);
        if (leaderKind == Leader.CETERA) {
            // A Go 3.5 leader would end the downgrade at once, because it looks only at the cluster version.
            awaitDowngradeEnabled(cluster, true);
        }
        mixed.replace(cluster.member(2), older);
        awaitDowngradeEnabled(cluster, false);
        mixed.awaitLeaseExpiry();

        mixed.replace(cetera, older);
        mixed.verify();
    }

    private static void awaitDowngradeEnabled(Cluster cluster, boolean enabled) {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            for (Member member : cluster.members()) {
                var request = HttpRequest.newBuilder(URI.create(member.peerUrl() + "/downgrade/enabled"))
                        .timeout(Requests.DEADLINE)
                        .build();
                cluster.eventually(
                        "/downgrade/enabled of " + member.name() + " is " + enabled,
                        () -> http.send(request, BodyHandlers.ofString()).body().equals(Boolean.toString(enabled)));
            }
        }
    }
}

package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Bootstraps a cluster of Go and Cetera members without a flag for the release.
@Tag("interop")
class BootstrapInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest(name = "{0}")
    @MethodSource("dev.cetera.lab.interop.mixed.Releases#selected()")
    @Tag("variants")
    void goAndCeteraBootstrapTogether(String release) throws Exception {
        Program go = Program.etcd(release);
        Program cetera = CETERA.withDefaultRelease();
        Cluster cluster = Cluster.of(scope.directory(), 3);
        // The majority elects the first leader, which sets the cluster version. Its kind alternates.
        Program majority = Releases.ALL.indexOf(release) % 2 == 0 ? go : cetera;
        var mixed = MixedCluster.start(scope, cluster, release, List.of(cetera, go, majority));

        mixed.makeLeader(cluster.member(0));
        mixed.makeLeader(cluster.member(1));
        // Without a snapshot, each kind replays the bootstrap entries that the other one wrote.
        mixed.replace(cluster.member(0), go);
        mixed.replace(cluster.member(1), cetera);
        mixed.verify();
    }
}

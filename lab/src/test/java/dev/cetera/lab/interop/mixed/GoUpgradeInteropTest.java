package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Evidence;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A rolling upgrade of the Go members of a cluster that also has a Cetera member.
///
/// Cetera never lets the release rise unasked, so it holds the cluster version back like a member that is not
/// upgraded yet.
@Tag("interop")
class GoUpgradeInteropTest {
    @RegisterExtension
    final Evidence evidence = new Evidence();

    static List<String> releases() {
        return Releases.fullMatrix() ? Releases.selectedOf("3.4", "3.5", "3.6") : Releases.selectedOf("3.5");
    }

    @ParameterizedTest(name = "from {0}", allowZeroInvocations = true)
    @MethodSource("releases")
    void theUpgradeFinishesWhenCeteraIsReplacedToo(String release) throws Exception {
        String target = Releases.next(release);
        Program older = Program.etcd(release);
        Program newer = Program.etcd(target);
        Cluster cluster = Cluster.of(evidence.directory(), 3);
        var mixed = MixedCluster.start(
                evidence,
                cluster,
                release,
                List.of(CETERA.withFlags("--initial-cluster-release=" + release), older, older));

        mixed.replace(cluster.member(1), newer);
        mixed.lead(cluster.member(0));
        mixed.replace(cluster.member(2), newer);
        mixed.addUserAndLease(cluster.member(0));
        mixed.lead(cluster.member(1));
        mixed.awaitLeaseExpiry();

        cluster.member(0).terminate();
        cluster.member(0).start(newer);
        mixed.awaitRelease(target);
        mixed.replace(cluster.member(0), CETERA);
        mixed.lead(cluster.member(0));
        mixed.verify();
    }
}

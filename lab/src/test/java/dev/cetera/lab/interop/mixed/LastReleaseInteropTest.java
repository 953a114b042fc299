package dev.cetera.lab.interop.mixed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.LastRelease;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A cluster of the last released commit upgrades one member at a time, under constant writes and with autopilot.
@Tag("release")
class LastReleaseInteropTest {
    private static final Program CETERA = MixedCluster.CETERA.withDefaultRelease();

    @RegisterExtension
    static final TestScope BUILD_SCOPE = new TestScope();

    private static Program released;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void build() throws IOException, InterruptedException {
        released = LastRelease.build(BUILD_SCOPE.directory()).member();
    }

    /// The upgraded members have no flag for the release.
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"3.3", "3.7"})
    void membersUpgradeAndReplaceEachOtherAcrossTheBuilds(String release) throws Exception {
        var old = released.withFlags("--initial-cluster-release=" + release);
        var cluster = Cluster.of(Files.createDirectory(scope.directory().resolve("cluster")), 3, "--autopilot");
        var mixed = MixedCluster.start(scope, cluster, release, Collections.nCopies(3, old));

        mixed.replace(cluster.member(0), CETERA);
        mixed.makeLeader(cluster.member(0));
        loseData(mixed, cluster.member(1), old);
        mixed.replace(cluster.member(1), CETERA);
        awaitHealthyVoters(cluster);
        mixed.makeLeader(cluster.member(2));
        loseData(mixed, cluster.member(1), CETERA);
        mixed.replace(cluster.member(2), CETERA);

        awaitHealthyVoters(cluster);
        mixed.awaitLeaseExpiry();
        mixed.verify();
    }

    /// Empties a member, and waits until a leader of the other build has admitted it under a new ID.
    private static void loseData(MixedCluster mixed, Member member, Program program) throws Exception {
        var cluster = mixed.cluster();
        long formerId = cluster.idOf(member, member);
        member.kill();
        Directories.delete(member.dataDir());

        member.start(program);

        awaitHealthyVoters(cluster);
        assertThat(cluster.idOf(member, member)).isNotEqualTo(formerId);
    }

    /// The tolerance needs the health reports of both builds.
    private static void awaitHealthyVoters(Cluster cluster) {
        for (var member : cluster.members()) {
            cluster.eventually(
                    member.name() + " tolerates a failure",
                    () -> Ceteractl.forMember(member)
                            .run("cluster status -w json")
                            .out()
                            .contains("\"failureTolerance\":1"));
        }
    }
}

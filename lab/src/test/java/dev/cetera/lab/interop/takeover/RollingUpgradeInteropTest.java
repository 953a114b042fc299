package dev.cetera.lab.interop.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.VerifyingWatcher;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.lab.tier.Tier;
import dev.cetera.testkit.TestScope;
import dev.cetera.version.Releases;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A cluster under constant writes whose processes are replaced one by one, as etcd's upgrade guide has it:
/// Cetera by the etcd 3.4 on the PATH, and every etcd 3.2 or 3.3 among [Program#otherEtcdVersions] by Cetera.
@Tag("interop")
class RollingUpgradeInteropTest {
    /// Generous enough for a busy machine. The leadership transfer is checked in the logs instead.
    private static final long MAX_GAP_NANOS = 10_000_000_000L;

    private static final int WRITES_PER_STEP = 30;

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// One upgrade, with the versions that the programs report: x.y.z for servers, x.y for clusters.
    record Upgrade(Program from, Program to, String fromVersion, String toVersion) {
        static Upgrade of(Program from, Program to) {
            return new Upgrade(from, to, version(from), version(to));
        }

        /// Without a flag, Cetera presents 3.3 in these clusters, whatever its `--version` is.
        private static String version(Program program) {
            return program.name().equals("cetera") ? Releases.OLDEST.text() : program.version();
        }

        String oldClusterVersion() {
            return minor(fromVersion);
        }

        String newClusterVersion() {
            return minor(toVersion);
        }

        private static String minor(String version) {
            return version.substring(0, version.lastIndexOf('.'));
        }

        @Override
        public String toString() {
            return from.name() + " " + fromVersion + " to " + to.name() + " " + toVersion;
        }
    }

    static Stream<Upgrade> upgrades() {
        Program cetera = Program.underTest().withDefaultRelease();
        var all = Stream.concat(
                Stream.of(Upgrade.of(cetera.withFlags("--initial-cluster-release=3.3"), Program.etcd())),
                Program.otherEtcdVersions().stream()
                        // The guide's own upgrade runs with the options that users get.
                        .map(etcd -> Upgrade.of(
                                etcd,
                                etcd.version().startsWith("3.2.")
                                        ? Program.asShipped().withDefaultRelease()
                                        : cetera))
                        .filter(upgrade -> upgrade.oldClusterVersion().equals("3.2")
                                || upgrade.oldClusterVersion().equals("3.3")));
        return all.filter(
                upgrade -> Tier.runsAllVariants() || upgrade.oldClusterVersion().equals("3.2"));
    }

    @ParameterizedTest
    @MethodSource("upgrades")
    @Tag("variants")
    void membersAreReplacedOneByOneUnderConstantWrites(Upgrade upgrade) throws Exception {
        Cluster cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(Collections.nCopies(3, upgrade.from()));
        Writers writers = scope.closing(Writers.start(cluster.members(), Pace.LIGHT, 4));
        VerifyingWatcher verifyingWatcher = scope.closing(VerifyingWatcher.start(cluster.members(), 2));
        awaitClusterVersion(cluster, upgrade.oldClusterVersion());
        long startNanos = System.nanoTime();

        Member leader = cluster.leader();
        List<Member> followers = cluster.membersExcept(leader);
        replace(cluster, followers.getFirst(), upgrade, upgrade.to(), writers);
        assertOldLeaderLogsNewerMember(cluster, leader, followers.getFirst(), upgrade);
        replace(cluster, followers.getLast(), upgrade, upgrade.to(), writers);
        replace(cluster, followers.getLast(), upgrade, upgrade.from(), writers);
        replace(cluster, followers.getLast(), upgrade, upgrade.to(), writers);
        cluster.moveLeader(leader);
        List<Long> logLengths = new ArrayList<>();
        for (Member follower : followers) {
            logLengths.add(follower.logLength());
        }
        replace(cluster, leader, upgrade, upgrade.to(), writers);
        assertLeadershipTransferred(followers, logLengths, cluster.idOf(leader, followers.getFirst()));

        awaitClusterVersion(cluster, upgrade.newClusterVersion());
        writers.awaitMore(WRITES_PER_STEP);
        for (Member member : cluster.members()) {
            assertLogsClusterVersionUpdate(member, upgrade);
        }
        writers.stop();
        cluster.awaitConvergence();
        for (Member member : cluster.members()) {
            writers.verify(member);
        }
        verifyingWatcher.verify(leader, writers.writeLog().newestRevision());
        assertThat(writers.writeLog().longestGapNanos(startNanos))
                .as("longest time without an acknowledged write, ns; %s", writers.writeLog())
                .isLessThan(MAX_GAP_NANOS);
    }

    /// Steps 2 to 4 of the guide.
    private static void replace(Cluster cluster, Member member, Upgrade upgrade, Program nextProgram, Writers writers)
            throws Exception {
        Member peer = cluster.membersExcept(member).getFirst();
        long id = cluster.idOf(member, peer);
        long peerLogOffset = peer.logLength();
        member.terminate();
        cluster.eventually(
                peer.name() + " logs that it lost a peer",
                () -> peer.logFrom(peerLogOffset).contains("peer " + Long.toHexString(id) + " became inactive"));
        long logOffset = member.logLength();
        member.start(nextProgram);
        writers.awaitMore(WRITES_PER_STEP);
        String published = "published {Name:" + member.name() + " ClientURLs:[" + member.endpoint() + "]} to cluster "
                + Long.toHexString(cluster.status(member).getHeader().getClusterId());
        cluster.eventually(
                "the log has: " + published, () -> member.logFrom(logOffset).contains(published));
        boolean isFinished =
                cluster.members().stream().allMatch(current -> current.program().equals(upgrade.to()));
        if (!isFinished) {
            for (Member current : cluster.members()) {
                String serverVersion =
                        current.program().equals(upgrade.to()) ? upgrade.toVersion() : upgrade.fromVersion();
                assertThat(current.get("/version").body())
                        .as(current.name())
                        .isEqualTo("{\"etcdserver\":\"" + serverVersion + "\",\"etcdcluster\":\""
                                + upgrade.oldClusterVersion() + ".0\"}");
            }
        }
    }

    private static void assertOldLeaderLogsNewerMember(
            Cluster cluster, Member leader, Member upgradedMember, Upgrade upgrade) {
        if (upgrade.oldClusterVersion().equals(upgrade.newClusterVersion())) {
            return;
        }
        String id = Long.toHexString(cluster.idOf(upgradedMember, leader));
        cluster.eventually("the old leader logs the higher version", () -> {
            String log = leader.logFrom(0);
            return log.contains("the local etcd version " + upgrade.fromVersion() + " is not up-to-date")
                    && log.contains("member " + id + " has a higher version " + upgrade.toVersion());
        });
    }

    private static void assertLeadershipTransferred(List<Member> members, List<Long> logLengths, long oldLeaderId)
            throws Exception {
        var logs = new StringBuilder();
        for (int i = 0; i < members.size(); i++) {
            logs.append(members.get(i).logFrom(logLengths.get(i)));
        }
        assertThat(logs)
                .containsPattern("\\[term \\d+\\] received MsgTimeoutNow from " + Long.toHexString(oldLeaderId)
                        + " and starts an election to get leadership\\.")
                .containsPattern("became candidate at term \\d+")
                .containsPattern("became leader at term \\d+")
                .containsPattern("raft.node: ([0-9a-f]+) elected leader \\1 at term \\d+");
    }

    private static void assertLogsClusterVersionUpdate(Member member, Upgrade upgrade) throws Exception {
        assertThat(member.logFrom(0)).contains("enabled capabilities for version " + upgrade.newClusterVersion());
        if (!upgrade.oldClusterVersion().equals(upgrade.newClusterVersion())) {
            assertThat(member.logFrom(0))
                    .contains("updated the cluster version from " + upgrade.oldClusterVersion() + " to "
                            + upgrade.newClusterVersion());
        }
    }

    private static void awaitClusterVersion(Cluster cluster, String version) {
        cluster.eventually("the cluster version is " + version, () -> {
            for (Member member : cluster.members()) {
                if (!member.get("/version").body().contains("\"etcdcluster\":\"" + version + ".0\"")) {
                    return false;
                }
            }
            return true;
        });
    }
}

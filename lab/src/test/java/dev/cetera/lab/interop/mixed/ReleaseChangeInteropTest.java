package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.tier.Tier;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// `ceteractl cluster upgrade` and `downgrade` between real etcd releases, under constant writes.
@Tag("interop")
@Isolated("beside two other clusters on two cores, members take too long to start")
class ReleaseChangeInteropTest {
    /// The strict check would delay each change of membership until all members have been connected for 5 s.
    private static final String NO_STRICT_RECONFIG = "--strict-reconfig-check=false";

    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<Arguments> cases() {
        var cases = new ArrayList<Arguments>();
        for (String release : Releases.isFullMatrix() ? Releases.selected() : Releases.selectedOf("3.7")) {
            cases.add(Arguments.of(release, false));
            if (Tier.runsAllVariants()) {
                cases.add(Arguments.of(release, true));
            }
        }
        return cases;
    }

    @ParameterizedTest(name = "to {0}, with TLS and auth: {1}", allowZeroInvocations = true)
    @MethodSource("cases")
    @Tag("variants")
    void clusterUpgradesFrom32AndDowngradesTo33UnderWrites(String release, boolean secure) throws Exception {
        var tls = secure ? MixedCluster.rootCertificate(scope.directory()) : null;
        var cluster = tls == null
                ? Cluster.of(scope.directory(), 3, NO_STRICT_RECONFIG)
                : Cluster.withTls(tls, scope.directory(), 3, NO_STRICT_RECONFIG);
        var oldest = Program.etcd("3.2");
        var mixed = MixedCluster.start(scope, cluster, "3.2", List.of(oldest, oldest, oldest));
        var first = cluster.member(0);
        if (secure) {
            mixed.users().enableAuth(first);
        }
        for (Member member : cluster.members()) {
            mixed.writers().awaitMore(30);
            member.terminate();
            member.start(CETERA);
        }
        mixed.awaitRelease("3.3");

        assertThat(Tools.run(Tools.ceteractlCommand(first, tls, "cluster", "upgrade", release)))
                .endsWith("The cluster presents release " + release + ".\n");
        handDataDirsToEtcd(mixed, release);
        mixed.addUserAndLease(first);
        for (Member member : cluster.members()) {
            mixed.replace(member, CETERA);
        }

        assertThat(Tools.run(Tools.ceteractlCommand(first, tls, "cluster", "downgrade", "3.3")))
                .endsWith("The cluster presents release 3.3.\n");
        handDataDirsToEtcd(mixed, "3.3");
        mixed.verify();
    }

    /// Lets a new etcd member join, and hands every directory to etcd. The first one is handed over at once, after a
    /// `kill -9`, so that it holds only what was durable when the command returned.
    private static void handDataDirsToEtcd(MixedCluster mixed, String release) throws Exception {
        var cluster = mixed.cluster();
        var etcd = Program.etcd(release);
        var leader = cluster.leader();
        var killed = cluster.membersExcept(leader).getFirst();
        killed.kill();
        killed.start(etcd);
        mixed.awaitRelease(release);

        var joiner = cluster.add("joiner-" + release, leader);
        mixed.awaitListed(joiner);
        mixed.restart(joiner, etcd);
        // etcd 3.3 accepts no simple token until a restart if a snapshot has enabled its authentication.
        mixed.replace(joiner, etcd);
        mixed.verifyLeasesAndUsers(joiner);
        cluster.remove(joiner, leader);
        joiner.kill();

        for (Member member : cluster.membersExcept(killed)) {
            mixed.replace(member, etcd);
        }
        mixed.verifyLeasesAndUsers(leader);
    }

    @Test
    @Tag("release")
    void commandsInUpgradingDocRun() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "member")).start(CETERA);
        var commands = Files.readAllLines(Program.repository().resolve("docs/upgrading.md")).stream()
                .dropWhile(line -> !line.equals("## Change the release"))
                .filter(line -> line.startsWith("ceteractl "))
                .map(line -> line.replaceFirst("\\s+#.*", ""))
                .toList();
        var versions = new ArrayList<String>();
        for (String command : commands) {
            var arguments = command.substring("ceteractl ".length())
                    .replace("backup.db", scope.directory().resolve("backup.db").toString())
                    .split(" ");
            Tools.run(Tools.ceteractlCommand(member, null, arguments));
            addIfNew(versions, member);
        }
        assertThat(versions).containsExactly("3.3", "3.7", "3.5");
    }

    private static void addIfNew(List<String> versions, Member member) throws IOException, InterruptedException {
        var version = member.get("/version").body().replaceFirst(".*\"etcdcluster\":\"(\\d\\.\\d).*", "$1");
        if (versions.isEmpty() || !versions.getLast().equals(version)) {
            versions.add(version);
        }
    }
}

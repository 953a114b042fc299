package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.Etcdctl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.node.spi.RestoreMismatch;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// Restores a lost cluster from its snapshot, following etcd's disaster recovery guide.
@Tag("interop")
class RestoreInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void mixedClusterStartsFromASnapshotRestoredByEtcdctl() throws Exception {
        Path dir = scope.directory();
        Program cetera = Program.underTest();
        Cluster original = scope.closing(Cluster.of(Files.createDirectory(dir.resolve("lost")), 1))
                .start(List.of(cetera));
        var originalCtl = new Etcdctl(original.member(0), dir);
        String lease = originalCtl.runOk("lease", "grant", "3600").split(" ", -1)[1];
        originalCtl.runOk("put", "mortal", "1", "--lease", lease);
        originalCtl.runOk("put", "key", "old");
        originalCtl.runOk("put", "key", "new");
        originalCtl.runOk("compact", "3");
        var savedState = original.awaitConvergence();
        String backup = dir.resolve("backup.db").toString();
        originalCtl.runOk("snapshot", "save", backup);
        original.member(0).kill();

        Cluster restored = scope.closing(Cluster.of(Files.createDirectory(dir.resolve("restored")), 3));
        for (var member : restored.members()) {
            originalCtl.runOk(
                    "snapshot",
                    "restore",
                    backup,
                    "--name=" + member.name(),
                    "--data-dir=" + member.dataDir(),
                    "--initial-cluster=" + initialCluster(restored),
                    "--initial-advertise-peer-urls=" + member.peerUrl());
        }
        restored.start(List.of(cetera, cetera, Program.etcd()));
        assertThat(restored.awaitConvergence().keysDigest()).isEqualTo(savedState.keysDigest());

        var restoredCtl = new Etcdctl(restored.member(0), dir);
        assertThat(restoredCtl.runOk("member", "list").lines()).hasSize(3);
        assertThat(restoredCtl.runOk("get", "key", "--rev=3", "--print-value-only"))
                .isEqualTo("old");
        assertThat(restoredCtl.run("", "get", "key", "--rev=2").lastError()).contains("compacted");
        restoredCtl.runOk("lease", "revoke", lease);
        var stateAfterRevoke = restored.awaitConvergence();
        assertThat(stateAfterRevoke.revision()).isEqualTo(savedState.revision() + 1);
        assertThat(stateAfterRevoke.keyCount()).isEqualTo(1);
    }

    private static String flagsOf(Member member, Cluster cluster) {
        return " --name=%s --data-dir=%s --initial-advertise-peer-urls=%s --initial-cluster=%s"
                .formatted(member.name(), member.dataDir(), member.peerUrl(), initialCluster(cluster));
    }

    private static String initialCluster(Cluster cluster) {
        return cluster.members().stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    private static void restore(Path backup, Member member, Cluster cluster, String flags) throws Exception {
        Directories.delete(member.dataDir());
        Ceteractl.OFFLINE.runOk("snapshot restore " + backup + flagsOf(member, cluster) + flags);
    }

    private void restoreWithEtcdutl(Path backup, Member member, Cluster cluster) throws Exception {
        Directories.delete(member.dataDir());
        var etcdutl = List.of(ReferencePrograms.path("etcdctl-3.7", "etcdutl").toString());
        var result = new CommandLines("", scope.directory())
                .runProcess(etcdutl, Map.of(), Line.of("snapshot restore " + backup + flagsOf(member, cluster)));
        assertThat(result.code()).as(result.err()).isZero();
    }

    private static Client connect(Member member) {
        return Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect();
    }

    @Test
    void aRestoredClusterGivesNoRevisionTwiceAndRefusesMembersWithOtherData() throws Exception {
        var cetera = Program.underTest();
        var etcd = Program.etcd("3.7");
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(etcd, etcd, etcd));
        var first = cluster.member(0);
        var third = cluster.member(2);
        var backup = scope.directory().resolve("backup.db");
        Ceteractl.forMember(first).runOk("put state good");
        Ceteractl.forMember(first).runOk("snapshot save " + backup);
        Ceteractl.forMember(first).runOk("put state bad");
        long seenRevision = cluster.awaitConvergence().revision();
        for (var member : cluster.members()) {
            member.kill();
        }

        for (var member : cluster.membersExcept(third)) {
            restore(backup, member, cluster, "");
        }
        first.launch(cetera);
        cluster.member(1).start(etcd);
        first.awaitHealthy(Cluster.WAIT_TIMEOUT);
        // The third member has its old directory, and then one of etcdutl.
        third.launch(etcd);
        cluster.eventually("the peer names the remedy", () -> first.logFrom(0).contains("--bump-revision=0"));
        third.kill();
        restoreWithEtcdutl(backup, third, cluster);
        third.launch(cetera);
        assertThat(third.awaitExit()).isNotZero();
        assertThat(third.logTail()).contains("(cluster ID mismatch); " + RestoreMismatch.REMEDY);

        restore(backup, third, cluster, "");
        third.start(etcd);
        assertThat(cluster.awaitConvergence().revision()).isEqualTo(2_000_000_002);
        assertThat(Ceteractl.forMember(third)
                        .runOk("get state --print-value-only")
                        .strip())
                .isEqualTo("good");
        assertThat(Ceteractl.forMember(first)
                        .run("watch state --rev=" + (seenRevision + 1))
                        .err())
                .contains("compacted");
    }

    @Test
    void withoutABumpOtherHostsMayUseEtcdutlAndTheHistoryStays() throws Exception {
        var etcd = Program.etcd("3.7");
        var original = scope.closing(Member.create(scope.directory(), "lost")).start(etcd);
        var backup = scope.directory().resolve("backup.db");
        for (var line : List.of("put key old", "put key new", "snapshot save " + backup)) {
            Ceteractl.forMember(original).runOk(line);
        }
        original.kill();

        var cluster =
                scope.closing(Cluster.of(Files.createDirectory(scope.directory().resolve("restored")), 2));
        restore(backup, cluster.member(0), cluster, " --bump-revision=0");
        restoreWithEtcdutl(backup, cluster.member(1), cluster);
        cluster.start(List.of(etcd, etcd));

        assertThat(cluster.awaitConvergence().revision()).isEqualTo(3);
        assertThat(Ceteractl.forMember(cluster.member(0))
                        .runOk("get key --rev=2 --print-value-only")
                        .strip())
                .isEqualTo("old");
    }

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.4", "3.5", "3.6"})
    void aRestoredSnapshotStartsUnderItsGoReleaseAndUnderCetera(String release) throws Exception {
        Path dir = scope.directory();
        var original = scope.closing(Member.create(dir, "lost")).start(Program.etcd(release));
        var originalCtl = new CommandLines(original.endpoint(), dir);
        var backup = dir.resolve("backup.db");
        for (var line : Line.parseAll("put key old\nput key new\nsnapshot save " + backup)) {
            assertThat(originalCtl.ceteractl(line).code()).isZero();
        }
        original.kill();

        for (var program : List.of(Program.etcd(release), Program.underTest())) {
            var member = scope.closing(Member.create(Files.createTempDirectory(dir, "restored"), "new"));
            var cli = new CommandLines(member.endpoint(), dir);
            var result =
                    cli.ceteractl(Line.of("snapshot restore " + backup + " --name=new --data-dir=" + member.dataDir()
                            + " --initial-cluster=new=" + member.peerUrl() + " --initial-advertise-peer-urls="
                            + member.peerUrl()));
            assertThat(result.code()).as(result.err()).isZero();

            // A second start finds the compaction finished, and the row without a value still there.
            for (int start = 0; start < 2; start++) {
                member.start(program);
                try (var client = connect(member)) {
                    var response = client.kv().get(KeyRange.prefix(""));
                    assertThat(response.header().revision()).as(program.name()).isEqualTo(2_000_000_003 + start);
                    assertThat(response.kvs())
                            .singleElement()
                            .satisfies(kv -> assertThat(kv.value().string()).isEqualTo("new"));
                    assertThat(cli.ceteractl(Line.of("get key --rev=3")).err()).contains("compacted");
                    assertThat(client.cluster().list().members())
                            .extracting(listedMember -> listedMember.name())
                            .containsExactly("new");
                    assertThat(client.maintenance().status(member.endpoint()).version())
                            .startsWith(release);
                    client.kv().put("key", "new");
                }
                member.terminate();
            }
        }
    }
}

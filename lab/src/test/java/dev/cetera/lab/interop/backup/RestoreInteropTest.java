package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.interop.Etcdctl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
        String initialCluster = restored.members().stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (var member : restored.members()) {
            originalCtl.runOk(
                    "snapshot",
                    "restore",
                    backup,
                    "--name=" + member.name(),
                    "--data-dir=" + member.dataDir(),
                    "--initial-cluster=" + initialCluster,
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

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.5", "3.6"})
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
                            + member.peerUrl()
                            + " --bump-revision=1000 --mark-compacted"));
            assertThat(result.code()).as(result.err()).isZero();

            // A second start finds the compaction finished, and the row without a value still there.
            for (int start = 0; start < (release.equals("3.7") ? 2 : 1); start++) {
                member.start(program);
                try (var client = Client.builder()
                        .endpoints(member.endpoint())
                        .timeout(Cluster.WAIT_TIMEOUT)
                        .connect()) {
                    var response = client.kv().get(KeyRange.prefix(""));
                    assertThat(response.header().revision()).as(program.name()).isEqualTo(1003 + start);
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

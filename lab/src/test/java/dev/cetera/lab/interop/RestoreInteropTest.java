package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.Evidence;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores a lost cluster from its snapshot, following etcd's disaster recovery guide.
@Tag("interop")
class RestoreInteropTest {
    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void membersOfBothKindsGoOnFromABackupThatEtcdctlHasRestored() throws Exception {
        Path dir = evidence.directory();
        Program ours = Program.underTest();
        Cluster lost = evidence.closing(Cluster.of(Files.createDirectory(dir.resolve("lost")), 1))
                .start(List.of(ours));
        var before = new Etcdctl(lost.member(0), dir);
        String lease = before.ok("lease", "grant", "3600").split(" ", -1)[1];
        before.ok("put", "mortal", "1", "--lease", lease);
        before.ok("put", "key", "old");
        before.ok("put", "key", "new");
        before.ok("compact", "3");
        var saved = lost.awaitSame();
        String backup = dir.resolve("backup.db").toString();
        before.ok("snapshot", "save", backup);
        lost.member(0).kill();

        Cluster restored = evidence.closing(Cluster.of(Files.createDirectory(dir.resolve("restored")), 3));
        String all = restored.members().stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (var member : restored.members()) {
            before.ok(
                    "snapshot",
                    "restore",
                    backup,
                    "--name=" + member.name(),
                    "--data-dir=" + member.dataDir(),
                    "--initial-cluster=" + all,
                    "--initial-advertise-peer-urls=" + member.peerUrl());
        }
        restored.start(List.of(ours, ours, Program.etcd()));
        assertThat(restored.awaitSame().visible()).isEqualTo(saved.visible());

        var after = new Etcdctl(restored.member(0), dir);
        assertThat(after.ok("member", "list").lines()).hasSize(3);
        assertThat(after.ok("get", "key", "--rev=3", "--print-value-only")).isEqualTo("old");
        assertThat(after.run("", "get", "key", "--rev=2").lastError()).contains("compacted");
        after.ok("lease", "revoke", lease);
        var goneOn = restored.awaitSame();
        assertThat(goneOn.revision()).isEqualTo(saved.revision() + 1);
        assertThat(goneOn.count()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.5", "3.6", "3.7"})
    void aRestoredSnapshotStartsUnderItsGoReleaseAndUnderCetera(String release) throws Exception {
        Path dir = evidence.directory();
        var lost = evidence.closing(Member.in(dir, "lost")).start(Program.etcd(release));
        var before = new CommandLines(lost.endpoint(), dir);
        var backup = dir.resolve("backup.db");
        for (var line : Line.all("put key old\nput key new\nsnapshot save " + backup)) {
            assertThat(before.ceteractl(line).code()).isZero();
        }
        lost.kill();

        for (var program : List.of(Program.etcd(release), Program.underTest())) {
            var member = evidence.closing(Member.in(Files.createTempDirectory(dir, "restored"), "new"));
            var lines = new CommandLines(member.endpoint(), dir);
            var restored =
                    lines.ceteractl(Line.of("snapshot restore " + backup + " --name=new --data-dir=" + member.dataDir()
                            + " --initial-cluster=new=" + member.peerUrl() + " --initial-advertise-peer-urls="
                            + member.peerUrl()
                            + " --bump-revision=1000 --mark-compacted"));
            assertThat(restored.code()).as(restored.err()).isZero();

            // A second start finds the compaction finished, and the row without a value still there.
            for (int start = 0; start < (release.equals("3.7") ? 2 : 1); start++) {
                member.start(program);
                try (var client = Client.builder()
                        .endpoints(member.endpoint())
                        .timeout(Cluster.PATIENCE)
                        .connect()) {
                    var all = client.kv().get(KeyRange.prefix(""));
                    assertThat(all.header().revision()).as(program.name()).isEqualTo(1003 + start);
                    assertThat(all.kvs())
                            .singleElement()
                            .satisfies(kv -> assertThat(kv.value().string()).isEqualTo("new"));
                    assertThat(lines.ceteractl(Line.of("get key --rev=3")).err())
                            .contains("compacted");
                    assertThat(client.cluster().list().members())
                            .extracting(each -> each.name())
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

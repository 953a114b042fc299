package dev.cetera.lab.interop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Evidence;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A cluster is lost, and a new one is made of its backup, as etcd's guide to disaster recovery has it.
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
}

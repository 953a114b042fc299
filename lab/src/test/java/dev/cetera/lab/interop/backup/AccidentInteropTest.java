package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Minio;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A recorded member starts without its volume, as an empty cluster, and the recorder runs on.
@Tag("interop")
class AccidentInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private BackupProcess startRecorder(Member member, String store) throws Exception {
        var dir = scope.directory();
        var location = store.equals("s3")
                ? Minio.BUCKET + "/cluster"
                : dir.resolve("backups").toString();
        Map<String, String> environment =
                store.equals("s3") ? scope.closing(new Minio(dir)).start().environment() : Map.of();
        var command = BackupProcess.command(
                location, List.of(member), "--retention=1ms", "--snapshot-interval=1s", "--spool-dir=spool");
        return scope.closing(new BackupProcess(dir, command, environment, "--from=" + location));
    }

    @ParameterizedTest
    @Variants(eachChange = "directory", daily = "s3")
    void theBackupOutlastsAnEmptyClusterUntilItIsReleased(String store) throws Exception {
        var dir = scope.directory();
        var etcd = Program.etcd().withFlags("--heartbeat-interval=20", "--election-timeout=200");
        var member = scope.closing(Member.create(dir, "source")).start(etcd);
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("put key precious");
        var backup = startRecorder(member, store);
        backup.awaitRestorable(1, 2);

        member.kill();
        Files.move(member.dataDir(), dir.resolve("unmounted"));
        member.start(etcd);
        backup.awaitLog("--to-latest is refused: chain 2 began at a lower revision (1)");
        assertThat(backup.log()).contains("chain 1 (1 key at revision 2, ", "is kept");
        ctl.runOk("put other 1");
        ctl.runOk("put other 2");
        awaitList(backup, "the start of chain 2 expires", "(?s).*\n2, \\w+, 3, 3, .*");
        for (var command : List.of("verify", "restore --data-dir=" + dir.resolve("refused"))) {
            var result = backup.runOffline(command + " --to-latest");
            assertThat(result.code()).isEqualTo(3);
            assertThat(result.err()).contains("--chain 1 (1 key at revision 2", "--chain 2 (1 key at revision 3");
        }
        var revert =
                backup.runOffline("revert --prefix=key --to-revision=2 --dry-run --endpoints=" + member.endpoint());
        assertThat(revert.err()).contains("chain 1, which another history has followed");
        assertThat(revert.out()).startsWith("create \"key\"");

        member.kill();
        Files.move(member.dataDir(), dir.resolve("empty"));
        backup.restore(List.of(member), "--to-latest --chain=1");
        member.start(etcd);
        assertThat(ctl.runOk("get key")).contains("precious");
        backup.awaitRestorable(3, 2_000_000_002);
        assertThat(backup.runOk("release --chain=2 --yes")).contains("--to-latest then restores chain 3 (1 key at");
        awaitList(backup, "only chain 2 expires", "1, [^\n]*\n(3, [^\n]*\n)+");

        assertThat(backup.terminate()).isZero();
        assertThat(backup.runOk("verify --to-latest")).startsWith("chain 3: ok");
        assertThat(backup.runOk("verify")).contains("chain 1: ok", "chain 3: ok");
    }

    private static void awaitList(BackupProcess backup, String description, String pattern) {
        Await.await(
                description, Cluster.WAIT_TIMEOUT, () -> backup.runOk("list").matches(pattern));
    }
}

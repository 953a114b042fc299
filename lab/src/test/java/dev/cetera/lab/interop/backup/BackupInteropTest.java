package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// `ceteractl backup` against real members of both kinds, and under a real kube-apiserver.
@Tag("interop")
class BackupInteropTest {
    private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
    private static final String[] QUICK_ELECTIONS = {"--heartbeat-interval=20", "--election-timeout=200"};

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Client client(Member member) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
    }

    private static List<KeyValue> keys(Client client) {
        return client.kv().get(KeyRange.prefix("")).kvs();
    }

    private static long revision(Client client) {
        return client.kv().get("any").header().revision();
    }

    private String runOk(Member member, String arguments) {
        var result = new CommandLines(member.endpoint(), scope.directory()).ceteractl(Line.of(arguments));
        assertThat(result.code()).as(arguments + ": " + result.err()).isZero();
        return result.out();
    }

    @ParameterizedTest
    @Variants(
            eachChange = "3.7",
            daily = {"3.3", "3.4", "3.5", "3.6"})
    void goEtcdIsBackedUpAndStartsFromTheRestoredData(String release) throws Exception {
        var dir = scope.directory();
        var etcd = Program.etcd(release).withFlags(QUICK_ELECTIONS);
        var source = scope.closing(Member.create(dir, "source")).start(etcd, "--max-request-bytes=20000");
        var client = client(source);
        client.kv().put("changed", "0");
        client.kv().put("deleted", "0");
        runOk(source, "role add early");
        runOk(source, "role add revoked");
        var backup = scope.closing(
                BackupProcess.start(dir, List.of(source), "--hash-interval=100ms", "--max-recv-bytes=600000"));
        backup.awaitRestorable(1, 3);
        // Go etcd 3.4 is asked for its users and roles, and 3.5 for its auth revision.
        boolean isRoleDeleted = release.equals("3.4") || release.equals("3.5");
        if (isRoleDeleted) {
            runOk(source, "role delete revoked");
            Await.await(
                    "a second snapshot",
                    Cluster.WAIT_TIMEOUT,
                    () -> backup.runOk("list").endsWith(", 2\n"));
        }

        long lease = client.lease().grant(Duration.ofSeconds(777)).id();
        client.kv().put(Key.of("leased"), Value.of("1"), PutOption.DEFAULTS.withLease(lease));
        // Deleting these makes one revision of 800 kB, which the recorder can only receive in fragments.
        for (int i = 0; i < 50; i++) {
            client.kv().put("large/" + i + "k".repeat(16_000), "1");
        }
        client.kv().delete(KeyRange.prefix("large/"));
        client.kv().commit(Txn.of(Op.put("changed", "1"), Op.delete(Key.of("deleted"))));
        backup.awaitRestorable(1, revision(client));
        assertThat(backup.log()).contains("asking for fragments");
        runOk(source, "compaction --physical " + revision(client));
        client.kv().put("changed", "2");
        long targetRevision = revision(client);
        var expected = keys(client);
        client.kv().delete(KeyRange.prefix(""));
        client.kv().put("later", "1");
        Await.await(
                "a hash of the last revision matches",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOk("verify").contains("up to revision " + (targetRevision + 2)));
        assertThat(backup.terminate()).as(backup.log()).isZero();
        source.kill();

        var restored = scope.closing(Member.create(dir, "restored"));
        backup.restore(List.of(restored), "--to-revision=" + targetRevision);
        var restoredClient = client(restored.start(etcd));
        assertThat(keys(restoredClient)).hasSize(2).isEqualTo(expected);
        assertThat(revision(restoredClient)).isEqualTo(targetRevision + 2_000_000_000);
        assertThat(runOk(restored, "lease timetolive --keys " + Long.toHexString(lease)))
                .contains("TTL(777s)", "[leased]");
        assertThat(runOk(restored, "role list")).isEqualTo(isRoleDeleted ? "early\n" : "early\nrevoked\n");
        assertThat(new CommandLines(restored.endpoint(), dir)
                        .ceteractl(Line.of("get changed --rev=" + targetRevision))
                        .err())
                .contains("compacted");
        restoredClient.kv().put("changed", "3");
        assertThat(restoredClient.kv().get("changed").kvs().getFirst().version())
                .isEqualTo(4);
    }

    @Test
    void backupSurvivesRecorderAndMemberCrashesAndRestoresACluster() throws Exception {
        var dir = scope.directory();
        var programs = List.of(Program.etcd(), Program.underTest(), Program.etcd());
        var cluster = scope.closing(Cluster.of(dir, 3)).start(programs);
        cluster.moveLeader(cluster.member(2));
        var client = client(cluster.member(2));
        var writers = scope.closing(Writers.start(cluster.members(), Writers.Pace.LIGHT, 1));
        var killedBackup = scope.closing(BackupProcess.start(dir, cluster.members()));
        killedBackup.awaitRestorable(1, revision(client) + 100);
        killedBackup.close();

        writers.awaitMore(100);
        var backup = scope.closing(
                BackupProcess.start(dir, cluster.members(), "--hash-interval=200ms", "--snapshot-interval=1s"));
        backup.awaitRestorable(1, revision(client));
        cluster.member(0).kill();
        backup.awaitLog("through " + cluster.member(1).endpoint());
        writers.awaitMore(100);
        writers.stop();
        long targetRevision = revision(client);
        var expected = keys(client);
        Await.await(
                "a hash of the last revision matches",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOk("verify").contains("up to revision " + targetRevision));
        backup.close();

        client.kv().put("missed", "1");
        client.kv().put("missed", "2");
        runOk(cluster.member(2), "compaction " + (targetRevision + 2));
        var resumedBackup = scope.closing(BackupProcess.start(dir, cluster.members()));
        resumedBackup.awaitRestorable(2, targetRevision + 2);
        assertThat(resumedBackup.runOk("list").lines())
                .hasSize(2)
                .last()
                .asString()
                .contains("compacted");
        assertThat(resumedBackup
                        .runOffline(
                                "restore --data-dir=" + dir.resolve("gap") + " --to-revision=" + (targetRevision + 1))
                        .err())
                .contains("not in the backup");
        resumedBackup.close();
        cluster.close();

        var restored = scope.closing(Cluster.of(Files.createDirectory(dir.resolve("restored")), 3));
        resumedBackup.restore(restored.members(), "--to-revision=" + targetRevision);
        restored.start(programs);
        var restoredClient = client(restored.member(1));
        assertThat(keys(restoredClient)).isEqualTo(expected);
        restoredClient.kv().put("new", "1");
        assertThat(restored.awaitConvergence().revision()).isEqualTo(targetRevision + 2_000_000_001);
    }

    @Test
    void recorderReauthenticatesWhenItsTokenIsInvalidated() throws Exception {
        var dir = scope.directory();
        var member = scope.closing(Member.create(dir, "source"))
                .start(Program.etcd("3.6").withFlags(QUICK_ELECTIONS), "--bcrypt-cost=4");
        for (var line : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
            runOk(member, line);
        }
        var backup =
                scope.closing(BackupProcess.start(dir, List.of(member), "--user=root:secret", "--hash-interval=50ms"));
        backup.awaitRestorable(1, 1);

        // This discards all tokens, as their expiry would.
        runOk(member, "--user=root:secret auth disable");
        runOk(member, "auth enable");
        runOk(member, "--user=root:secret put key value");
        Await.await(
                "a hash of the put matches",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOk("verify").contains("up to revision 2"));
        assertThat(backup.runOk("list").lines()).hasSize(1);
    }

    @Test
    @Tag("release")
    void deletedPrefixIsRecoveredUnderARunningKubeApiserver() throws Exception {
        var dir = scope.directory();
        var ca = new TestCa(dir, "etcd-ca");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(Cluster.withTls(tls, dir, 1));
        var cetera = Program.underTest().withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.6"));
        var member = cluster.start(List.of(cetera)).member(0);
        var api = scope.closing(new ApiServer(dir, tls, member.endpoint()));
        String[] tlsFlags = {
            "--cacert=" + ca.file(), "--cert=" + memberCertificate.certificate(), "--key=" + memberCertificate.key()
        };
        var backup = scope.closing(BackupProcess.start(dir, List.of(member), tlsFlags));
        backup.awaitRestorable(1, 1);
        api.awaitReady();
        cluster.eventually("the default namespace exists", () -> create(api, "first") == 201);
        assertThat(create(api, "second")).isEqualTo(201);
        assertThat(items(api.get(CONFIG_MAPS))).contains("\"first\"", "\"second\"");

        revertADeletedPrefix(member, String.join(" ", tlsFlags), api, backup);
        var itemsBefore = items(api.get(CONFIG_MAPS));

        var deletion = Pattern.compile("\"revision\":(\\d+)")
                .matcher(runOk(member, String.join(" ", tlsFlags) + " del --prefix /registry/configmaps/ -w json"));
        assertThat(deletion.find()).isTrue();
        long deleteRevision = Long.parseLong(deletion.group(1));
        assertThat(create(api, "after-the-accident")).isEqualTo(201);
        assertThat(api.get(CONFIG_MAPS)).doesNotContain("\"first\"");
        backup.awaitRestorable(1, deleteRevision + 1);

        member.kill();
        Files.move(member.dataDir(), dir.resolve("before-the-restore"));
        backup.restore(List.of(member), "--to-revision=" + (deleteRevision - 1));
        member.start(cetera);

        // Resource version 0 is served from the watch cache, which must have listed again.
        cluster.eventually(
                "the cache has the restored objects",
                () -> items(api.get(CONFIG_MAPS + "?resourceVersion=0")).equals(itemsBefore));
        assertThat(items(api.get(CONFIG_MAPS))).isEqualTo(itemsBefore);
        assertThat(create(api, "after-the-restore")).isEqualTo(201);
        backup.awaitRestorable(2, deleteRevision + 2_000_000_000);
        assertThat(backup.runOk("list")).contains("the cluster ID changed");
        assertThat(backup.runOk("verify")).contains("chain 1: ok", "chain 2: ok");
    }

    /// Deletes the namespace's objects and compacts, then finds the moment with `log` and undoes it with `revert`.
    private void revertADeletedPrefix(Member member, String tls, ApiServer api, BackupProcess backup) throws Exception {
        var prefix = " --prefix /registry/configmaps/default/";
        var objects = withoutVersions(items(api.get(CONFIG_MAPS)));
        runOk(member, tls + " del" + prefix);
        Await.await(
                "the log has the deletes",
                Cluster.WAIT_TIMEOUT,
                () -> backup.runOk("log" + prefix).contains("DELETE"));
        long deleteRevision = Long.parseLong(
                backup.runOk("log" + prefix).lines().toList().getLast().split(", ", -1)[1]);
        runOk(member, tls + " compaction " + deleteRevision);
        assertThat(api.get(CONFIG_MAPS)).doesNotContain("\"first\"");

        var fromFlag = " --from=" + scope.directory().resolve("backups");
        assertThat(runOk(
                        member, tls + " backup revert --yes --to-revision=" + (deleteRevision - 1) + fromFlag + prefix))
                .endsWith("Reverted 2 keys.\n");
        Await.await(
                "the watch cache has the objects",
                Cluster.WAIT_TIMEOUT,
                () -> withoutVersions(items(api.get(CONFIG_MAPS + "?resourceVersion=0")))
                        .equals(objects));
    }

    private static String withoutVersions(String json) {
        return json.replaceAll("\"resourceVersion\": *\"\\d+\"", "");
    }

    private static int create(ApiServer api, String name) throws IOException, InterruptedException {
        return api.post(CONFIG_MAPS, "{\"metadata\":{\"name\":\"" + name + "\"},\"data\":{\"of\":\"" + name + "\"}}");
    }

    private static String items(String list) {
        return list.substring(list.indexOf("\"items\""));
    }

    @Test
    @Tag("release")
    void theCommandsOfTheDocumentationRun() throws Exception {
        var dir = scope.directory();
        var blocks = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(Files.readString(Program.repository().resolve("docs/backup.md")))
                .results()
                .map(block -> block.group(1).strip())
                .toList();
        var source = scope.closing(Member.create(dir, "source")).start(Program.underTest());
        var restored = scope.closing(Member.create(dir, "restored"));
        var variables = new HashMap<>(Map.of(
                "PATH", Program.repository().resolve("bin") + ":" + System.getenv("PATH"),
                "ETCDCTL_ENDPOINTS", source.endpoint(),
                "data", restored.dataDir().toString(),
                "name", restored.name(),
                "peer", restored.peerUrl(),
                "all", restored.name() + "=" + restored.peerUrl()));
        try (var freePort = LoopbackPorts.reserve()) {
            variables.put("metrics", "127.0.0.1:" + freePort.getLocalPort());
        }
        var backup = scope.closing(shell(dir, variables, "exec " + blocks.getFirst()));
        backup.awaitRestorable(1, 1);
        var client = client(source);
        client.kv().put("app/config", "precious");
        backup.awaitRestorable(1, 2);
        variables.put("revision", "2");
        variables.put("time", Instant.now().minusMillis(1).toString());
        client.kv().delete(KeyRange.prefix("app/"));
        backup.awaitRestorable(1, 3);

        var outputs = new ArrayList<String>();
        for (var block : blocks.subList(1, blocks.size())) {
            var step = scope.closing(shell(dir, variables, block));
            assertThat(step.awaitExit()).as(block + "\n" + step.log()).isZero();
            outputs.add(step.log());
        }
        assertThat(outputs)
                .satisfiesExactly(
                        check -> assertThat(check).contains("LAST REVISION", "chain 1: ok"),
                        undo -> assertThat(undo).contains("DELETE, \"app/config\"\n", "1 to create, 0 to change"),
                        byRevision -> assertThat(byRevision).contains("Restored 1 key as of revision 2"),
                        byTime -> assertThat(byTime).contains("Restored 1 key as of revision 2"),
                        metrics -> assertThat(metrics)
                                .contains("\ncetera_backup_revision 3\n", "\ncetera_backup_lag_seconds "));
        assertThat(runOk(restored.start(Program.underTest()), "get app/config")).contains("precious");
    }

    private static BackupProcess shell(Path dir, Map<String, String> variables, String script) throws IOException {
        var command = new ProcessBuilder("bash", "-euc", script);
        command.environment().putAll(variables);
        return new BackupProcess(dir, command);
    }
}

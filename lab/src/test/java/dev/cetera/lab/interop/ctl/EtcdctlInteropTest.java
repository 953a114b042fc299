package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Etcdctl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The common etcdctl commands against Cetera, and the errors that etcdctl prints for rejected requests.
@Tag("interop")
class EtcdctlInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member member;
    private Etcdctl ctl;

    @BeforeEach
    void start() throws IOException, InterruptedException {
        member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(Program.underTest());
        ctl = new Etcdctl(member, scope.directory());
    }

    @Test
    void etcdctlPutsGetsAndDeletesKeys() throws Exception {
        assertThat(ctl.runOk("put", "greeting", "hello")).isEqualTo("OK");
        assertThat(ctl.runOk("get", "greeting")).isEqualTo("greeting\nhello");
        assertThat(ctl.runOk("put", "--prev-kv", "greeting", "hi")).isEqualTo("OK\ngreeting\nhello");
        for (int i = 0; i < 12; i++) {
            ctl.runOk("put", "k/%02d".formatted(i), "v" + i);
        }
        assertThat(ctl.runOk("get", "k/", "--prefix", "--limit=2", "--order=DESCEND", "--sort-by=KEY"))
                .isEqualTo("k/11\nv11\nk/10\nv10");
        assertThat(ctl.runOk("get", "k/03", "k/05", "--print-value-only")).isEqualTo("v3\nv4");
        assertThat(json(ctl.runOk("get", "k/10", "--from-key", "-w", "json"))
                        .get("count")
                        .getAsInt())
                .isEqualTo(2);
        long revision = revision();
        ctl.runOk("put", "greeting", "later");
        assertThat(ctl.runOk("get", "greeting", "--rev=" + revision, "--print-value-only"))
                .isEqualTo("hi");
        assertThat(ctl.runOk("get", "greeting", "--consistency=s", "--print-value-only"))
                .isEqualTo("later");
        assertThat(ctl.runOk("del", "k/0", "--prefix")).isEqualTo("10");
        assertThat(ctl.runOk("del", "--prev-kv", "k/10")).isEqualTo("1\nk/10\nv10");
        assertThat(ctl.runOk("get", "k/", "--prefix", "--keys-only")).isEqualTo("k/11");
        assertThat(ctl.runOk("del", "nothing")).isEqualTo("0");
    }

    @Test
    void aTransactionTakesTheBranchThatItsComparesChoose() throws Exception {
        ctl.runOk("put", "a", "1");
        String txn = """
                value("a") = "1"
                version("none") = "0"
                mod("a") > "0"

                put a 2
                get a
                del none

                put a wrong

                """;
        assertThat(ctl.runOkWithInput(txn, "txn")).isEqualTo("SUCCESS\n\nOK\n\na\n2\n\n0");
        assertThat(ctl.runOkWithInput(txn, "txn")).isEqualTo("FAILURE\n\nOK");
        assertThat(ctl.runOk("get", "a", "--print-value-only")).isEqualTo("wrong");
    }

    @Test
    void watchReplaysHistoryAndThenStreamsNewEvents() throws Exception {
        ctl.runOk("put", "w/1", "a");
        ctl.runOk("put", "w/1", "b");
        Path in = Files.createFile(scope.directory().resolve("watch.in"));
        Path out = scope.directory().resolve("watch.out");
        Process watch = ctl.start(
                in, out, scope.directory().resolve("watch.err"), "watch", "w/", "--prefix", "--rev=1", "--prev-kv");
        scope.closing(watch::destroyForcibly);
        Await.await(
                "history is printed",
                Duration.ofSeconds(20),
                () -> Files.readString(out).equals("PUT\nw/1\na\nPUT\nw/1\na\nw/1\nb\n"));
        ctl.runOk("del", "w/1");
        Await.await(
                "the deletion is printed",
                Duration.ofSeconds(20),
                () -> Files.readString(out).endsWith("DELETE\nw/1\nb\nw/1\n\n"));
    }

    @Test
    void leasedKeysAreDeletedOnRevokeOrExpiry() throws Exception {
        String grantOutput = ctl.runOk("lease", "grant", "600");
        assertThat(grantOutput).matches("lease [0-9a-f]{16} granted with TTL\\(600s\\)");
        String id = grantOutput.substring(6, 22);
        ctl.runOk("put", "--lease=" + id, "mortal", "x");
        assertThat(ctl.runOk("lease", "timetolive", id, "--keys"))
                .matches("lease " + id
                        + " granted with TTL\\(600s\\), remaining\\(\\d+s\\), attached keys\\(\\[mortal]\\)");
        assertThat(ctl.runOk("lease", "list")).isEqualTo("found 1 leases\n" + id);
        assertThat(ctl.runOk("lease", "keep-alive", "--once", id))
                .isEqualTo("lease " + id + " keepalived with TTL(600)");
        assertThat(ctl.runOk("lease", "revoke", id)).isEqualTo("lease " + id + " revoked");
        assertThat(ctl.runOk("get", "mortal")).isEmpty();
        assertThat(ctl.runOk("lease", "timetolive", id)).isEqualTo("lease " + id + " already expired");

        String shortLeaseId = ctl.runOk("lease", "grant", "1").substring(6, 22);
        ctl.runOk("put", "--lease=" + shortLeaseId, "short", "x");
        Await.await(
                "the lease runs out",
                Duration.ofSeconds(30),
                () -> ctl.runOk("get", "short").isEmpty());
    }

    @Test
    void healthStatusHashKvAndMemberListDescribeTheMember() throws Exception {
        assertThat(ctl.run("", "endpoint", "health").err()
                        + ctl.run("", "endpoint", "health").out())
                .contains("is healthy: successfully committed proposal");
        assertThat(ctl.runOk("member", "list")).matches("[0-9a-f]+, started, solo, http://.*, http://.*, false");
        JsonObject status = JsonParser.parseString(ctl.runOk("endpoint", "status", "-w", "json"))
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("Status");
        assertThat(status.get("version").getAsString()).startsWith("3.");
        assertThat(status.get("dbSize").getAsLong()).isPositive();
        assertThat(status.get("leader").getAsBigInteger())
                .isEqualTo(status.getAsJsonObject("header").get("member_id").getAsBigInteger());
        assertThat(ctl.runOk("alarm", "list")).isEmpty();
        ctl.runOk("put", "a", "1");
        String hash = ctl.runOk("endpoint", "hashkv");
        assertThat(hash).matches(".*, \\d+");
        assertThat(ctl.runOk("defrag")).startsWith("Finished defragmenting etcd member");
        assertThat(ctl.runOk("endpoint", "hashkv")).isEqualTo(hash);
        assertThat(ctl.runOk("get", "a")).isEqualTo("a\n1");
    }

    @Test
    void rejectedRequestsHaveEtcdErrorTexts() throws Exception {
        ctl.runOk("put", "a", "1");
        ctl.runOk("put", "a", "2");
        ctl.runOk("put", "a", "3");
        assertRefused("etcdserver: mvcc: required revision is a future revision", "get", "a", "--rev=99999");
        assertRefused("etcdserver: mvcc: required revision is a future revision", "compaction", "99999");
        assertThat(ctl.runOk("compaction", "3")).isEqualTo("compacted revision 3");
        assertRefused("etcdserver: mvcc: required revision has been compacted", "get", "a", "--rev=2");
        assertRefused("etcdserver: mvcc: required revision has been compacted", "compaction", "2");
        assertRefused("etcdserver: key is not provided", "put", "", "x");
        assertRefused("etcdserver: requested lease not found", "put", "--lease=1234", "a", "x");
        assertRefused("etcdserver: key not found", "put", "--ignore-value", "none");
        assertRefused("etcdserver: requested lease not found", "lease", "keep-alive", "--once", "1234");
        assertThat(ctl.run("", "lease", "revoke", "1234").err())
                .contains("failed to revoke lease (etcdserver: requested lease not found)");
        assertThat(ctl.run("\nput a 1\nput a 2\n\n\n", "txn").lastError())
                .isEqualTo("Error: etcdserver: duplicate key given in txn request");
        assertThat(ctl.run("\n" + "get a\n".repeat(129) + "\n\n", "txn").lastError())
                .isEqualTo("Error: etcdserver: too many operations in txn request");
        assertThat(ctl.run("x".repeat(1_572_864), "put", "big").lastError())
                .isEqualTo("Error: etcdserver: request is too large");
        assertThat(ctl.runOk("get", "", "--prefix")).isEqualTo("a\n3");
        assertThat(revision()).isEqualTo(4);
    }

    @Test
    void noSpaceAlarmRejectsWritesUntilDefragAndDisarm() throws Exception {
        assertThat(member.terminate()).isEqualTo(143);
        member.start(Program.underTest(), "--quota-backend-bytes=1048576");
        String largeValue = "x".repeat(100_000);
        String noSpaceError = "Error: etcdserver: mvcc: database space exceeded";
        // Each commit between two puts copies a page of values, so a slow machine fills the quota with fewer of them.
        for (int i = 0; i < 3; i++) {
            ctl.runOkWithInput(largeValue, "put", "big");
        }
        Await.await(
                "the quota is used up",
                Duration.ofSeconds(30),
                () -> ctl.run(largeValue, "put", "big").lastError().equals(noSpaceError));
        assertThat(ctl.runOk("alarm", "list")).matches("memberID:\\d+ alarm:NOSPACE");
        assertThat(member.get("/health").body().strip()).isEqualTo("{\"health\":\"false\"}");
        assertThat(ctl.run("", "put", "a", "1").lastError()).isEqualTo(noSpaceError);
        assertThat(ctl.run("\nput a 1\n\n\n", "txn").lastError()).isEqualTo(noSpaceError);
        assertThat(ctl.run("", "lease", "grant", "10").err()).contains("etcdserver: mvcc: database space exceeded");
        assertThat(ctl.runOk("get", "big", "--keys-only")).isEqualTo("big");

        assertThat(ctl.runOk("del", "big")).isEqualTo("1");
        ctl.runOk("compaction", "--physical", Long.toString(revision()));
        assertThat(ctl.runOk("defrag")).startsWith("Finished defragmenting etcd member");
        assertThat(ctl.run("", "put", "a", "1").lastError()).isEqualTo(noSpaceError);
        assertThat(ctl.runOk("alarm", "disarm")).matches("memberID:\\d+ alarm:NOSPACE");
        assertThat(ctl.runOk("put", "a", "1")).isEqualTo("OK");
        assertThat(ctl.runOk("alarm", "list")).isEmpty();
        assertThat(member.get("/health").body().strip()).isEqualTo("{\"health\":\"true\"}");
    }

    @Test
    void aSnapshotIsVerifiedByEtcdctlAndRestoredByARealEtcd() throws Exception {
        for (int i = 0; i < 50; i++) {
            ctl.runOk("put", "k" + i % 7, "v" + i);
        }
        ctl.runOk("compaction", "20");
        ctl.runOk("del", "k3");
        Path file = scope.directory().resolve("backup.db");
        assertThat(ctl.runOk("snapshot", "save", file.toString())).contains("Snapshot saved at " + file);
        JsonObject status = json(ctl.runOk("snapshot", "status", file.toString(), "-w", "json"));
        assertThat(status.get("revision").getAsLong()).isEqualTo(revision());
        assertThat(status.get("totalKey").getAsLong()).isGreaterThan(30);
        assertThat(status.get("hash").getAsLong()).isNotZero();

        Member restored = scope.closing(Member.create(scope.directory(), "default"));
        ctl.runOk(
                "snapshot",
                "restore",
                file.toString(),
                "--data-dir=" + restored.dataDir(),
                "--initial-cluster=default=" + "http://localhost:2380");
        restored.start(Program.etcd());
        assertThat(new Etcdctl(restored, scope.directory()).runOk("get", "", "--prefix"))
                .isEqualTo(ctl.runOk("get", "", "--prefix"));
    }

    private void assertRefused(String text, String... arguments) throws IOException, InterruptedException {
        Etcdctl.Result result = ctl.run("", arguments);
        assertThat(result.code()).as(result.err()).isNotZero();
        assertThat(result.lastError()).isEqualTo("Error: " + text);
    }

    private long revision() throws IOException, InterruptedException {
        return json(ctl.runOk("get", "none", "-w", "json"))
                .getAsJsonObject("header")
                .get("revision")
                .getAsLong();
    }

    private static JsonObject json(String text) {
        return JsonParser.parseString(text).getAsJsonObject();
    }
}

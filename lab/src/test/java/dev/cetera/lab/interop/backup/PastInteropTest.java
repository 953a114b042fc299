package dev.cetera.lab.interop.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// `history`, `space` and `backup revert --from` on real members and their files.
@Tag("interop")
class PastInteropTest {
    private static final String CONFIG_MAP = "/registry/configmaps/default/a";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Member start(String name, String program) throws Exception {
        return scope.closing(Member.create(scope.directory(), name))
                .start(Program.underTest(program), "--heartbeat-interval=40", "--election-timeout=400");
    }

    private Client client(Member member) {
        return scope.closing(Client.builder()
                .endpoints(member.endpoint())
                .timeout(Cluster.WAIT_TIMEOUT)
                .connect());
    }

    /// Returns a ConfigMap in the storage format of Kubernetes, whose entry `mode` has a value of three bytes.
    private static Value configMap(String mode) {
        var encoded = "k8s\0\n\017\n\002v1\022\011ConfigMap\022\015\022\013\n\004mode\022\003" + mode;
        return Value.of(ByteString.copyFromUtf8(encoded).toByteArray());
    }

    @ParameterizedTest
    @Variants(
            eachChange = {"etcd-3.3", "etcd-3.7"},
            daily = {"cetera", "etcd-3.4", "etcd-3.5", "etcd-3.6"})
    void theCommandsReadAMemberItsSnapshotAndItsBackend(String program) throws Exception {
        var member = start("member", program);
        var ctl = Ceteractl.forMember(member).withFlags("--command-timeout=1m");
        var kv = client(member).kv();
        for (var line : List.of("put app/a 1", "put app/a 2", "put app/a 3", "put app/gone x", "del app/gone")) {
            ctl.runOk(line);
        }
        kv.put(Key.of(CONFIG_MAP), configMap("old"));
        kv.put(Key.of(CONFIG_MAP), configMap("new"));
        assertThat(ctl.runOk("history app/a"))
                .containsSubsequence("Revision 4: version 3", "Revision 2: version 1", "created the key");
        assertThat(ctl.runOk("history --diff " + CONFIG_MAP)).containsPattern("- +mode: old\n +\\+ +mode: new");
        assertThat(ctl.run("history app/gone").err()).contains("does not exist", "--from");
        ctl.runOk("compaction --physical 3");
        var compacted = ctl.runOk("history app/a -w json");
        assertThat(compacted).containsSubsequence("\"3\"", "\"2\"", "\"end\":\"compacted\"");
        assertThat(ctl.run("history app/a --rev=2").code()).isEqualTo(3);

        var snapshot = scope.directory().resolve("snapshot.db");
        var from = " --from=" + snapshot;
        ctl.runOk("snapshot save " + snapshot);
        assertThat(ctl.runOk("history app/a -w json" + from)).isEqualTo(compacted);
        assertThat(ctl.runOk("history app/gone" + from)).startsWith("Revision 6: deleted\nRevision 5: version 1");
        var space = ctl.runOk("space --prefix=app/" + from);
        assertThat(space).contains("compacted at 3", "Live:    6 B in 1 key", "History: 23 B in 3 versions");

        ctl.runOk("del --prefix app/");
        ctl.runOk("put app/new y");
        var revert = "backup revert --yes --prefix=app/" + from;
        assertThat(ctl.run(revert + " --to-revision=2").code()).isEqualTo(3);
        ctl.runOk(revert);
        assertThat(ctl.runOk("get --prefix app/")).isEqualTo("app/a\n3\n");
        ctl.runOk(revert + " --to-revision=5");
        assertThat(ctl.runOk("get --prefix app/")).isEqualTo("app/a\n3\napp/gone\nx\n");

        var backend = "history app/a --rev=8 -w json --from=" + member.dataDir().resolve("member/snap/db");
        assertThat(ctl.run(backend).err()).contains("is in use", "snapshot save");
        var _ = member.terminate();
        assertThat(ctl.runOk(backend)).isEqualTo(compacted);
    }

    @Test
    void aSnapshotOfAnotherClusterNeedsItsFlagAndLendsNoLease() throws Exception {
        var other = start("other", "etcd-3.7");
        var member = start("member", "etcd-3.7");
        var leased = PutOption.DEFAULTS.withLease(7);
        for (var client : List.of(client(other), client(member))) {
            var _ = client.lease().grant(Duration.ofMinutes(10), 7);
        }
        client(other).kv().put(Key.of("app/theirs"), Value.of("1"), leased);
        client(other).kv().put("app/plain", "1");
        client(member).kv().put(Key.of("app/lock"), Value.of("1"), leased);
        client(member).kv().put("unrelated", "1");
        var snapshot = scope.directory().resolve("other.db");
        Ceteractl.forMember(other).runOk("snapshot save " + snapshot);
        var ctl = Ceteractl.forMember(member);
        var revert = "backup revert --yes --allow-skipped --prefix=app/ --from=" + snapshot;

        var refused = ctl.run(revert);
        assertThat(refused.code()).isEqualTo(3);
        assertThat(refused.err()).contains("another cluster", "--allow-other-cluster");
        assertThat(ctl.run(revert + " --dry-run").err()).contains("another cluster", "deletes 1 key with a lease");
        assertThat(ctl.runOk("get --prefix app/")).isEqualTo("app/lock\n1\n");

        assertThat(ctl.runOk(revert + " --allow-other-cluster")).contains("skip \"app/theirs\"");
        assertThat(ctl.runOk("get --prefix app/")).isEqualTo("app/plain\n1\n");
    }

    @Test
    void topAndTheDoctorSayWhenHistoryDominates() throws Exception {
        var member = start("member", "cetera");
        var ctl = Ceteractl.forMember(member).withFlags("--command-timeout=1m");
        var kv = client(member).kv();
        kv.put("/blamed/live/a", "v".repeat(1_000_000));
        for (int i = 0; i < 40; i++) {
            kv.put("/busy/key", "v".repeat(500_000));
        }
        Await.await(
                "the backend has the history",
                Cluster.WAIT_TIMEOUT,
                () -> ctl.runOk("top").contains("history probably dominates: live keys are only 1.5 MB"));
        assertThat(ctl.runOk("top -w json")).contains("ceteractl space --from");
        assertThat(ctl.doctor("").findingsOf("history"))
                .singleElement()
                .satisfies(
                        finding -> assertThat(finding.remedy()).containsSubsequence("snapshot save", "space --from"));

        ctl.runOk("compaction --physical 42");
        assertThat(ctl.doctor("").findingsOf("history")).isEmpty();
        Await.await(
                "the pages are free",
                Cluster.WAIT_TIMEOUT,
                () -> !ctl.runOk("top").contains("history"));
    }
}

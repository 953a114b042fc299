package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A Cetera member has other data than its two peers.
@Tag("interop")
class DivergenceInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    /// The member is restored from an older backup. Each kind of peer reports its progress in another way.
    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "etcd-3.7",
            daily = {"etcd-3.3", "cetera"})
    void memberWithDivergedDataStopsServing(String kind) throws Exception {
        var peer = kind.equals("cetera") ? CETERA : Program.named(kind);
        Path olderSnapshot = scope.directory().resolve("older.db");
        Path newerSnapshot = scope.directory().resolve("newer.db");
        try (var source = Member.create(scope.directory(), "source").start(peer)) {
            Tools.etcdctl(source, "put", "first", "1");
            Tools.etcdctl(source, "snapshot", "save", olderSnapshot.toString());
            Tools.etcdctl(source, "put", "second", "2");
            Tools.etcdctl(source, "snapshot", "save", newerSnapshot.toString());
        }
        var cluster = scope.closing(Cluster.of(scope.directory(), 3));
        var diverged = cluster.member(2);
        for (var member : cluster.members()) {
            Tools.restore(member == diverged ? olderSnapshot : newerSnapshot, cluster, member);
            member.launch(member == diverged ? CETERA : peer);
        }

        cluster.eventually(
                "the member finds the difference",
                () -> diverged.logFrom(0).contains("has diverged from the majority"));
        cluster.eventually(
                "the member fails /health", () -> diverged.get("/health").statusCode() == 503);
        assertThat(diverged.logFrom(0)).contains("this member has revision 2", " has revision 3");
        assertThat(diverged.get("/readyz").body()).contains("data_corruption failed: this member has revision 2");
        assertThat(diverged.get("/livez").statusCode()).isEqualTo(200);
        assertThatThrownBy(() -> Session.anonymous(cluster, diverged).keys())
                .hasMessage("UNAVAILABLE: etcdserver: member has diverged from the cluster");
        for (var member : cluster.membersExcept(diverged)) {
            member.awaitHealthy(Cluster.WAIT_TIMEOUT);
            assertThat(Session.anonymous(cluster, member).keys()).containsExactly("first", "second");
        }
        assertThat(Ceteractl.forMember(cluster.member(0)).run("cluster check").out())
                .containsPattern("problem: voter m3 .* member has diverged");

        // Without one peer, no comparison could find the difference again.
        cluster.member(1).kill();
        diverged.kill();
        diverged.launch(CETERA);
        var served = new AtomicBoolean();
        cluster.eventually("the member refuses a read", () -> {
            var failure = catchThrowable(() -> cluster.connection(diverged)
                    .kv(Requests.DEADLINE)
                    .range(RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("first"))
                            .setSerializable(true)
                            .build()));
            served.compareAndSet(false, failure == null);
            return failure == null || String.valueOf(failure.getMessage()).contains("member has diverged");
        });
        assertThat(served).isFalse();

        if (!kind.equals("cetera")) {
            diverged.terminate();
            assertThat(Ceteractl.doctorOnDataDirs("", diverged).messages("member-diverged"))
                    .hasSize(1);
            diverged.start(peer);
            assertThat(Requests.retry(cluster, Session.anonymous(cluster, diverged)::keys))
                    .containsExactly("first");
        }
    }

    @Test
    @Tag("release")
    void memberWithAnotherHashStartsUnlessEtcdsFlagForbidsIt() throws Exception {
        var latest = CETERA.withFlags("--initial-cluster-release=3.7");
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(latest, latest, latest));
        var damaged = cluster.member(2);
        Tools.etcdctl(damaged, "put", "balance", "100-euros");
        damaged.terminate();
        damaged.start(Program.etcd("3.7")); // which drops the checksums
        damaged.terminate();
        var backend = damaged.dataDir().resolve("member/snap/db");
        Files.writeString(backend, Files.readString(backend, ISO_8859_1).replace("100-eur", "900-eur"), ISO_8859_1);

        damaged.start(CETERA);
        assertThat(Tools.etcdctl(damaged, "get", "balance")).contains("900-euros");
        assertThat(Tools.etcdctl(damaged, "alarm", "list")).isBlank();

        damaged.terminate();
        damaged.launch(CETERA.withFlags("--feature-gates=InitialCorruptCheck=true"));
        cluster.eventually(
                "the member refuses to start",
                () -> damaged.logFrom(0).contains("found data inconsistency with peers"));
    }

    /// etcd loses a key that one revision deletes and creates again, if exactly that revision is compacted.
    @Test
    @Tag("release")
    void autopilotKeepsTheOnlyMemberThatHasNotLostAKey() throws Exception {
        var etcd = Program.etcd("3.7");
        var autopilot = CETERA.withFlags("--autopilot");
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(etcd, etcd, etcd));
        var intact = cluster.member(2);
        cluster.eventually(
                "the cluster version is set",
                () -> intact.get("/version").body().contains("\"etcdcluster\":\"3.7"));
        intact.terminate();
        intact.start(CETERA);

        recreateAndCompact(Session.anonymous(cluster, intact), "key");
        assertThat(Session.anonymous(cluster, intact).keys()).containsExactly("key");
        for (var member : cluster.membersExcept(intact)) {
            cluster.eventually("etcd compacts", () -> member.logFrom(0).contains("finished scheduled compaction"));
            member.terminate();
            member.start(etcd);
            assertThat(Requests.retry(cluster, Session.anonymous(cluster, member)::keys))
                    .isEmpty();
        }
        // The hashes can be compared from the next revision on. Autopilot does so soon after its start.
        var later =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("later")).build();
        Requests.retry(cluster, () -> Session.anonymous(cluster, intact).kv().put(later));
        intact.terminate();
        intact.start(autopilot);
        cluster.eventually("autopilot waits", () -> intact.logFrom(0).contains("waiting for an operator"));

        // Cetera takes over the directories that lack the key.
        for (var member : cluster.membersExcept(intact)) {
            member.terminate();
            member.start(autopilot);
        }
        cluster.eventually(
                "autopilot still waits",
                () -> Tools.run(Tools.ceteractlCommand(intact, null, "cluster", "status"))
                        .contains("waiting for an operator"));
        assertThat(intact.logFrom(0)).doesNotContain("stopping this member");

        intact.terminate();
        var copy = scope.closing(Member.create(scope.directory(), "copy"));
        var backend = intact.dataDir().resolve("member/snap/db").toString();
        Tools.run(Tools.ceteractlCommand(
                copy, null, "snapshot", "restore", backend, "--skip-hash-check", "--data-dir=" + copy.dataDir()));
        assertThat(Tools.etcdctl(copy.start(etcd), "get", "key")).startsWith("key\n");
    }

    private static void recreateAndCompact(Session session, String name) {
        var key = ByteString.copyFromUtf8(name);
        var put = PutRequest.newBuilder().setKey(key).build();
        var delete = DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(ByteString.copyFromUtf8("\0"));
        var txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put));
        session.kv().put(put);
        long revision = session.kv().txn(txn.build()).getHeader().getRevision();
        session.kv()
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }
}

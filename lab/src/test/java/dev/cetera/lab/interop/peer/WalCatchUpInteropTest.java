package dev.cetera.lab.interop.peer;

import static dev.cetera.rpc.GrpcRequests.putOp;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Members with small heaps send, store and replay more entries than their heaps hold, beside etcd 3.7.
@Tag("interop")
class WalCatchUpInteropTest {
    private static final Program ETCD = Program.etcd("3.7");
    private static final Program CETERA = Program.underTest()
            .withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx128m"))
            .withFlags("--initial-cluster-release=3.7");

    private static final ByteString MEGABYTE = ByteString.copyFrom(new byte[1_000_000]);
    private static final String INSTALLS_SNAPSHOT = "applying snapshot";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static void write(Cluster cluster, Member member, int megabytes) {
        for (int i = 0; i < megabytes; i++) {
            var put = putRequest(ByteString.copyFromUtf8("key" + i % 3), MEGABYTE);
            var _ = cluster.connection(member).kv(Duration.ofSeconds(30)).put(put);
        }
    }

    @Test
    void etcdCatchesUpFromTheWalOfARestartedLeader() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(CETERA, CETERA, ETCD));
        var first = cluster.member(0);
        var second = cluster.member(1);
        var etcd = cluster.member(2);
        cluster.moveLeader(first);
        cluster.awaitConvergence();
        etcd.kill();
        write(cluster, first, 70);
        first.kill();
        second.kill();
        first.launch(CETERA);

        etcd.start(ETCD);

        cluster.awaitConvergence();
        assertThat(first.logFrom(0)).contains("sending entries from the WAL");
        assertThat(etcd.logFrom(0)).doesNotContain(INSTALLS_SNAPSHOT);
        first.kill();
        first.start(ETCD);
        cluster.awaitConvergence();
    }

    @Test
    @Tag("release")
    void memberAcceptsAppendsFromGoLeaderDuringSnapshotInstall() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1));
        cluster.start(List.of(ETCD.withFlags("--snapshot-count=100", "--snapshot-catchup-entries=10")));
        var leader = cluster.member(0);
        for (int i = 0; i < 800; i++) {
            var txn = TxnRequest.newBuilder();
            for (int j = 0; j < 128; j++) {
                var key = ByteString.copyFromUtf8(j + "/" + i);
                txn.addSuccess(putOp(PutRequest.newBuilder().setKey(key)));
            }
            var _ = cluster.connection(leader).kv(Duration.ofSeconds(30)).txn(txn.build());
        }
        var learner = cluster.addLearner("learner", leader);
        learner.launch(CETERA);
        cluster.eventually("the installation begins", () -> learner.logFrom(0).contains(INSTALLS_SNAPSHOT));
        // The entries then arrive all at once, while the member builds its key index.
        learner.suspend();
        write(cluster, leader, 50);
        learner.resume();

        long revision = cluster.status(leader).getHeader().getRevision();
        cluster.eventually(
                "the learner catches up",
                () -> cluster.status(learner).getHeader().getRevision() == revision);
        assertThat(learner.logFrom(0)).containsOnlyOnce(INSTALLS_SNAPSHOT);
        learner.kill();
        learner.launch(ETCD);
        cluster.eventually(
                "etcd takes over", () -> cluster.status(learner).getHeader().getRevision() == revision);
    }

    @Test
    @Tag("release")
    void aMemberStartsOnAWalOfEtcdThatExceedsItsHeap() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(ETCD));
        var member = cluster.member(0);
        write(cluster, member, 150);
        long revision = cluster.status(member).getHeader().getRevision();
        member.kill();

        member.start(CETERA);

        assertThat(cluster.status(member).getHeader().getRevision()).isEqualTo(revision);
        assertThat(member.logFrom(0)).contains("applying entries from the WAL");
    }
}

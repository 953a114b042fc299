package dev.cetera.lab.interop.memory;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.putOp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Revisions that do not fit in a member's heap, beside etcd.
@Tag("interop")
class LargeRevisionInteropTest {
    /// Their changes would take about 140 MB of heap.
    private static final int KEYS = Integer.getInteger("cetera.keys", 120_000);

    private static final String PADDING = "k".repeat(200);
    private static final int TXN_OPS = 2_000;
    private static final long LEASE = 7;

    private final Program etcd = Program.etcd("3.7");
    private final Program cetera = Program.underTest()
            .withEnvironment(Map.of("CETERA_JAVA_OPTS", "-Xmx96m", "ETCD_INITIAL_CLUSTER_RELEASE", "3.7"));

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Cluster start(Program... programs) throws IOException {
        return scope.closing(Cluster.of(scope.directory(), programs.length, "--max-txn-ops", "" + TXN_OPS))
                .start(List.of(programs));
    }

    private static void fill(RawConnection connection, String prefix, long lease) {
        for (int first = 0; first < KEYS; first += TXN_OPS) {
            var txn = TxnRequest.newBuilder();
            for (int i = first; i < first + TXN_OPS; i++) {
                var key = ByteString.copyFromUtf8(prefix + "/" + i + PADDING);
                txn.addSuccess(putOp(PutRequest.newBuilder().setKey(key).setLease(lease)));
            }
            var _ = connection.kv(WAIT_TIMEOUT).txn(txn.build());
        }
    }

    private static DeleteRangeRequest deletePrefix(String prefix) {
        return deleteRangeRequest(ByteString.copyFromUtf8(prefix + "/"), ByteString.copyFromUtf8(prefix + "0"));
    }

    private static long count(Cluster cluster, Member member, long revision) {
        var request = RangeRequest.newBuilder()
                .setKey(RawConnection.FIRST_KEY)
                .setRangeEnd(RawConnection.FIRST_KEY)
                .setRevision(revision)
                .setCountOnly(true);
        return cluster.connection(member)
                .kv(WAIT_TIMEOUT)
                .range(request.build())
                .getCount();
    }

    @Test
    @Tag("release")
    void largeDeleteAndRevokeGiveTheSameStateOnGoAndCetera() throws Exception {
        // This raises the request timeout from 7 s, which etcd's own apply can exceed on a busy machine, to 25 s.
        var cluster = start(etcd.withFlags("--election-timeout=10000"), cetera);
        var goConnection = cluster.connection(cluster.member(0));
        var ceteraMember = cluster.member(1);
        cluster.moveLeader(cluster.member(0));
        var _ = goConnection
                .lease(WAIT_TIMEOUT)
                .leaseGrant(
                        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600).build());
        fill(cluster.connection(ceteraMember), "plain", 0);
        fill(cluster.connection(ceteraMember), "leased", LEASE);

        var request = LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true);
        var response = cluster.connection(ceteraMember).lease(WAIT_TIMEOUT).leaseTimeToLive(request.build());
        assertThat(response.getGrantedTTL()).isEqualTo(3600);
        assertThat(new HashSet<>(response.getKeysList()).size()).isEqualTo(KEYS);

        assertThat(goConnection
                        .kv(WAIT_TIMEOUT)
                        .deleteRange(deletePrefix("plain"))
                        .getDeleted())
                .isEqualTo(KEYS);
        var _ = goConnection
                .lease(WAIT_TIMEOUT)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build());

        var state = cluster.awaitConvergence();
        assertThat(count(cluster, ceteraMember, 0)).isZero();
        ceteraMember.kill();
        ceteraMember.start(etcd);
        assertThat(cluster.awaitConvergence()).isEqualTo(state);
    }

    @Test
    void etcdTakesOverADirectoryWhoseMemberWasKilledDuringADelete() throws Exception {
        var cluster = start(cetera);
        var member = cluster.member(0);
        fill(cluster.connection(member), "key", 0);
        long revisionBeforeDelete = cluster.status(member).getHeader().getRevision();
        var backend = member.dataDir().resolve("member/snap/db");
        var _ = cluster.connection(member).maintenance(WAIT_TIMEOUT).hash(HashRequest.getDefaultInstance()); // commits
        long index = cluster.status(member).getRaftIndex();
        long size = Files.size(backend);

        var _ = KVGrpc.newFutureStub(cluster.connection(member).channel()).deleteRange(deletePrefix("key"));
        cluster.eventually(
                "the delete is in the log and makes the backend grow",
                () -> cluster.status(member).getRaftIndex() > index && Files.size(backend) > size);
        member.kill();
        member.start(etcd);

        assertThat(count(cluster, member, 0)).isZero();
        assertThat(count(cluster, member, revisionBeforeDelete)).isEqualTo(KEYS);
        var hash = cluster.connection(member).hash();
        assertThat(hash.getHeader().getRevision()).isEqualTo(revisionBeforeDelete + 1);

        // The rebuild of the index meets the large revision.
        var _ = member.terminate();
        member.start(cetera);
        assertThat(cluster.connection(member).hash().getHash()).isEqualTo(hash.getHash());
    }
}

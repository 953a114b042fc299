package dev.cetera.lab.interop.peer;

import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.cluster.StateDigest;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A member that has missed more entries than the leader retains catches up from a snapshot.
@Tag("interop")
class SnapshotInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final Program ETCD = Program.etcd();
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /// More than the 5000 entries that etcd keeps behind its snapshot, and the steps between snapshots.
    private static final int MISSED_PUTS = 5600;

    /// So low a count also stops a Cetera leader from sending the missed entries from its WAL.
    private static final String SNAPSHOT_COUNT_FLAG = "--snapshot-count=200";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void ceteraFollowerInstallsASnapshotFromAGoLeader() throws Exception {
        Cluster cluster = startCluster(List.of(ETCD, CETERA, ETCD));
        assertCatchesUp(cluster, cluster.member(1), cluster.member(0));
        assertThat(Files.readString(cluster.member(1).log()))
                .contains("successfully received and saved database snapshot")
                .contains("applied incoming snapshot at index");
    }

    @Test
    void goFollowerInstallsASnapshotFromACeteraLeader() throws Exception {
        Cluster cluster = startCluster(List.of(CETERA, ETCD, CETERA));
        assertCatchesUp(cluster, cluster.member(1), cluster.member(0));
        assertThat(Files.readString(cluster.member(0).log())).contains("sent out successfully");
    }

    @Test
    @Tag("release")
    void ceteraFollowerInstallsASnapshotFromACeteraLeader() throws Exception {
        Cluster cluster = startCluster(List.of(CETERA, CETERA, CETERA));
        assertCatchesUp(cluster, cluster.member(1), cluster.member(0));
        assertThat(Files.readString(cluster.member(1).log())).contains("applied incoming snapshot at index");
    }

    private Cluster startCluster(List<Program> programs) throws Exception {
        return scope.closing(Cluster.of(scope.directory(), programs.size(), SNAPSHOT_COUNT_FLAG))
                .start(programs);
    }

    /// After catching up, the member leads, serves the snapshot's data, and restarts from its own files.
    private void assertCatchesUp(Cluster cluster, Member lagging, Member leader) throws Exception {
        RawConnection rawConnection = cluster.connection(leader);
        long lease = rawConnection
                .lease(CALL_TIMEOUT)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build())
                .getID();
        cluster.moveLeader(leader);
        rawConnection.putAll(100, i -> put("before/" + i, i, 0));
        lagging.kill();
        rawConnection.putAll(1, i -> put("leased", i, lease));
        rawConnection.putAll(MISSED_PUTS, i -> put("missed/" + i % 1000, i, 0));
        assertThat(cluster.leader()).isSameAs(leader);

        lagging.start(lagging.program());
        cluster.awaitConvergence();
        cluster.moveLeader(lagging);
        RawConnection laggingConnection = cluster.connection(lagging);
        laggingConnection.putAll(100, i -> put("after/" + i, i, 0));
        var status = laggingConnection.lease(CALL_TIMEOUT).leaseTimeToLive(timeToLiveWithKeysRequest(lease));
        assertThat(status.getGrantedTTL()).isEqualTo(3600);
        assertThat(status.getKeysList()).containsExactly(ByteString.copyFromUtf8("leased"));
        StateDigest digest = cluster.awaitConvergence();
        lagging.kill();
        lagging.start(lagging.program());
        assertThat(cluster.awaitConvergence()).isEqualTo(digest);
    }

    private static PutRequest put(String key, long value, long lease) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("value " + value))
                .setLease(lease)
                .build();
    }
}

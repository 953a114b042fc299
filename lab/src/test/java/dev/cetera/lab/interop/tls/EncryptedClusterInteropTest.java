package dev.cetera.lab.interop.tls;

import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Members with mutual TLS between peers. A new member of the other implementation than the leader's
/// catches up from a snapshot, leads, and rejoins after it is killed.
@Tag("interop")
class EncryptedClusterInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final Program ETCD = Program.etcd();

    /// More than the 5000 entries that etcd keeps behind its snapshot, and the steps between snapshots.
    private static final int PUTS_BEFORE_JOIN = 5600;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    @Tag("release")
    void ceteraInstallsASnapshotFromAGoLeaderOverTls() throws Exception {
        // The second member is Cetera, so that the cluster stays at a version that both support.
        var joiner = joinLeadAndRestart(CETERA, ETCD, CETERA);
        assertThat(Files.readString(joiner.log()))
                .contains("successfully received and saved database snapshot")
                .contains("applied incoming snapshot at index");
    }

    @Test
    void goMemberInstallsASnapshotFromACeteraLeaderOverTls() throws Exception {
        var joiner = joinLeadAndRestart(ETCD, CETERA);
        assertThat(Files.readString(joiner.log())).contains("successfully received and saved database snapshot");
    }

    /// @param initialPrograms the initial members; the first one leads
    private Member joinLeadAndRestart(Program joinerProgram, Program... initialPrograms) throws Exception {
        var ca = new TestCa(scope.directory(), "authority");
        var memberCertificate = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1"));
        var clusterTls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(
                Cluster.withTls(clusterTls, scope.directory(), initialPrograms.length, "--snapshot-count=200"));
        cluster.start(List.of(initialPrograms));
        var first = cluster.member(0);
        cluster.moveLeader(first);
        cluster.connection(first).putAll(PUTS_BEFORE_JOIN, i -> put("before/" + i % 1000, i));

        var joiner = cluster.add("joined", first);
        joiner.start(joinerProgram);
        cluster.awaitConvergence();
        cluster.moveLeader(joiner);
        cluster.connection(joiner).putAll(100, i -> put("after/" + i, i));
        cluster.awaitConvergence();
        joiner.kill();
        joiner.start(joinerProgram);
        cluster.connection(first).putAll(100, i -> put("later/" + i, i));
        cluster.awaitConvergence();
        return joiner;
    }

    private static PutRequest put(String key, long value) {
        return putRequest(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8("value " + value));
    }
}

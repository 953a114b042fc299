package dev.cetera.lab.interop.peer;

import static dev.cetera.rpc.GrpcRequests.physicalCompactionRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.ClusterStatusGrpc;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.TestScope;
import java.io.File;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// New learners are killed in the middle of a snapshot from a Cetera leader, which a slow link holds open.
@Tag("release")
class ResumedTransferInteropTest {
    private static final Program CETERA = Program.underTest();
    private static final int KEYS = 200;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[40_000]);

    /// More than the interval at which a database of this size is synced.
    private static final long PARTIAL_BYTES = 3 << 20;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Network network = new Network();

    @Test
    void ceteraResumesASnapshotTransferAndGoDeletesPartialFiles() throws Exception {
        var cluster = filledCluster();
        var leader = cluster.member(0);

        var ceteraLearner = interruptedLearner(cluster, "m2");
        ceteraLearner.launch(CETERA);
        awaitKeys(cluster, ceteraLearner);
        assertThat(Files.readString(leader.log())).contains("resuming database snapshot");
        assertThat(Files.readString(ceteraLearner.log())).doesNotContain("rebuilding the key index");
        assertThat(activities(cluster)).isEmpty();
        ceteraLearner.kill();
        ceteraLearner.launch(Program.etcd("3.7"));
        awaitKeys(cluster, ceteraLearner);
        ceteraLearner.kill();
        cluster.remove(ceteraLearner, leader);

        var goLearner = interruptedLearner(cluster, "m3");
        goLearner.launch(Program.etcd("3.7"));
        awaitKeys(cluster, goLearner);
        assertThat(partialFiles(goLearner)).isEmpty();
    }

    private Cluster filledCluster() throws Exception {
        scope.closing(network);
        var cluster = scope.closing(Cluster.of(scope.directory(), 1, "--snapshot-count=10"));
        cluster.start(List.of(CETERA.withFlags("--initial-cluster-release=3.7", "--snapshot-catchup-entries=1")))
                .registerIds(network);
        var connection = cluster.connection(cluster.member(0));
        connection.putAll(KEYS, i -> putRequest(ByteString.copyFromUtf8("key" + i), VALUE));
        // A compaction writes the index to a file.
        var _ = connection.kv(Cluster.WAIT_TIMEOUT).compact(physicalCompactionRequest(KEYS));
        return cluster;
    }

    private Member interruptedLearner(Cluster cluster, String name) throws Exception {
        var learner = cluster.addLearner(name, cluster.member(0), network);
        network.set("m1", name, Conditions.HEALTHY.withRate(1_500_000));
        learner.launch(CETERA);
        cluster.eventually(
                "the status shows the transfer",
                () -> activities(cluster).stream().anyMatch(line -> line.contains("is receiving a snapshot: ")));
        cluster.eventually(
                "a part is stored",
                () -> partialFiles(learner).stream().anyMatch(file -> file.length() > PARTIAL_BYTES));
        learner.kill();
        assertThat(partialFiles(learner)).isNotEmpty();
        network.heal();
        return learner;
    }

    private static List<String> activities(Cluster cluster) {
        return ClusterStatusGrpc.newBlockingStub(
                        cluster.connection(cluster.member(0)).channel())
                .get(ClusterStatusRequest.getDefaultInstance())
                .getActivitiesList();
    }

    private static List<File> partialFiles(Member member) {
        return Stream.ofNullable(
                        member.dataDir().resolve("member/snap").toFile().listFiles())
                .flatMap(Stream::of)
                .filter(file -> file.getName().contains("tmp"))
                .toList();
    }

    private static void awaitKeys(Cluster cluster, Member member) {
        var countRequest = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key"))
                .setRangeEnd(ByteString.copyFromUtf8("kez"))
                .setSerializable(true)
                .setCountOnly(true)
                .build();
        cluster.eventually(
                member.name() + " has all keys",
                () -> cluster.connection(member)
                                .kv(Cluster.WAIT_TIMEOUT)
                                .range(countRequest)
                                .getCount()
                        == KEYS);
    }
}

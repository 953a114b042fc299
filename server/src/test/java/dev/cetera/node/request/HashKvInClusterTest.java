package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// HashKV around compactions, by cluster version.
class HashKvInClusterTest {
    private static InMemoryCluster singleMemberCluster(String release) throws Exception {
        return InMemoryCluster.startedAt(release, List.of("a"));
    }

    private static long put(InMemoryCluster cluster, String key) throws Exception {
        cluster.leader().put(key, "value");
        cluster.runUntilIdle();
        return cluster.leader().node().revision();
    }

    private static long delete(InMemoryCluster cluster, String key) throws Exception {
        var request = DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
        cluster.leader().propose(InternalRaftRequest.newBuilder().setDeleteRange(request));
        cluster.runUntilIdle();
        return cluster.leader().node().revision();
    }

    private static void compact(InMemoryCluster cluster, long revision) throws Exception {
        var request = CompactionRequest.newBuilder().setRevision(revision);
        cluster.leader().propose(InternalRaftRequest.newBuilder().setCompaction(request));
        cluster.runUntilIdle();
    }

    private static RecordingCallback<HashKVResponse> hash(Node node, long revision) {
        var hash = new RecordingCallback<HashKVResponse>();
        node.hashKv(revision, hash);
        return hash;
    }

    @Test
    void hashKvServesStoredHashesOfLastTenCompactions() throws Exception {
        try (var cluster = singleMemberCluster("3.6")) {
            var node = cluster.leader().node();
            var hashesBefore = new ArrayList<HashKVResponse>();
            for (int i = 0; i < 11; i++) {
                put(cluster, "kept" + i % 3);
                long revision = i % 2 == 0 ? put(cluster, "deleted") : delete(cluster, "deleted");
                put(cluster, "kept0");
                hashesBefore.add(hash(node, revision).values.getFirst());
                compact(cluster, revision);
            }
            assertThat(hash(node, hashesBefore.removeFirst().getHashRevision()).refusals)
                    .containsExactly(Refusal.COMPACTED);
            for (var expected : hashesBefore) {
                assertThat(hash(node, expected.getHashRevision()).values).containsExactly(expected);
            }
        }
    }

    @Test
    void aTombstoneAtTheCompactedRevisionHashesAlikeAfterARestart() throws Exception {
        try (var cluster = singleMemberCluster("3.4")) {
            put(cluster, "kept");
            put(cluster, "deleted");
            long revision = delete(cluster, "deleted");
            compact(cluster, revision);
            var hashBefore = hash(cluster.leader().node(), revision).values.getFirst();
            assertThat(hashBefore.getCompactRevision()).isEqualTo(revision);
            assertThat(hashBefore.getHashRevision()).isZero();
            cluster.member("a").stop();
            cluster.member("a").start();
            cluster.awaitReady();
            assertThat(cluster.leader().node().revision()).isEqualTo(revision);
            assertThat(hash(cluster.leader().node(), revision).values).containsExactly(hashBefore);
        }
    }

    @Test
    void hashKvAtCompactRevisionFailsAt33() throws Exception {
        try (var cluster = singleMemberCluster("3.3")) {
            long revision = put(cluster, "key");
            compact(cluster, revision);
            assertThat(hash(cluster.leader().node(), revision).refusals).containsExactly(Refusal.COMPACTED);
        }
    }

    @Test
    void peersGetNoHashOfACompactedStoreWithoutKeys() throws Exception {
        try (var cluster = singleMemberCluster("3.5")) {
            var peerNode = cluster.leader().node();
            compact(cluster, put(cluster, "key"));
            long revision = delete(cluster, "key");
            assertThat(hash(peerNode, revision).refusals).containsExactly(Refusal.COMPACTED);
            assertThat(hash(peerNode.asCaller(new Caller.Anonymous()), revision).values)
                    .hasSize(1);
            compact(cluster, revision);
            assertThat(hash(peerNode, revision).refusals).containsExactly(Refusal.COMPACTED);
        }
    }
}

package dev.cetera.node.engine;

import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.StateLimits;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.index.IndexLimits;
import dev.cetera.logs.LogLines;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.spi.NodeLimits;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.util.ArrayList;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Committed entries whose changes do not fit in memory.
class ApplyBackpressureTest {
    private static final IndexLimits INDEX_LIMITS = new IndexLimits(32, 2_000, 4096, 1 << 20, 1_000, 256);
    private static final int PREFIXES = 10;
    private static final int KEYS_PER_PREFIX = 20;

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");

    private void start(long txnBytes) throws Exception {
        for (var member : cluster.members.values()) {
            member.limits = NodeLimits.DEFAULTS.withState(StateLimits.DEFAULTS.withStore(
                    StoreLimits.DEFAULTS.withIndex(INDEX_LIMITS).withTxnBytes(txnBytes)));
            member.start();
        }
        cluster.awaitReady();
        for (int i = 0; i < PREFIXES * KEYS_PER_PREFIX; i++) {
            cluster.leader().put(i / KEYS_PER_PREFIX + "/" + i, "value");
            cluster.runUntilIdle();
            cluster.members.values().forEach(member -> member.engine().timers().commit());
            cluster.runUntilIdle();
        }
    }

    @AfterEach
    void close() throws Exception {
        for (var member : cluster.members.values()) {
            member.stalledStages.clear();
            member.disk.limitCapacity(Long.MAX_VALUE);
        }
        cluster.close();
    }

    private static InternalRaftRequest.Builder delete(String from, String end) {
        return InternalRaftRequest.newBuilder()
                .setDeleteRange(deleteRangeRequest(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(end)));
    }

    private static long revision(TestMember member) {
        return member.engine().machine().store().view().revision();
    }

    @Test
    void committedEntriesWaitWhileTheIndexIsNotFlushed() throws Exception {
        start(Long.MAX_VALUE);
        var leader = cluster.leader();
        long startRevision = revision(leader);
        leader.stalledStages.add(Stage.BOLT);
        for (int prefix = 0; prefix < PREFIXES; prefix++) {
            leader.propose(delete(prefix + "/", prefix + "0"));
        }
        cluster.advanceTime(1_000);
        assertThat(revision(cluster.follower())).isEqualTo(startRevision + PREFIXES);
        assertThat(revision(leader)).isBetween(startRevision + 1, startRevision + PREFIXES / 2);

        leader.stalledStages.clear();
        cluster.runUntilIdle(); // without a tick or a periodic commit

        assertThat(revision(leader)).isEqualTo(startRevision + PREFIXES);
    }

    @Test
    void aLeaderWithoutDiskSpaceForALargeEntryStepsDownAndAppliesItLater() throws Exception {
        start(5_000);
        var fullMember = cluster.leader();
        long startRevision = revision(fullMember);
        fullMember.disk.limitCapacity(fullMember.disk.usedBytes());
        var deleteResult = fullMember.propose(delete("0", "a"));
        cluster.runUntilIdle();

        assertThat(revision(fullMember)).isEqualTo(startRevision);
        assertThat(fullMember.get("0/0")).isEqualTo("value");
        assertThat(fullMember.put("refused", "").refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
        cluster.advanceTime(8_000);
        assertThat(deleteResult.refusals).hasSize(1);
        assertThat(fullMember.isLeader()).isFalse();
        assertThat(cluster.leader().get("0/0")).isNull();

        fullMember.disk.limitCapacity(Long.MAX_VALUE);
        cluster.advanceTime(2_000);

        assertThat(revision(fullMember)).isEqualTo(startRevision + 1);
        assertThat(fullMember.get("0/0")).isNull();
        assertThat(fullMember.fatalErrors).isEmpty();
    }

    private Response get(TestMember member, String path, String query) throws Exception {
        var responses = new ArrayList<Response>();
        OpsRoutes.forMetricsPort(member.node(), new Metrics(Metrics.Detail.BASIC), () -> true)
                .serve(new Request("GET", path, query, new DefaultHttpHeaders(), ByteString.EMPTY), responses::add);
        cluster.advanceTime(8_000);
        return responses.getFirst();
    }

    @Test
    void healthAndLogNameTheDiskThatIsTooFullForALargeEntry() throws Exception {
        cluster.release = "3.5.37";
        cluster.clusterVersion = "3.5.0";
        cluster.members.values().forEach(member -> member.configure("initial-cluster-release", "3.5"));
        start(5_000);
        var member = cluster.leader();
        member.disk.limitCapacity(member.disk.usedBytes());
        member.propose(delete("0", "a"));
        cluster.runUntilIdle();

        try (var log = new LogLines("etcdserver")) {
            member.put("refused", "");
            assertThat(log.lines)
                    .anyMatch(line -> line.contains(member.config.memberDir() + " is out of disk space"))
                    .noneMatch(line -> line.contains("-Xmx"));
        }
        assertThat(get(member, "/health", "").body().toStringUtf8()).contains("false", "DISK FULL");
        assertThat(get(member, "/readyz", "").body().toStringUtf8()).contains("the disk of the data directory is full");
        assertThat(get(member, "/health", "serializable=true").status()).isEqualTo(200);

        member.disk.limitCapacity(Long.MAX_VALUE);
        cluster.advanceTime(2_000);
        assertThat(get(member, "/health", "").status()).isEqualTo(200);
    }

    /// Applies a large delete that makes no progress for `seconds`, and returns whether the leader has kept its role.
    private boolean isLeaderAfterStalledSpill(int seconds) throws Exception {
        start(5_000);
        var leader = cluster.leader();
        leader.engine().machine().onSpill(_ -> {
            leader.stalledStages.addAll(Set.of(Engine.Stage.APPLY, Engine.Stage.BOLT));
            assertThatNoException().isThrownBy(() -> cluster.advanceTime(seconds * 1_000L));
            leader.stalledStages.clear();
        });
        leader.propose(delete("0", "a"));
        cluster.advanceTime(1_000);
        assertThat(leader.get("0/0")).isNull();
        return leader.isLeader();
    }

    @Test
    void aLeaderStepsDownIfItsDiskHangsDuringALargeEntry() throws Exception {
        assertThat(isLeaderAfterStalledSpill(8)).isFalse();
    }

    @Test
    void leaderDoesNotStepDownDuringSlowSpillStep() throws Exception {
        assertThat(isLeaderAfterStalledSpill(5)).isTrue();
    }
}

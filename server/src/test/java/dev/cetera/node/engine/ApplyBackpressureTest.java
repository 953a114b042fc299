package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.StateLimits;
import dev.cetera.index.IndexLimits;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.node.spi.NodeLimits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Committed entries whose changes do not fit in memory.
class ApplyBackpressureTest {
    private static final IndexLimits INDEX = new IndexLimits(32, 2_000, 4096, 1 << 20, 1_000, 256);
    private static final int PREFIXES = 10;
    private static final int KEYS_PER_PREFIX = 20;

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");

    private void start(long txnBytes) throws Exception {
        for (var member : cluster.all.values()) {
            member.sizes = NodeLimits.DEFAULTS.withState(StateLimits.DEFAULTS.withStore(
                    StoreLimits.DEFAULTS.withIndex(INDEX).withTxnBytes(txnBytes)));
            member.start();
        }
        cluster.untilLed();
        for (int i = 0; i < PREFIXES * KEYS_PER_PREFIX; i++) {
            cluster.leader().put(i / KEYS_PER_PREFIX + "/" + i, "value");
            cluster.settle();
            cluster.all.values().forEach(member -> member.engine().timers().commit());
            cluster.settle();
        }
    }

    @AfterEach
    void close() throws Exception {
        for (var member : cluster.all.values()) {
            member.stuck.clear();
            member.disk.limitCapacity(Long.MAX_VALUE);
        }
        cluster.close();
    }

    private static InternalRaftRequest.Builder delete(String from, String end) {
        return InternalRaftRequest.newBuilder()
                .setDeleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(from))
                        .setRangeEnd(ByteString.copyFromUtf8(end)));
    }

    private static long revision(One member) {
        return member.engine().machine().store().view().revision();
    }

    @Test
    void committedEntriesWaitWhileTheIndexIsNotFlushed() throws Exception {
        start(Long.MAX_VALUE);
        var leader = cluster.leader();
        long before = revision(leader);
        leader.stuck.add(Stage.BOLT);
        for (int prefix = 0; prefix < PREFIXES; prefix++) {
            leader.propose(delete(prefix + "/", prefix + "0"));
        }
        cluster.pass(1_000);
        assertThat(revision(cluster.follower())).isEqualTo(before + PREFIXES);
        assertThat(revision(leader)).isBetween(before + 1, before + PREFIXES / 2);

        leader.stuck.clear();
        cluster.settle(); // without a tick or a periodic commit

        assertThat(revision(leader)).isEqualTo(before + PREFIXES);
    }

    @Test
    void aLeaderWithoutDiskSpaceForALargeEntryStepsDownAndAppliesItLater() throws Exception {
        start(5_000);
        var full = cluster.leader();
        long before = revision(full);
        full.disk.limitCapacity(full.disk.usedBytes());
        var deleted = full.propose(delete("0", "a"));
        cluster.settle();

        assertThat(revision(full)).isEqualTo(before);
        assertThat(full.get("0/0")).isEqualTo("value");
        assertThat(full.put("refused", "").refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);
        cluster.pass(8_000);
        assertThat(deleted.refusals).hasSize(1);
        assertThat(full.leads()).isFalse();
        assertThat(cluster.leader().get("0/0")).isNull();

        full.disk.limitCapacity(Long.MAX_VALUE);
        cluster.pass(2_000);

        assertThat(revision(full)).isEqualTo(before + 1);
        assertThat(full.get("0/0")).isNull();
        assertThat(full.fatal).isEmpty();
    }

    /// Applies a large delete that makes no progress for `seconds`, and returns whether the leader has kept its role.
    private boolean leadsAfterStalledSpill(int seconds) throws Exception {
        start(5_000);
        var leader = cluster.leader();
        leader.engine().machine().onSpill(_ -> {
            leader.engine().timers().sweep();
            cluster.time.skip(seconds * 1_000L);
            leader.engine().timers().sweep();
        });
        leader.propose(delete("0", "a"));
        cluster.pass(1_000);
        assertThat(leader.get("0/0")).isNull();
        return leader.leads();
    }

    @Test
    void aLeaderStepsDownIfItsDiskHangsDuringALargeEntry() throws Exception {
        assertThat(leadsAfterStalledSpill(61)).isFalse();
    }

    @Test
    void aLeaderStaysThroughASlowStepOfALargeEntry() throws Exception {
        assertThat(leadsAfterStalledSpill(30)).isTrue();
    }
}

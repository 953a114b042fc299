package dev.cetera.node.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import java.time.Duration;
import java.util.List;

/// Makes the members of an [InMemoryCluster] differ.
final class Divergences {
    static final String RIGHT = "100-euros";
    static final String WRONG = "900-euros";

    private Divergences() {}

    /// Starts Cetera members, whose key `balance` is [#RIGHT].
    static InMemoryCluster startCluster(String release, int voters, String... flags) throws Exception {
        var cluster = InMemoryCluster.startedAt(
                release, List.of("a", "b", "c", "d", "e").subList(0, voters), flags);
        cluster.reportsOwnVersions = true;
        write(cluster, "balance", RIGHT);
        return cluster;
    }

    static void write(InMemoryCluster cluster, String key, String value) throws Exception {
        var _ = cluster.leader().put(key, value);
        cluster.advanceTime(200);
    }

    /// Returns a compaction at `behind` revisions before the member's.
    static InternalRaftRequest.Builder compaction(TestMember member, int behind) {
        long revision = member.state().progress().revision() - behind;
        return InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
    }

    static void compact(InMemoryCluster cluster, int behind) throws Exception {
        var _ = cluster.leader().propose(compaction(cluster.leader(), behind));
        cluster.advanceTime(200);
    }

    /// Changes a member's keys outside of the log.
    static void deleteLocally(TestMember member, String key) throws Exception {
        var txn = member.engine().machine().store().begin();
        txn.deleteRange(key.getBytes(UTF_8), new byte[0]);
        var _ = txn.end();
    }

    /// Writes `balance` on all members outside of the log, with the value [#WRONG] on one.
    static void writeWrongValue(InMemoryCluster cluster, TestMember damaged) throws Exception {
        for (var member : cluster.members.values()) {
            var txn = member.engine().machine().store().begin();
            txn.put("balance".getBytes(UTF_8), (member == damaged ? WRONG : RIGHT).getBytes(UTF_8), 0);
            var _ = txn.end();
        }
        write(cluster, "later", "value");
        commit(cluster);
    }

    static void commit(InMemoryCluster cluster) throws Exception {
        cluster.members.values().forEach(member -> member.engine().timers().commit());
        cluster.runUntilIdle();
    }

    static void restartWithWrongValue(InMemoryCluster cluster, TestMember member) throws Exception {
        writeWrongValue(cluster, member);
        restart(cluster, member);
    }

    static void restart(InMemoryCluster cluster, TestMember member) throws Exception {
        member.stop();
        member.start();
        cluster.awaitReady();
    }

    /// Lets time pass at once, and then gives the members the time for what has become due.
    static void skipTime(InMemoryCluster cluster, Duration duration) throws Exception {
        cluster.time.advanceWithoutTick(duration.toMillis());
        cluster.advanceTime(4_000);
    }

    static List<String> divergedNames(InMemoryCluster cluster) {
        return cluster.members.values().stream()
                .filter(member -> member.engine != null && member.state().divergence() != null)
                .map(member -> member.name)
                .toList();
    }
}

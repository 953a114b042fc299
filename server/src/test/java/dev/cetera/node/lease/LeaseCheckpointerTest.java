package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Lease checkpoints across changes of leader and restarts.
class LeaseCheckpointerTest {
    private static final long LEASE = 7;
    private static final long TTL = 1_000;
    private static final List<String> THREE_MEMBERS = List.of("a", "b", "c");
    private static final String CHECKPOINTS_ON = "LeaseCheckpoint=true";

    private static InMemoryCluster clusterWithLease(String release, List<String> names, String gates) throws Exception {
        var cluster = InMemoryCluster.startedAt(release, names, "feature-gates", gates);
        cluster.leader()
                .propose(InternalRaftRequest.newBuilder()
                        .setLeaseGrant(
                                LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL)));
        cluster.runUntilIdle();
        return cluster;
    }

    /// Afterwards about 600 seconds remain.
    private static void advanceOneInterval(InMemoryCluster cluster) throws Exception {
        cluster.time.advanceWithoutTick(400_000);
        cluster.advanceTime(1_000);
    }

    /// As a leader with the gate on proposes it.
    private static void proposeCheckpoint(InMemoryCluster cluster, long remainingSeconds) throws Exception {
        var request = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(99).setRemainingTTL(1))
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(LEASE).setRemainingTTL(remainingSeconds));
        cluster.leader().propose(InternalRaftRequest.newBuilder().setLeaseCheckpoint(request));
        cluster.runUntilIdle();
    }

    private static RecordingCallback<Long> renew(InMemoryCluster cluster) {
        var renewal = new RecordingCallback<Long>();
        cluster.leader().engine().tasks().leaseRouter().renew(LEASE, renewal);
        return renewal;
    }

    private static long remainingTtl(InMemoryCluster cluster) {
        return cluster.leader()
                .engine()
                .machine()
                .lessor()
                .timeToLive(LEASE, cluster.time.nanos())
                .remainingSeconds();
    }

    private static long remainingTtlAfterFailover(InMemoryCluster cluster) throws Exception {
        cluster.leader().kill();
        cluster.advanceTime(5_000);
        return remainingTtl(cluster);
    }

    private static void restart(InMemoryCluster cluster, String gates) throws Exception {
        var member = cluster.member("a");
        member.stop();
        member.configure("feature-gates", gates);
        member.start();
        cluster.awaitReady();
    }

    @ParameterizedTest
    @CsvSource({"3.4, true, 600", "3.6, true, 600", "3.6, false, 1000", "3.3, true, 1000"})
    void newLeaderRestoresRemainingTtlFromCheckpoint(String release, boolean gateEnabled, long expected)
            throws Exception {
        try (var cluster = clusterWithLease(release, THREE_MEMBERS, "LeaseCheckpoint=" + gateEnabled)) {
            advanceOneInterval(cluster);
            assertThat(remainingTtlAfterFailover(cluster)).isCloseTo(expected, within(10L));
        }
    }

    @Test
    void aRenewalClearsTheCheckpointOnceEvenWithTheGateOff() throws Exception {
        try (var cluster = clusterWithLease("3.5", THREE_MEMBERS, "LeaseCheckpoint=false")) {
            proposeCheckpoint(cluster, 20);
            long appliedIndex = cluster.leader().state().appliedIndex();
            for (int i = 0; i < 2; i++) {
                var renewal = renew(cluster);
                cluster.runUntilIdle();
                assertThat(renewal.values).containsExactly(TTL);
            }
            assertThat(cluster.leader().state().appliedIndex()).isEqualTo(appliedIndex + 1);
            assertThat(remainingTtlAfterFailover(cluster)).isCloseTo(TTL, within(10L));
        }
    }

    @Test
    void aRenewalWaitsUntilACheckpointInFlightIsCleared() throws Exception {
        try (var cluster = clusterWithLease("3.6", List.of("a"), CHECKPOINTS_ON)) {
            cluster.time.advanceWithoutTick(400_000);
            cluster.leader().engine().timers().sweep();
            var renewal = renew(cluster);
            assertThat(renewal.isPending()).isTrue();
            cluster.runUntilIdle();
            assertThat(renewal.values).containsExactly(TTL);
            restart(cluster, CHECKPOINTS_ON);
            assertThat(remainingTtl(cluster)).isCloseTo(TTL, within(10L));
        }
    }

    @ParameterizedTest
    @CsvSource({"3.5, false, 1000", "3.5, true, 600", "3.6, false, 600"})
    void aCheckpointSurvivesARestartIfItIsPersisted(String release, boolean persist, long expected) throws Exception {
        var gates = CHECKPOINTS_ON + ",LeaseCheckpointPersist=" + persist;
        try (var cluster = clusterWithLease(release, List.of("a"), gates)) {
            advanceOneInterval(cluster);
            restart(cluster, gates);
            assertThat(remainingTtl(cluster)).isCloseTo(expected, within(10L));
        }
    }

    /// etcd without the gate never clears a checkpoint, so it would confirm renewals that it does not keep.
    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.4", "3.5", "3.6", "3.7"})
    void byDefaultNoCheckpointIsWrittenAndARestartRenewsTheLease(String release) throws Exception {
        try (var cluster = clusterWithLease(release, List.of("a"), "")) {
            long appliedIndex = cluster.leader().state().appliedIndex();
            advanceOneInterval(cluster);
            assertThat(remainingTtl(cluster)).isCloseTo(600, within(10L));
            assertThat(cluster.leader().state().appliedIndex()).isEqualTo(appliedIndex);
            restart(cluster, "");
            assertThat(remainingTtl(cluster)).isCloseTo(TTL, within(10L));
        }
    }

    @Test
    void aStoredCheckpointIsClearedAfterPersistenceWasTurnedOff() throws Exception {
        try (var cluster = clusterWithLease("3.5", List.of("a"), CHECKPOINTS_ON + ",LeaseCheckpointPersist=true")) {
            proposeCheckpoint(cluster, 20);
            restart(cluster, CHECKPOINTS_ON);
            assertThat(remainingTtl(cluster)).isCloseTo(20, within(10L));
            renew(cluster);
            cluster.runUntilIdle();
            restart(cluster, CHECKPOINTS_ON);
            assertThat(remainingTtl(cluster)).isCloseTo(TTL, within(10L));
        }
    }
}

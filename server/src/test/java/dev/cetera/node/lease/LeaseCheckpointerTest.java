package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.Kept;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Lease checkpoints across changes of leader and restarts.
class LeaseCheckpointerTest {
    private static final long LEASE = 7;
    private static final long TTL = 1_000;
    private static final List<String> THREE = List.of("a", "b", "c");
    private static final String ON = "LeaseCheckpoint=true";

    private static InMemoryCluster withLease(String release, List<String> names, String gates) throws Exception {
        var cluster = InMemoryCluster.startedAt(release, names, "feature-gates", gates);
        cluster.leader()
                .propose(InternalRaftRequest.newBuilder()
                        .setLeaseGrant(
                                LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL)));
        cluster.settle();
        return cluster;
    }

    /// Afterwards about 600 seconds remain.
    private static void passOneInterval(InMemoryCluster cluster) throws Exception {
        cluster.time.skip(400_000);
        cluster.pass(1_000);
    }

    /// As a leader with the gate on proposes it.
    private static void checkpoint(InMemoryCluster cluster, long remainingSeconds) throws Exception {
        var request = LeaseCheckpointRequest.newBuilder()
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(99).setRemainingTTL(1))
                .addCheckpoints(LeaseCheckpoint.newBuilder().setID(LEASE).setRemainingTTL(remainingSeconds));
        cluster.leader().propose(InternalRaftRequest.newBuilder().setLeaseCheckpoint(request));
        cluster.settle();
    }

    private static Kept<Long> renew(InMemoryCluster cluster) {
        var renewed = new Kept<Long>();
        cluster.leader().engine().tasks().leaseKeeper().renew(LEASE, renewed);
        return renewed;
    }

    private static long remaining(InMemoryCluster cluster) {
        return cluster.leader()
                .engine()
                .machine()
                .leases()
                .timeToLive(LEASE, cluster.time.nanos())
                .remainingSeconds();
    }

    private static long remainingUnderNextLeader(InMemoryCluster cluster) throws Exception {
        cluster.leader().kill();
        cluster.pass(5_000);
        return remaining(cluster);
    }

    private static void restart(InMemoryCluster cluster, String gates) throws Exception {
        var only = cluster.one("a");
        only.stop();
        only.configure("feature-gates", gates);
        only.start();
        cluster.untilLed();
    }

    @ParameterizedTest
    @CsvSource({"3.4, true, 600", "3.6, true, 600", "3.6, false, 1000", "3.3, true, 1000"})
    void aNewLeaderStartsFromTheCheckpoint(String release, boolean gate, long expected) throws Exception {
        try (var cluster = withLease(release, THREE, "LeaseCheckpoint=" + gate)) {
            passOneInterval(cluster);
            assertThat(remainingUnderNextLeader(cluster)).isCloseTo(expected, within(10L));
        }
    }

    @Test
    void aRenewalClearsTheCheckpointOnceEvenWithTheGateOff() throws Exception {
        try (var cluster = withLease("3.5", THREE, "LeaseCheckpoint=false")) {
            checkpoint(cluster, 20);
            long before = cluster.leader().state().appliedIndex();
            for (int i = 0; i < 2; i++) {
                var renewed = renew(cluster);
                cluster.settle();
                assertThat(renewed.values).containsExactly(TTL);
            }
            assertThat(cluster.leader().state().appliedIndex()).isEqualTo(before + 1);
            assertThat(remainingUnderNextLeader(cluster)).isCloseTo(TTL, within(10L));
        }
    }

    @Test
    void aRenewalWaitsUntilACheckpointInFlightIsCleared() throws Exception {
        try (var cluster = withLease("3.6", List.of("a"), ON)) {
            cluster.time.skip(400_000);
            cluster.leader().engine().timers().sweep();
            var renewed = renew(cluster);
            assertThat(renewed.isOpen()).isTrue();
            cluster.settle();
            assertThat(renewed.values).containsExactly(TTL);
            restart(cluster, ON);
            assertThat(remaining(cluster)).isCloseTo(TTL, within(10L));
        }
    }

    @ParameterizedTest
    @CsvSource({"3.5, false, 1000", "3.5, true, 600", "3.6, false, 600"})
    void aCheckpointSurvivesARestartIfItIsPersisted(String release, boolean persist, long expected) throws Exception {
        var gates = ON + ",LeaseCheckpointPersist=" + persist;
        try (var cluster = withLease(release, List.of("a"), gates)) {
            passOneInterval(cluster);
            restart(cluster, gates);
            assertThat(remaining(cluster)).isCloseTo(expected, within(10L));
        }
    }

    @Test
    void aStoredCheckpointIsClearedAfterPersistenceWasTurnedOff() throws Exception {
        try (var cluster = withLease("3.5", List.of("a"), ON + ",LeaseCheckpointPersist=true")) {
            checkpoint(cluster, 20);
            restart(cluster, ON);
            assertThat(remaining(cluster)).isCloseTo(20, within(10L));
            renew(cluster);
            cluster.settle();
            restart(cluster, ON);
            assertThat(remaining(cluster)).isCloseTo(TTL, within(10L));
        }
    }
}

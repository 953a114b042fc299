package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Caller;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class LeaseRequestsTest {
    @Test
    void keepAliveAcceptsRootsTokenWithOldAuthRevision() throws Exception {
        try (var fixture = new AuthFixture()) {
            var member = fixture.member;
            member.propose(SteppedEngine.grant(7, 1_000));
            member.propose(SteppedEngine.put("key", "1", 7));
            fixture.runUntilIdle();
            fixture.enableAuth();
            var renewal = new RecordingCallback<LeaseKeepAliveResponse>();
            fixture.node.asCaller(new Caller.UserAtRevision("root", 1)).leaseRenew(7, renewal);
            fixture.runUntilIdle();
            assertThat(renewal.refusals).isEmpty();
            assertThat(renewal.values)
                    .singleElement()
                    .satisfies(response -> assertThat(response.getTTL()).isEqualTo(1_000));
        }
    }

    private static RecordingCallback<LeaseGrantResponse> grant(InMemoryCluster cluster, long id) throws Exception {
        var fatalErrors = new ArrayList<Throwable>();
        var localNode = new LocalNode(cluster.leader().engine(), new BlockingExecutor(Runnable::run, fatalErrors::add));
        var result = new RecordingCallback<LeaseGrantResponse>();
        localNode.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build(), result);
        cluster.runUntilIdle();
        assertThat(fatalErrors).isEmpty();
        return result;
    }

    /// Up to 3.4.19, etcd members do not load these lease IDs at a restart, and so keep their keys forever.
    @Test
    void leaseIdThatOldEtcdLosesOnRestartIsRejected() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            long appliedIndex = cluster.leader().state().appliedIndex();
            for (long id : new long[] {-5, Long.MIN_VALUE, Long.MAX_VALUE}) {
                assertThat(grant(cluster, id).refusals).containsExactly(Refusal.LEASE_ID_NEEDS_NEWER_MEMBERS);
            }
            assertThat(cluster.leader().state().appliedIndex()).isEqualTo(appliedIndex);
            assertThat(grant(cluster, Long.MAX_VALUE - 1).values).hasSize(1);

            cluster.release = "3.5.2";
            assertThat(grant(cluster, -5).refusals).containsExactly(Refusal.LEASE_ID_NEEDS_NEWER_MEMBERS);
            cluster.release = "3.5.3";
            assertThat(grant(cluster, -7).values).hasSize(1);
            cluster.release = "3.4.20";
            assertThat(grant(cluster, -5).values).hasSize(1);
            cluster.release = "3.3.27";
            cluster.program = "cetera";
            assertThat(grant(cluster, -6).values).hasSize(1);
        }
        try (var singleMember = InMemoryCluster.started("a")) {
            assertThat(grant(singleMember, -5).values).hasSize(1);
        }
    }

    /// The calling thread may be the event loop that also sends heartbeats, and any caller can trigger the scan.
    @Test
    void leaseLeasesRunsOnWorkerEvenForUnauthorizedCaller() throws Exception {
        try (var fixture = new AuthFixture()) {
            var member = fixture.member;
            member.propose(SteppedEngine.grant(7, 1_000));
            member.propose(SteppedEngine.put("key", "1", 7));
            fixture.runUntilIdle();
            fixture.addUser("stranger", null, "", "");
            fixture.enableAuth();

            var queuedJobs = new ArrayList<Runnable>();
            var localNode =
                    new LocalNode(member.engine, new BlockingExecutor(queuedJobs::add, member.fatalErrors::add));
            var rootResult = new RecordingCallback<LeaseLeasesResponse>();
            var unprivilegedResult = new RecordingCallback<LeaseLeasesResponse>();
            localNode.asCaller(new Caller.User("root")).leaseLeases(rootResult);
            localNode.asCaller(new Caller.User("stranger")).leaseLeases(unprivilegedResult);
            assertThat(rootResult.isPending()).isTrue();
            assertThat(unprivilegedResult.isPending()).isTrue();

            queuedJobs.forEach(Runnable::run);
            assertThat(rootResult.values)
                    .singleElement()
                    .satisfies(response -> assertThat(response.getLeasesList())
                            .extracting(LeaseStatus::getID)
                            .containsExactly(7L));
            assertThat(unprivilegedResult.refusals).containsExactly(Refusal.PERMISSION_DENIED);
            assertThat(member.fatalErrors).isEmpty();
        }
    }
}

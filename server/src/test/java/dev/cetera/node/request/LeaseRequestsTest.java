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
import dev.cetera.node.engine.SteppedEngine.Kept;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class LeaseRequestsTest {
    /// Clients get no new token only to renew.
    @Test
    void aTokenFromBeforeAChangeOfRightsStillRenews() throws Exception {
        try (var guarded = new AuthFixture()) {
            var member = guarded.member;
            member.propose(SteppedEngine.grant(7, 1_000));
            member.propose(SteppedEngine.put("key", "1", 7));
            guarded.settle();
            guarded.enable();
            var renewed = new Kept<LeaseKeepAliveResponse>();
            guarded.desk.as(new Caller.UserAtRevision("root", 1)).leaseRenew(7, renewed);
            guarded.settle();
            assertThat(renewed.refusals).isEmpty();
            assertThat(renewed.values)
                    .singleElement()
                    .satisfies(answer -> assertThat(answer.getTTL()).isEqualTo(1_000));
        }
    }

    private static Kept<LeaseGrantResponse> grant(InMemoryCluster cluster, long id) throws Exception {
        var fatal = new ArrayList<Throwable>();
        var localNode = new LocalNode(cluster.leader().engine(), new BlockingExecutor(Runnable::run, fatal::add));
        var granted = new Kept<LeaseGrantResponse>();
        localNode.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60).build(), granted);
        cluster.settle();
        assertThat(fatal).isEmpty();
        return granted;
    }

    /// Up to 3.4.19, etcd members do not load these lease IDs at a restart, and so keep their keys forever.
    @Test
    void aLeaseThatAMemberWouldForgetIsNotProposed() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            long applied = cluster.leader().state().appliedIndex();
            for (long id : new long[] {-5, Long.MIN_VALUE, Long.MAX_VALUE}) {
                assertThat(grant(cluster, id).refusals).containsExactly(Refusal.LEASE_ID_NEEDS_NEWER_MEMBERS);
            }
            assertThat(cluster.leader().state().appliedIndex()).isEqualTo(applied);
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
        try (var alone = InMemoryCluster.started("a")) {
            assertThat(grant(alone, -5).values).hasSize(1);
        }
    }

    /// The calling thread may be the event loop that also sends heartbeats, and any caller can trigger the scan.
    @Test
    void leasesAreGoneThroughByAWorkerWhoeverAsks() throws Exception {
        try (var guarded = new AuthFixture()) {
            var member = guarded.member;
            member.propose(SteppedEngine.grant(7, 1_000));
            member.propose(SteppedEngine.put("key", "1", 7));
            guarded.settle();
            guarded.user("stranger", null, "", "");
            guarded.enable();

            var workers = new ArrayList<Runnable>();
            var localNode = new LocalNode(member.engine, new BlockingExecutor(workers::add, member.fatal::add));
            var roots = new Kept<LeaseLeasesResponse>();
            var strangers = new Kept<LeaseLeasesResponse>();
            localNode.as(new Caller.User("root")).leaseLeases(roots);
            localNode.as(new Caller.User("stranger")).leaseLeases(strangers);
            assertThat(roots.isOpen()).isTrue();
            assertThat(strangers.isOpen()).isTrue();

            workers.forEach(Runnable::run);
            assertThat(roots.values)
                    .singleElement()
                    .satisfies(list -> assertThat(list.getLeasesList())
                            .extracting(LeaseStatus::getID)
                            .containsExactly(7L));
            assertThat(strangers.refusals).containsExactly(Refusal.PERMISSION_DENIED);
            assertThat(member.fatal).isEmpty();
        }
    }
}

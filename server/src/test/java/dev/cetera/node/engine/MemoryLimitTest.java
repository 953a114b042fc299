package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The memory limit of the replicated state, in a cluster of three.
class MemoryLimitTest {
    private static final long LIMIT = 100_000;

    private final InMemoryCluster cluster = new InMemoryCluster("a", "b", "c");

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    private void start(long... limits) throws Exception {
        var defaults = NodeLimits.DEFAULTS;
        int i = 0;
        for (var member : cluster.members.values()) {
            member.limits = new NodeLimits(
                    defaults.inflightAppends(),
                    defaults.inboundMessageBytes(),
                    defaults.maxCompactionWaitNanos(),
                    defaults.priorityWaitElections(),
                    defaults.state().withMemoryBytes(limits[i++]));
            member.start();
        }
        cluster.awaitReady();
    }

    private static long usedBytes(TestMember member) {
        return member.engine().machine().memory().usedBytes();
    }

    private static String key(int number) {
        return number + "k".repeat(500);
    }

    /// Returns the refusals at admission.
    private List<Refusal> propose(TestMember member, InternalRaftRequest.Builder request) throws Exception {
        var result = member.propose(request);
        cluster.runUntilIdle();
        assertThat(result.isPending()).isFalse();
        return result.refusals;
    }

    private static InternalRaftRequest.Builder addRole(String name) {
        return InternalRaftRequest.newBuilder()
                .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name));
    }

    /// Returns the refusal at admission, or the outcome.
    private Object proposeV2(TestMember member, String method, String key, int valueLength) throws Exception {
        var result = new CompletableFuture<Object>();
        var request = V2Store.request(0, method).setPath("/1/" + key).setVal("v".repeat(valueLength));
        member.engine().proposer().proposeV2(request.build(), new Callback<>() {
            @Override
            public void onSuccess(V2Outcome outcome) {
                result.complete(outcome);
            }

            @Override
            public void onError(Refusal refusal) {
                result.complete(refusal);
            }
        });
        cluster.runUntilIdle();
        return result.getNow("no response");
    }

    @Test
    void v2KeysShareTheLimitAndCanBeOverwrittenAndDeletedAtIt() throws Exception {
        start(LIMIT, LIMIT, LIMIT);
        var follower = cluster.follower();
        assertThat(proposeV2(follower, "PUT", "a", 30_000)).isInstanceOf(V2Outcome.Success.class);
        assertThat(usedBytes(follower)).isBetween(90_000L, LIMIT);
        assertThat(proposeV2(follower, "PUT", "b", 30_000)).isEqualTo(Refusal.NO_MEMORY);
        assertThat(propose(follower, addRole("r".repeat(10_000)))).containsExactly(Refusal.NO_MEMORY);
        assertThat(proposeV2(follower, "PUT", "a", 30_000)).isInstanceOf(V2Outcome.Success.class);
        assertThat(proposeV2(follower, "DELETE", "a", 0)).isInstanceOf(V2Outcome.Success.class);
        assertThat(proposeV2(follower, "PUT", "b", 30_000)).isInstanceOf(V2Outcome.Success.class);
    }

    @Test
    void leasesUsersAndRolesAreRefusedAtTheLimitButKeysAreNot() throws Exception {
        start(10_000, 10_000, 10_000);
        var follower = cluster.follower();
        for (int id = 1; propose(follower, SteppedEngine.grant(id, 600)).isEmpty(); id++) {
            assertThat(id).isLessThan(1000);
        }
        var user = InternalRaftRequest.newBuilder()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName("u".repeat(100)));
        for (var member : cluster.members.values()) {
            for (var request : List.of(SteppedEngine.grant(1000, 600), user, addRole("r".repeat(100)))) {
                assertThat(propose(member, request)).containsExactly(Refusal.NO_MEMORY);
            }
        }
        for (long id : follower.engine().machine().lessor().list()) {
            assertThat(propose(follower, revoke(id))).isEmpty();
        }
        assertThat(usedBytes(follower)).isZero();
        assertThat(propose(follower, user)).isEmpty();

        for (int i = 0; i < 100; i++) {
            assertThat(propose(follower, SteppedEngine.put(key(i), "", 0))).isEmpty();
        }
        assertThat(follower.engine().machine().alarms().list()).isEmpty();
    }

    private static InternalRaftRequest.Builder revoke(long id) {
        return InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
    }

    @Test
    void aBurstThroughAllMembersStaysWithinTheLimit() throws Exception {
        start(LIMIT, LIMIT, LIMIT);
        var refusals = new ArrayList<Refusal>();
        for (var member : cluster.members.values()) {
            IntStream.range(0, 200)
                    .forEach(i -> refusals.addAll(member.propose(addRole(member.name + key(i))).refusals));
        }
        cluster.runUntilIdle();
        assertThat(refusals).containsOnly(Refusal.TOO_MANY_REQUESTS);
        assertThat(usedBytes(cluster.leader())).isBetween(LIMIT / 2, LIMIT + 1000);
    }

    @Test
    void memberWithLowerMemoryLimitRaisesNoSpaceAlarmOnAll() throws Exception {
        start(LIMIT, 100 * LIMIT, 100 * LIMIT);
        for (int i = 0; i < 1000; i++) {
            var _ = propose(cluster.member("b"), SteppedEngine.grant(i + 1, 600));
        }
        for (var member : cluster.members.values()) {
            assertThat(member.engine().machine().alarms().isActive(AlarmType.NOSPACE))
                    .isTrue();
            assertThat(usedBytes(member))
                    .isEqualTo(usedBytes(cluster.member("a")))
                    .isLessThan(LIMIT * 13 / 10);
        }
    }

    @Test
    void theKeysOfALeaseDoNotCountTowardTheLimit() throws Exception {
        start(10 * LIMIT, 100 * LIMIT, 100 * LIMIT);
        assertThat(propose(cluster.member("a"), SteppedEngine.grant(7, 600))).isEmpty();
        for (int i = 0; i < 700; i++) {
            assertThat(propose(cluster.member(i % 2 == 0 ? "a" : "b"), SteppedEngine.put(key(i), "", 7)))
                    .isEmpty();
        }
        assertThat(cluster.member("a").engine().machine().alarms().list()).isEmpty();
    }
}

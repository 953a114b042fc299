package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster.One;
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
        for (var member : cluster.all.values()) {
            member.sizes = new NodeLimits(
                    defaults.inflightAppends(),
                    defaults.arrivingBytes(),
                    defaults.compactingNanos(),
                    defaults.state().withMemoryBytes(limits[i++]));
            member.start();
        }
        cluster.untilLed();
    }

    private static long used(One member) {
        return member.engine().machine().memory().usedBytes();
    }

    private static String key(int number) {
        return number + "k".repeat(500);
    }

    /// Returns the refusals at admission.
    private List<Refusal> ask(One member, InternalRaftRequest.Builder request) throws Exception {
        var result = member.propose(request);
        cluster.settle();
        assertThat(result.isOpen()).isFalse();
        return result.refusals;
    }

    private static InternalRaftRequest.Builder addRole(String name) {
        return InternalRaftRequest.newBuilder()
                .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name));
    }

    /// Returns the refusal at admission, or the outcome.
    private Object askV2(One member, String method, String key, int valueLength) throws Exception {
        var result = new CompletableFuture<Object>();
        var request = V2Store.request(0, method).setPath("/1/" + key).setVal("v".repeat(valueLength));
        member.engine().proposer().proposeV2(request.build(), new Callback<>() {
            @Override
            public void done(V2Outcome outcome) {
                result.complete(outcome);
            }

            @Override
            public void refused(Refusal why) {
                result.complete(why);
            }
        });
        cluster.settle();
        return result.getNow("no response");
    }

    @Test
    void v2KeysShareTheLimitAndCanBeOverwrittenAndDeletedAtIt() throws Exception {
        start(LIMIT, LIMIT, LIMIT);
        var follower = cluster.follower();
        assertThat(askV2(follower, "PUT", "a", 30_000)).isInstanceOf(V2Outcome.Done.class);
        assertThat(used(follower)).isBetween(90_000L, LIMIT);
        assertThat(askV2(follower, "PUT", "b", 30_000)).isEqualTo(Refusal.NO_MEMORY);
        assertThat(ask(follower, addRole("r".repeat(10_000)))).containsExactly(Refusal.NO_MEMORY);
        assertThat(askV2(follower, "PUT", "a", 30_000)).isInstanceOf(V2Outcome.Done.class);
        assertThat(askV2(follower, "DELETE", "a", 0)).isInstanceOf(V2Outcome.Done.class);
        assertThat(askV2(follower, "PUT", "b", 30_000)).isInstanceOf(V2Outcome.Done.class);
    }

    @Test
    void leasesUsersAndRolesAreRefusedAtTheLimitButKeysAreNot() throws Exception {
        start(10_000, 10_000, 10_000);
        var follower = cluster.follower();
        for (int id = 1; ask(follower, SteppedEngine.grant(id, 600)).isEmpty(); id++) {
            assertThat(id).isLessThan(1000);
        }
        var user = InternalRaftRequest.newBuilder()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName("u".repeat(100)));
        for (var member : cluster.all.values()) {
            for (var request : List.of(SteppedEngine.grant(1000, 600), user, addRole("r".repeat(100)))) {
                assertThat(ask(member, request)).containsExactly(Refusal.NO_MEMORY);
            }
        }
        for (long id : follower.engine().machine().leases().list()) {
            assertThat(ask(follower, revoke(id))).isEmpty();
        }
        assertThat(used(follower)).isZero();
        assertThat(ask(follower, user)).isEmpty();

        for (int i = 0; i < 100; i++) {
            assertThat(ask(follower, SteppedEngine.put(key(i), "", 0))).isEmpty();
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
        for (var member : cluster.all.values()) {
            IntStream.range(0, 200)
                    .forEach(i -> refusals.addAll(member.propose(addRole(member.name + key(i))).refusals));
        }
        cluster.settle();
        assertThat(refusals).containsOnly(Refusal.TOO_MANY_REQUESTS);
        assertThat(used(cluster.leader())).isBetween(LIMIT / 2, LIMIT + 1000);
    }

    @Test
    void aMemberWithLessMemoryStopsWritesThroughTheOthers() throws Exception {
        start(LIMIT, 100 * LIMIT, 100 * LIMIT);
        for (int i = 0; i < 1000; i++) {
            var _ = ask(cluster.one("b"), SteppedEngine.grant(i + 1, 600));
        }
        for (var member : cluster.all.values()) {
            assertThat(member.engine().machine().alarms().raised(AlarmType.NOSPACE))
                    .isTrue();
            assertThat(used(member)).isEqualTo(used(cluster.one("a"))).isLessThan(LIMIT * 13 / 10);
        }
    }

    @Test
    void theKeysOfALeaseDoNotCountTowardTheLimit() throws Exception {
        start(10 * LIMIT, 100 * LIMIT, 100 * LIMIT);
        assertThat(ask(cluster.one("a"), SteppedEngine.grant(7, 600))).isEmpty();
        for (int i = 0; i < 700; i++) {
            assertThat(ask(cluster.one(i % 2 == 0 ? "a" : "b"), SteppedEngine.put(key(i), "", 7)))
                    .isEmpty();
        }
        assertThat(cluster.one("a").engine().machine().alarms().list()).isEmpty();
    }
}

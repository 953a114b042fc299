package dev.cetera.junit;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.GetOption;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.PutOption;
import dev.cetera.client.Value;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// The members run in the test's JVM. The tests added here do not depend on that.
class InProcessTest extends ClusterOperations {
    @Override
    CeteraCluster.Builder builder() {
        return CeteraCluster.builder();
    }

    @Test
    void theServerNeedsNeitherAProcessNorItsLibrariesOnTheClassPath() {
        try (var cluster = builder().release("3.4").start()) {
            var status =
                    cluster.client().maintenance().status(cluster.endpoints().get(0));

            assertThat(status.version()).startsWith("3.4.");
            assertThat(ProcessHandle.current().descendants()).isEmpty();
            assertThatThrownBy(() -> Class.forName("io.netty.channel.Channel"))
                    .isInstanceOf(ClassNotFoundException.class);
        }
    }

    @Test
    void anIsolatedLeaderCommitsNothingAndCatchesUpAfterHealing() {
        try (var cluster = builder().members(3).start()) {
            var isolated = cluster.followers().get(0);
            cluster.moveLeader(isolated);
            assertThat(isolated.client()
                            .maintenance()
                            .status(isolated.endpoint())
                            .leader())
                    .isEqualTo(isolated.id());
            put(isolated.client(), "k", "before");

            cluster.partition(isolated);

            assertThatThrownBy(
                            () -> isolated.client().kv().within(SHORT_TIMEOUT).put("lost", "x"))
                    .isInstanceOf(EtcdException.class);
            var successor = cluster.leader();
            assertThat(successor).isNotEqualTo(isolated);
            assertThat(cluster.followers()).hasSize(1).doesNotContain(isolated, successor);
            assertThatThrownBy(() -> cluster.moveLeader(isolated))
                    .hasMessageContaining("not in the connected majority");
            put(successor.client(), "k", "during");
            var stale = isolated.client().kv().get(KeyRange.of("k"), GetOption.DEFAULTS.withSerializable());
            assertThat(stale.first().orElseThrow().value().string()).isEqualTo("before");

            cluster.heal();

            assertThat(get(isolated.client(), "k")).isEqualTo("during");
            assertThat(get(isolated.client(), "lost")).isEmpty();
        }
    }

    @Test
    void leasesExpireAndHistoryIsCompactedOnRequest() {
        try (var cluster = builder().start()) {
            long lease = cluster.client().lease().grant(Duration.ofMinutes(10)).id();
            var kv = cluster.client().kv();
            long putRevision = kv.put(Key.of("k"), Value.of("v"), PutOption.DEFAULTS.withLease(lease))
                    .header()
                    .revision();

            cluster.expireLease(lease);

            assertThat(kv.get("k").count()).isZero();
            assertThat(cluster.client().lease().timeToLive(lease).expired()).isTrue();
            assertThatThrownBy(() -> cluster.expireLease(lease)).hasMessageContaining("lease not found");
            var atOldRevision = GetOption.DEFAULTS.withRevision(putRevision);
            assertThat(kv.get(KeyRange.of("k"), atOldRevision).count()).isOne();

            assertThat(cluster.compact()).isEqualTo(putRevision + 1);

            assertThatThrownBy(() -> kv.get(KeyRange.of("k"), atOldRevision))
                    .hasMessageContaining("has been compacted");
            assertThat(cluster.compact()).isEqualTo(putRevision + 1);
            assertThatThrownBy(() -> cluster.compact(putRevision + 2)).hasMessageContaining("future revision");
        }
    }

    @Test
    void aPartitionAlsoStopsForwardedLeaseRenewals() {
        try (var cluster = builder().members(5).start()) {
            var leader = cluster.leader();
            var followers = cluster.followers();
            long lease = leader.client().lease().grant(Duration.ofMinutes(10)).id();
            var isolated = followers.get(0).client().lease();
            var connected = followers.get(2).client().lease();
            await("a renewal", TIMEOUT, () -> isolated.keepAliveOnce(lease).ttl() > 0);

            cluster.partition(followers.get(0), followers.get(1));

            // For another second the isolated follower knows the leader, and has an open connection to it.
            assertThatThrownBy(() -> isolated.within(SHORT_TIMEOUT).keepAliveOnce(lease))
                    .isInstanceOf(EtcdException.class);
            await("a renewal", TIMEOUT, () -> connected.keepAliveOnce(lease).ttl() > 0);

            cluster.partition(leader);
            assertThatThrownBy(cluster::leader).hasMessageContaining("no majority");
        }
    }

    @Test
    void writeOfDisconnectedClientIsNeverDelivered() {
        try (var cluster = builder().start()) {
            var client = cluster.client();
            put(client, "k", "before");

            cluster.member(0).disconnectClients();

            assertThatThrownBy(() -> client.kv().within(SHORT_TIMEOUT).put("k", "lost"))
                    .isInstanceOf(DeadlineException.class);
            assertThat(cluster.compact()).isEqualTo(2);
            cluster.heal();
            assertThat(get(client, "k")).isEqualTo("before");
        }
    }

    @Test
    void operationsWorkWithAuthentication() {
        try (var cluster = builder().flags("--bcrypt-cost=4").start()) {
            put(cluster.client(), "k", "v");
            var auth = cluster.client().auth();
            auth.addRole("root");
            auth.addUser("root", "secret");
            auth.grantRole("root", "root");
            auth.enable();
            assertThatThrownBy(cluster::compact).hasMessageContaining("user name is empty");

            cluster.authenticateAs("root", "secret");
            cluster.member(0).restart();

            assertThat(cluster.compact()).isEqualTo(2);
        }
    }

    @Test
    void badArgumentsAreRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder().members(2))
                .withMessage("members is 2; expected 1, 3 or 5");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder().flags("--name=other"))
                .withMessage("--name is managed by the test cluster");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder().flags("max-txn-ops"))
                .withMessageContaining("--name=value");
        assertThatThrownBy(() -> builder().release("2.3").start()).hasMessageContainingAll("2.3", "release");
        try (var cluster = builder().start();
                var otherCluster = builder().start()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> cluster.partition(cluster.member(0)))
                    .withMessageContaining("both sides");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> cluster.moveLeader(otherCluster.member(0)))
                    .withMessage("m0 belongs to another cluster");
        }
    }
}

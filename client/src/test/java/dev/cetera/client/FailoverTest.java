package dev.cetera.client;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.testkit.TestScope;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Calls leave a member that has no leader or is a learner, and stay during an election.
class FailoverTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    private FakeMember member(long id) throws IOException {
        return scope.closing(new FakeMember(id));
    }

    private Client connect(FakeMember... members) {
        var client = scope.closing(Client.builder()
                .endpoints(List.of(members).stream().map(FakeMember::endpoint).toList())
                .timeout(TIMEOUT)
                .connect());
        awaitConnected(client);
        return client;
    }

    private static void awaitConnected(Client client) {
        await("all are connected", TIMEOUT, () -> client.connectedEndpoints().equals(client.endpoints()));
    }

    private static void setEndpoints(Client client, FakeMember first, FakeMember second) {
        client.endpoints(List.of(first.endpoint(), second.endpoint()));
        awaitConnected(client);
    }

    @Test
    void aRejectedWriteIsExecutedOnceElsewhereAndTheMemberIsUsedAgainLater() throws Exception {
        var partitioned = member(1);
        var healthy = member(2);
        var client = connect(partitioned, healthy);
        partitioned.leaderless = true;

        for (int i = 0; i < 6; i++) {
            assertThat(client.kv().put("k", "v").header().memberId()).isEqualTo(2);
        }
        assertThat(partitioned.callCount("Put")).isEqualTo(1);
        assertThat(partitioned.admittedMethods).isEmpty();
        assertThat(healthy.callCount("Put")).isEqualTo(6);

        partitioned.leaderless = false;
        await("it is used again", TIMEOUT, () -> client.kv().get("k").header().memberId() == 1);
    }

    @Test
    void onLeaderLossPendingReadFailsOverAndWriteOutcomeIsUnknown() throws Exception {
        var partitioned = member(1);
        var healthy = member(2);
        healthy.unresponsive.set(true);
        partitioned.quorumLost = true;
        var client = connect(partitioned, healthy);
        var writes =
                List.of(client.kv().async().put("k", "v"), client.kv().async().put("k", "v"));
        await("each has a write", TIMEOUT, () -> partitioned.callCount("Put") == 1 && healthy.callCount("Put") == 1);
        healthy.unresponsive.set(false);
        var reads = List.of(client.kv().async().get("k"), client.kv().async().get("k"));
        await("a read waits", TIMEOUT, () -> partitioned.callCount("Range") == 1);

        partitioned.leaderless = true;

        for (var read : reads) {
            assertThat(read.join().header().memberId()).isEqualTo(2);
        }
        assertThatThrownBy(() ->
                        CompletableFuture.anyOf(writes.get(0), writes.get(1)).join())
                .cause()
                .isInstanceOfSatisfying(
                        ConnectionException.class, e -> assertThat(e.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
        assertThat(partitioned.callCount("Put") + healthy.callCount("Put")).isEqualTo(2);
    }

    @Test
    void openCallsDoNotFailOverWhileNoMemberHasQuorum() throws Exception {
        var candidate = member(1);
        var follower = member(2);
        follower.quorumLost = true;
        candidate.blockPuts.set(true);
        var client = connect(candidate);
        var watch = client.watch().begin(KeyRange.of("k"), WatchOption.DEFAULTS);
        await("the watch is open", TIMEOUT, () -> candidate.callCount("Watch") == 1);
        setEndpoints(client, candidate, follower);
        var writes =
                List.of(client.kv().async().put("k", "v"), client.kv().async().put("k", "v"));
        await("each has a write", TIMEOUT, () -> candidate.callCount("Put") == 1 && follower.callCount("Put") == 1);

        candidate.leaderless = true;
        await("several probes have failed", TIMEOUT, () -> candidate.rejectedProbes.get() >= 5);
        candidate.leaderless = false;
        candidate.putResponseLatch.countDown();

        assertThat(CompletableFuture.anyOf(writes.get(0), writes.get(1)).join()).isInstanceOf(PutResponse.class);
        assertThat(candidate.callCount("Watch") + follower.callCount("Watch")).isEqualTo(1);
        watch.close();
    }

    @Test
    void withoutAnyLeaderRequestsAreSentWithoutRequiringOne() throws Exception {
        var first = member(1);
        var second = member(2);
        var client = connect(first, second);
        first.leaderless = true;
        second.leaderless = true;

        assertThat(client.kv()
                        .get(KeyRange.of("k"), GetOption.DEFAULTS.withSerializable())
                        .count())
                .isEqualTo(1);
        client.kv().put("k", "v");

        assertThat(List.of(first, second).stream().flatMap(member -> member.admittedMethods.stream()))
                .containsExactlyInAnyOrder("Range", "Put");
    }

    @Test
    void singleEndpointIsNotProbedAndRequiresNoLeader() throws Exception {
        var member = member(1);
        member.leaderless = true;
        var client = connect(member);

        var watch = client.watch().begin(KeyRange.of("k"), WatchOption.DEFAULTS);
        await("the watch is open", TIMEOUT, () -> member.callCount("Watch") == 1);
        client.kv().put("k", "v");

        assertThat(member.leaderRequiredMethods).isEmpty();
        assertThat(member.rejectedProbes).hasValue(0);
        watch.close();
    }

    @Test
    void streamsFailOverFromLearnerForEitherStatusCode() throws Exception {
        var text = Refusal.NOT_SUPPORTED_FOR_LEARNER.text();
        var learner = member(1);
        var voter = member(2);
        for (var code : List.of(Status.UNAVAILABLE, Status.FAILED_PRECONDITION)) {
            learner.errorForAllCalls = code.withDescription(text);
            for (var method : List.of("Watch", "LeaseKeepAlive", "Snapshot", "Observe")) {
                int callsBefore = learner.callCount(method);
                // A new client does not know the learner, and starts with its first endpoint.
                try (var client = connect(learner, voter)) {
                    useStream(client, method, voter);
                }
                assertThat(learner.callCount(method)).as(method).isEqualTo(callsBefore + 1);
            }
        }
    }

    private static void useStream(Client client, String method, FakeMember voter) throws Exception {
        switch (method) {
            case "Watch" -> {
                var watch = client.watch().begin(KeyRange.of("k"), WatchOption.DEFAULTS);
                assertThat(voter.watchStreams.take().requests.take().hasCreateRequest())
                        .isTrue();
                watch.close();
            }
            case "LeaseKeepAlive" ->
                assertThat(client.lease().keepAliveOnce(7).header().memberId()).isEqualTo(2);
            case "Snapshot" -> {
                try (var snapshot = client.maintenance().snapshot()) {
                    assertThat(snapshot.readNBytes(4)).asString().isEqualTo("half");
                }
            }
            default -> {
                var leader = new CompletableFuture<ElectionService.LeaderResponse>();
                var observation = client.election().observe(Key.of("e"), leader::complete);
                assertThat(leader.get(30, TimeUnit.SECONDS).header().memberId()).isEqualTo(2);
                observation.close();
            }
        }
    }

    @Test
    void aRedirectedWriteIsExecutedElsewhereAndTheMemberIsAvoided() throws Exception {
        var redirecting = member(1);
        var client = connect(redirecting, member(2));
        redirecting.errorForAllCalls = Status.UNAVAILABLE.withDescription(Refusal.REDIRECTED);
        for (int i = 0; i < 6; i++) {
            assertThat(client.kv().put("k", "v").header().memberId()).isEqualTo(2);
        }
        assertThat(redirecting.callCount("Put")).isEqualTo(1);
    }

    @Test
    void onlyEndpointIsDialedAgainWhenItsConnectionHasNoLeader() throws Exception {
        var balancer = member(1);
        var client = connect(balancer);
        client.watch().begin(KeyRange.of("k"), WatchOption.DEFAULTS);
        await("a watch", TIMEOUT, () -> balancer.watchStreams.size() == 1);
        balancer.leaderlessConnections.addAll(balancer.remoteAddressesByMethod.get("Watch"));

        assertThatThrownBy(() -> client.kv().within(Duration.ofMillis(200)).put("k", "v"))
                .isInstanceOf(DeadlineException.class);

        await("the watch has moved", TIMEOUT, () -> balancer.watchStreams.size() == 2);
        assertThat(client.kv().put("k", "v").header().revision()).isPositive();
    }
}

package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Members;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Availability.Attempt;
import dev.cetera.node.Availability.State;
import dev.cetera.node.Caller;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailoverTest {
    private InMemoryCluster cluster;
    private TestMember leader;
    private TestMember follower;
    private TestMember other;
    private boolean isCancelled;

    @BeforeEach
    void start() throws Exception {
        start(3);
    }

    private void start(int size, String... flags) throws Exception {
        cluster = InMemoryCluster.startedAt(
                "3.7", List.of("a", "b", "c", "d", "e").subList(0, size), flags);
        cluster.announcesFailover = true;
        cluster.advanceTime(2000);
        leader = cluster.leader();
        follower = followers().getFirst();
        other = followers().getLast();
    }

    private List<TestMember> followers() {
        return cluster.members.values().stream()
                .filter(member -> member != leader)
                .toList();
    }

    private RecordingCallback<Outcome<?>> put(TestMember member, String key) throws Exception {
        var callback = new RecordingCallback<Outcome<?>>();
        var authInfo = new Caller.Member()
                .toAuthInfo(member.engine().machine().authStore().current());
        member.engine()
                .proposer()
                .proposeRepeatable(SteppedEngine.put(key, "value", 0), authInfo, () -> isCancelled, callback);
        cluster.runUntilIdle();
        return callback;
    }

    private void disconnect(long leaderId) throws Exception {
        for (var member : followers()) {
            member.engine().receiver().disconnected(leaderId);
            cluster.runUntilIdle();
        }
    }

    /// Kills the leader while a put is on its way from the follower.
    private RecordingCallback<Outcome<?>> losePut() throws Exception {
        long id = leader.id();
        leader.kill();
        var put = put(follower, "key");
        disconnect(id);
        return put;
    }

    private void writeForTicks(int ticks) throws Exception {
        for (int i = 0; i < ticks; i++) {
            put(other, "load");
            cluster.advanceTime(100);
        }
    }

    private static State stateOf(TestMember member) {
        return member.engine().failover().availability().state();
    }

    @Test
    void aKilledLeaderIsReplacedWithoutATickAndTheLostWriteIsAppliedOnce() throws Exception {
        assertThat(losePut().values).singleElement().isInstanceOf(Outcome.Success.class);
        assertThat(other.versionOf("key")).isEqualTo(1);
    }

    @Test
    void fiveVotersElectInOneTerm() throws Exception {
        start(5);
        long term = leader.state().status().term();
        losePut();
        cluster.advanceTime(100);
        assertThat(cluster.leader().state().status().term()).isEqualTo(term + 1);
    }

    @Test
    void aWriteIsNotRepeatedIfTheLeaderLacksTheFence() throws Exception {
        cluster.announcesFailover = false;
        assertNotRepeated();
    }

    @Test
    void aCancelledWriteIsNotRepeated() throws Exception {
        isCancelled = true;
        assertNotRepeated();
    }

    @Test
    void theFeatureGateTurnsFailoverOff() throws Exception {
        start(3, "feature-gates", "FastFailover=false");
        long id = leader.id();
        disconnect(id);
        assertThat(follower.state().status().leader()).isEqualTo(id);
        assertNotRepeated();
    }

    private void assertNotRepeated() throws Exception {
        var put = losePut();
        cluster.advanceTime(5000);
        assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
        assertThat(other.get("key")).isNull();
    }

    @Test
    void aDelayedCopyOfARepeatedWriteIsDropped() throws Exception {
        var delayed = new ArrayList<Message>();
        cluster.messageFilter = messages ->
                messages.getFirst() instanceof Message.Propose && delayed.addAll(messages) ? List.of() : messages;
        put(follower, "key");
        cluster.messageFilter = messages -> messages;
        for (var target : List.of(other, leader)) {
            cluster.leader().engine().consensus().transferLeader(target.id(), new RecordingCallback<>());
            cluster.runUntilIdle();
            assertThat(leader.engine().receiver().receive(delayed.getFirst())).isTrue();
            cluster.runUntilIdle();
            assertThat(other.versionOf("key")).isEqualTo(1);
        }
    }

    @Test
    void aWriteThatMayBeInASnapshotIsNotRepeated() throws Exception {
        cluster.close();
        for (var member : cluster.members.values()) {
            member.logLimits = member.logLimits.withSnapshotBytes(100).withWalBytes(0);
            member.start();
        }
        cluster.awaitReady();
        leader = cluster.leader();
        follower = followers().getFirst();
        other = followers().getLast();
        cluster.allowLinks(link -> link.to() != follower);
        var put = put(follower, "key");
        leader.engine().consensus().transferLeader(other.id(), new RecordingCallback<>());
        for (int i = 0; i < 50; i++) {
            put(other, "load");
        }
        cluster.heal();
        cluster.advanceTime(1000);

        assertThat(cluster.snapshotsDelivered).isPositive();
        assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
        assertThat(follower.versionOf("key")).isEqualTo(1);
    }

    @Test
    void leadershipMovesToTheVoterThatReachesAllMembers() throws Exception {
        cluster.allowLinks(link -> link.from() == other || link.to() == other);
        var put = put(follower, "key");
        cluster.advanceTime(1500);
        assertThat(put.values).singleElement().isInstanceOf(Outcome.Success.class);
        long term = other.state().status().term();

        cluster.advanceTime(30_000);
        assertThat(cluster.leader()).isSameAs(other);
        assertThat(other.state().status().term()).isEqualTo(term);
        assertThat(follower.state().health().current().cutLinks()).containsExactly(leader.id());
    }

    @Test
    void aCutLinkMovesNoLeaderToADiskThatHangsWhileIdleAndLeasesStillExpire() throws Exception {
        leader.propose(SteppedEngine.grant(7, 10));
        cluster.advanceTime(1000);
        long term = leader.state().status().term();
        cluster.allowLinks(link -> link.from() == other || link.to() == other);
        // Each entry waits for three seconds, after which the disk looks idle and fast again.
        for (int i = 0; i < 4; i++) {
            other.stalledStages.add(Engine.Stage.WAL);
            cluster.advanceTime(3000);
            other.stalledStages.clear();
            cluster.advanceTime(500);
        }
        assertThat(cluster.leader()).isSameAs(leader);
        assertThat(other.state().status().term()).isEqualTo(term);
        assertThat(leader.engine().machine().lessor().exists(7)).isFalse();

        cluster.advanceTime(2000);
        assertThat(cluster.leader()).isSameAs(other);
    }

    @Test
    void aMemberWhoseLastSyncWasOverdueRanksLastAlsoWhenItIsIdle() throws Exception {
        var ranking = leader.state().health().current().successors();
        var slow = cluster.members.values().stream()
                .filter(member -> member.id() == ranking.getFirst())
                .findFirst()
                .orElseThrow();
        slow.stalledStages.add(Engine.Stage.WAL);
        cluster.write("key");
        cluster.advanceTime(3000);
        slow.stalledStages.clear();
        cluster.advanceTime(30_000);
        assertThat(leader.state().health().current().successors()).isEqualTo(ranking.reversed());

        cluster.write("key");
        cluster.advanceTime(1000);
        assertThat(leader.state().health().current().successors()).isEqualTo(ranking);
    }

    @Test
    void aLateAcknowledgmentOfTheProbeNeedsAnotherProbe() throws Exception {
        long lastIndex = leader.state().status().lastIndex();
        cluster.allowLinks(link -> link.from() == other || link.to() == other);
        cluster.messageFilter = messages -> messages.stream()
                .filter(message -> !(message instanceof Message.AppendAccepted))
                .toList();
        for (int tick = 0; tick < 15 && leader.state().status().lastIndex() == lastIndex; tick++) {
            cluster.advanceTime(100);
        }
        cluster.advanceTime(600);
        cluster.messageFilter = messages -> messages;
        cluster.advanceTime(400);
        assertThat(cluster.leader()).isSameAs(leader);
        assertThat(leader.state().status().commit()).isEqualTo(lastIndex + 1);

        cluster.advanceTime(100);
        assertThat(cluster.leader()).isSameAs(other);
    }

    /// Without reports, the successor is like a member of etcd.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderWithAHungWalWaitsForNoProbe(boolean hasReports) throws Exception {
        cluster.announcesFailover = hasReports;
        cluster.advanceTime(1000);
        long term = leader.state().status().term();
        var sent = new ArrayList<Message>();
        cluster.messageFilter = messages -> {
            sent.addAll(messages);
            return messages;
        };
        leader.stalledStages.add(Engine.Stage.WAL);
        writeForTicks(10);

        assertThat(sent).anyMatch(message -> message instanceof Message.TimeoutNow);
        assertThat(cluster.leader()).isNotSameAs(leader);
        assertThat(sent)
                .noneMatch(message -> message instanceof Message.Append append
                        && append.term() == term
                        && append.entries().stream().anyMatch(entry -> entry.data().length == 0));
    }

    @Test
    void anIsolatedFollowerHoldsAndThenRefusesCallsWithoutAHandover() throws Exception {
        var events = new ArrayList<String>();
        var availability = follower.engine().failover().availability();
        cluster.partition(follower);
        cluster.advanceTime(700);
        availability.hold(() -> events.add("started"), () -> events.add("refused"));
        cluster.advanceTime(200);
        assertThat(events).isEmpty();
        cluster.advanceTime(400);
        assertThat(events).containsExactly("refused");
        assertThat(availability.shouldClientsReconnect())
                .as("no other member is known to serve")
                .isFalse();

        cluster.advanceTime(10_000);
        cluster.heal();
        cluster.advanceTime(500);
        assertThat(stateOf(follower)).isEqualTo(State.SERVING);
        assertThat(cluster.leader()).isSameAs(leader);
    }

    @Test
    void aCallThatIsHeldDuringAnElectionStartsAfterIt() throws Exception {
        var events = new ArrayList<String>();
        cluster.partition(leader);
        cluster.advanceTime(700);
        follower.engine().failover().availability().hold(() -> events.add("started"), () -> events.add("refused"));
        cluster.advanceTime(2000);
        assertThat(events).containsExactly("started");
        assertThat(stateOf(leader)).isEqualTo(State.NO_QUORUM);
    }

    @Test
    void aLeaderWithAHungDiskHandsOverAndKeepsServing() throws Exception {
        leader.stalledStages.addAll(Set.of(Engine.Stage.WAL, Engine.Stage.BOLT));
        writeForTicks(10);
        assertThat(cluster.leader()).isNotSameAs(leader);

        var put = put(leader, "key");
        writeForTicks(20);
        assertThat(put.values).singleElement().isInstanceOf(Outcome.Success.class);
        assertThat(stateOf(leader)).isEqualTo(State.SERVING);
        assertThat(leader.state().health().current().faults()).containsExactly("on a slow or hung disk");
    }

    @Test
    void leadershipStaysIfAllDisksAreSlow() throws Exception {
        long term = leader.state().status().term();
        var members = List.copyOf(cluster.members.values());
        members.forEach(member -> member.stalledStages.add(Engine.Stage.WAL));
        for (int i = 0; i < 60; i++) {
            writeForTicks(3);
            members.get(i % 3).engine().runBatch(Engine.Stage.WAL);
        }
        assertThat(cluster.leader().state().status().term()).isEqualTo(term);
    }

    @Test
    void aMemberWithAHungDiskRedirectsOnlyOnceItCannotApply() throws Exception {
        follower.stalledStages.addAll(Set.of(Engine.Stage.WAL, Engine.Stage.BOLT));
        writeForTicks(15);
        assertThat(stateOf(follower)).isEqualTo(State.SERVING);

        var urls = List.of(other.peerUrl);
        leader.engine().proposer().reconfigure(id -> Members.update(id, other.id(), urls), new RecordingCallback<>());
        writeForTicks(3);
        assertThat(stateOf(follower)).isEqualTo(State.DISK_STALLED);

        follower.stalledStages.clear();
        cluster.runUntilIdle();
        assertThat(stateOf(follower)).isEqualTo(State.SERVING);
    }

    /// Repeats a read at the follower as etcd's client does, and returns for how many milliseconds its attempts last.
    private long millisOfAttempts(int attempts, long timeoutMillis) throws Exception {
        long millis = 0;
        for (int i = 0; i < attempts; i++) {
            var refusals = new ArrayList<Boolean>();
            long remaining = timeoutMillis == 0 ? Attempt.NO_TIMEOUT : (timeoutMillis - millis) * 1_000_000;
            follower.engine()
                    .failover()
                    .availability()
                    .holdRepeatable(new Attempt(1, remaining), () -> {}, () -> refusals.add(true));
            for (; refusals.isEmpty(); millis += 100) {
                cluster.advanceTime(100);
            }
        }
        return millis;
    }

    @Test
    void theAttemptsOfAReadLastUntilItsDeadlineOrAsLongAsWithEtcd() throws Exception {
        cluster.partition(follower);
        cluster.advanceTime(2000);
        assertThat(millisOfAttempts(100, 60_000)).isGreaterThanOrEqualTo(60_000);
        assertThat(millisOfAttempts(100, 0)).isGreaterThanOrEqualTo(700_000);
    }

    @Test
    void equalReadsThatSucceedElsewhereAreAllRefusedPromptly() throws Exception {
        cluster.partition(follower);
        cluster.advanceTime(2000);
        for (int i = 0; i < 50; i++) {
            assertThat(millisOfAttempts(1, 60_000)).isEqualTo(100);
        }
    }

    @Test
    void aCallThatRequiresALeaderAndKeepsComingBackIsNoLongerRedirected() throws Exception {
        cluster.partition(follower);
        cluster.advanceTime(2000);
        var availability = follower.engine().failover().availability();
        assertThat(availability.redirectsWithoutLeader(new Attempt(1, 5_000_000_000L)))
                .isTrue();
        cluster.advanceTime(300);
        assertThat(availability.redirectsWithoutLeader(new Attempt(1, 4_700_000_000L)))
                .isFalse();
        assertThat(availability.redirectsWithoutLeader(new Attempt(1, 5_000_000_000L)))
                .isTrue();
    }

    @Test
    void clientsStayIfTheOthersAreKnownToHaveNoQuorum() throws Exception {
        cluster.partition(follower);
        follower.engine().receiver().disconnected(other.id());
        cluster.advanceTime(3000);
        assertThat(stateOf(follower)).isEqualTo(State.NO_QUORUM);
        var events = new ArrayList<String>();
        follower.engine().failover().availability().hold(() -> events.add("started"), () -> events.add("refused"));
        cluster.advanceTime(3000);
        assertThat(events).containsExactly("started");
    }

    @Test
    void aReadBehindAnUnconfirmedOneWaitsForBothTimeoutsAsInEtcd() throws Exception {
        cluster.partition(follower);
        var first = follower.linearize();
        cluster.advanceTime(1000);
        var second = follower.linearize();
        cluster.advanceTime(6500);
        assertThat(first.refusals).containsExactly(Refusal.TIMED_OUT);
        cluster.advanceTime(6000);
        assertThat(second.isPending()).isTrue();
        cluster.advanceTime(1000);
        assertThat(second.refusals).containsExactly(Refusal.TIMED_OUT);
    }
}

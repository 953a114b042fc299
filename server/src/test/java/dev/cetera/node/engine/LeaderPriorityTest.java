package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The rules of `--leader-priority`, with the real wait. The first member leads when each test begins.
class LeaderPriorityTest {
    private static final long WAIT_MILLIS = 600_000;

    private NodeLimits limits = NodeLimits.DEFAULTS;
    private InMemoryCluster cluster;
    private List<TestMember> members;
    private TestMember first;
    private TestMember last;

    @BeforeEach
    void startWithTheLastPreferred() throws Exception {
        start(0, 0, 1);
    }

    private void start(int... priorities) throws Exception {
        var names = List.of("a", "b", "c", "d", "e").subList(0, priorities.length);
        cluster = new InMemoryCluster(names.toArray(String[]::new));
        cluster.announcesFailover = true;
        members = List.copyOf(cluster.members.values());
        first = members.getFirst();
        last = members.getLast();
        for (int i = 0; i < priorities.length; i++) {
            members.get(i).configure("leader-priority", String.valueOf(priorities[i]));
            members.get(i).logLimits = members.get(i).logLimits.withWalBytes(0);
            members.get(i).limits = limits;
            members.get(i).start();
        }
        cluster.awaitReady();
        cluster.advanceTime(6000);
        moveLeader(last);
        moveLeader(first);
    }

    private void moveLeader(TestMember target) throws Exception {
        cluster.leader().engine().consensus().transferLeader(target.id(), new RecordingCallback<>());
        cluster.advanceTime(1000);
        assertThat(cluster.leader()).isSameAs(target);
    }

    private long term() {
        return cluster.leader().state().status().term();
    }

    private String obstacle(long id) {
        return cluster.leader().node().report().getPriorityObstaclesOrDefault(id, "");
    }

    private List<Long> successors() {
        return cluster.leader().state().health().current().successors();
    }

    private void assertLeaderStays(long millis) throws Exception {
        long term = term();
        cluster.advanceTime(millis);
        assertThat(term()).isEqualTo(term);
    }

    /// Drops `TimeoutNow` on its way to a member, and returns the dropped messages.
    private List<Message> failTransfersTo(TestMember target) {
        var dropped = new ArrayList<Message>();
        long id = target.id();
        cluster.messageFilter = messages -> messages.stream()
                .filter(message ->
                        !(message instanceof Message.TimeoutNow && message.to() == id && dropped.add(message)))
                .toList();
        return dropped;
    }

    @Test
    void theLeaderYieldsOnceToTheHighestPriorityAfterTheWaitOfEachTerm() throws Exception {
        start(-1, 0, 1);
        for (int round = 0; round < 2; round++) {
            long term = term();
            // The highest priority completes its wait last.
            last.paused = true;
            cluster.advanceTime(800);
            last.paused = false;
            assertLeaderStays(WAIT_MILLIS - 2000);
            assertThat(obstacle(last.id())).matches("it has been fit for 59\\d of 600 s.*");
            cluster.advanceTime(5000);
            assertThat(cluster.leader()).isSameAs(last);
            assertThat(term()).isEqualTo(term + 1);
            assertLeaderStays(round == 0 ? WAIT_MILLIS + 5000 : 0);
            moveLeader(first);
        }
    }

    @Test
    void equalPrioritiesMoveNoLeaderAndLeaveTheRankingAsItIs() throws Exception {
        start(0, 0, 0);
        var ranking = successors();
        start(7, 7, 7);
        members.stream()
                .filter(member -> member.id() == ranking.getFirst())
                .forEach(member -> member.engine().failover().onStopping());
        assertLeaderStays(WAIT_MILLIS + 5000);
        assertThat(successors()).isEqualTo(ranking);
        assertThat(first.node().report().getPriorityObstaclesMap()).isEmpty();
    }

    @Test
    void aHandoverForAFaultGoesToTheHighestPriorityWithoutAFault() throws Exception {
        var random = new Random(1);
        for (int round = 0; round < 12; round++) {
            var priorities = random.ints(-100, 101).distinct().limit(5).toArray();
            start(priorities);
            var impaired = members.get(1 + random.nextInt(4));
            switch (round % 3) {
                case 0 -> impaired.kill();
                case 1 -> impaired.stalledStages.add(Stage.WAL);
                default -> impaired.stalledStages.add(Stage.APPLY);
            }
            first.put("key", "value");
            cluster.advanceTime(2000);
            first.stalledStages.add(Stage.WAL);
            for (int tick = 0; tick < 15 && first.isLeader(); tick++) {
                first.put("key", "value");
                cluster.advanceTime(100);
            }
            int highest = members.stream()
                    .filter(member -> member != first && member != impaired)
                    .mapToInt(member -> priorities[members.indexOf(member)])
                    .max()
                    .orElseThrow();
            assertThat(priorities[members.indexOf(cluster.leader())]).isEqualTo(highest);
        }
    }

    /// Writes once, and holds the sync of some members. With ticks of 20 ms, no sync is slow in absolute terms.
    private void writeWithSyncOf(int ticks, List<TestMember> slowMembers) throws Exception {
        slowMembers.forEach(member -> member.stalledStages.add(Stage.WAL));
        cluster.leader().put("key", "value");
        cluster.runUntilIdle();
        for (int tick = 0; tick < ticks; tick++) {
            cluster.time.advanceWithoutTick(20);
            members.forEach(member -> member.engine().timers().tick());
            cluster.runUntilIdle();
        }
        slowMembers.forEach(member -> member.stalledStages.clear());
        cluster.runUntilIdle();
        cluster.advanceTime(3000);
    }

    @ParameterizedTest
    @CsvSource({"2, false, false", "8, false, false", "9, false, true", "9, true, false"})
    void aMemberIsUnfitForItsDiskExactlyIfItWouldHandOver(int syncTicks, boolean areAllSlow, boolean handsOver)
            throws Exception {
        var slowMembers = areAllSlow ? members : List.of(last);
        cluster.advanceTime(10_000);
        var fitFor = "it has been fit for " + (handsOver ? "[12]" : "1[345]") + " of 600 s";
        writeWithSyncOf(syncTicks, slowMembers);
        assertThat(obstacle(last.id())).matches(fitFor + (handsOver ? " .last fault: its disk is too slow.*" : ""));

        moveLeader(last);
        writeWithSyncOf(syncTicks, slowMembers);
        assertThat(last.isLeader()).isNotEqualTo(handsOver);
    }

    private void awaitLeadOfLastAfter(int seconds) throws Exception {
        assertLeaderStays((seconds - 8) * 1000L);
        cluster.advanceTime(14_000);
        assertThat(cluster.leader()).isSameAs(last);
    }

    @ParameterizedTest
    @CsvSource({"disk, its disk was too slow or full", "crash, it failed or lost its quorum", "link, it lost a link"})
    void theWaitDoublesAfterEachShortTermUntilATermLasts(String fault, String cause) throws Exception {
        limits = new NodeLimits(
                limits.inflightAppends(),
                limits.inboundMessageBytes(),
                limits.maxCompactionWaitNanos(),
                30,
                limits.state());
        start(0, 0, 1);
        first.propose(SteppedEngine.grant(7, 100));
        for (int wait = 30; wait < 120; wait *= 2) {
            awaitLeadOfLastAfter(wait);
            assertThat(last.engine().machine().lessor().exists(7)).isTrue();
            switch (fault) {
                case "disk" -> writeWithSyncOf(9, List.of(last));
                case "crash" -> {
                    last.kill();
                    cluster.advanceTime(3000);
                    last.start();
                }
                default -> {
                    cluster.allowLinks(link -> !Set.of(first, last).containsAll(List.of(link.from(), link.to())));
                    cluster.advanceTime(3000);
                    cluster.heal();
                }
            }
            cluster.advanceTime(3000);
            assertThat(obstacle(last.id())).contains(" of " + 2 * wait + " s, after a short term in which " + cause);
        }
        awaitLeadOfLastAfter(120);
        assertThat(last.engine().machine().lessor().exists(7)).isFalse();

        assertLeaderStays(30_000);
        moveLeader(first);
        awaitLeadOfLastAfter(30);
    }

    @Test
    void aFaultAfterALongTermDoesNotExtendTheWait() throws Exception {
        moveLeader(last);
        assertLeaderStays(WAIT_MILLIS);
        writeWithSyncOf(9, List.of(last));
        assertThat(obstacle(last.id())).contains(" of 600 s");
    }

    @Test
    void aDiskThatHangsWhileIdleGetsNoTransferAndWaitsAgain() throws Exception {
        last.stalledStages.add(Stage.WAL);
        var transfers = failTransfersTo(last);
        assertLeaderStays(WAIT_MILLIS + 5000);
        assertThat(transfers).isEmpty();

        last.stalledStages.clear();
        cluster.messageFilter = messages -> messages;
        awaitLeadOfLastAfter(600);
    }

    @Test
    void aStoppingMemberIsNotPreferred() throws Exception {
        start(0, 1, 2);
        assertThat(successors()).startsWith(last.id());
        last.engine().failover().onStopping();
        cluster.advanceTime(200);
        assertThat(successors()).endsWith(last.id());
        assertThat(obstacle(last.id())).isEqualTo("it is stopping");
        cluster.advanceTime(WAIT_MILLIS);
        assertThat(cluster.leader()).isSameAs(members.get(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberWithoutALinkIsNotPreferred(boolean otherEndReports) throws Exception {
        var other = members.get(1);
        long otherId = other.id();
        if (!otherEndReports) {
            cluster.messageFilter = messages -> messages.stream()
                    .filter(message -> !(message instanceof Message.Health && message.from() == otherId))
                    .toList();
        }
        cluster.allowLinks(link -> !Set.of(other, last).containsAll(List.of(link.from(), link.to())));
        assertLeaderStays(WAIT_MILLIS + 5000);
        assertThat(obstacle(last.id())).isEqualTo("it has no link to member " + Long.toHexString(otherId));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aMemberThatAnotherCannotConnectToIsNotPreferred(int caller) throws Exception {
        var failing = new InMemoryCluster.Link(members.get(caller), last);
        cluster.canConnect = link -> !link.equals(failing);
        assertLeaderStays(WAIT_MILLIS + 5000);
        var fault = "member " + Long.toHexString(failing.from().id()) + " cannot connect to its peer URL";
        assertThat(obstacle(last.id())).isEqualTo(fault);

        cluster.canConnect = _ -> true;
        cluster.advanceTime(5000);
        assertThat(obstacle(last.id())).endsWith(" of 600 s (last fault: " + fault + ")");
        cluster.advanceTime(WAIT_MILLIS);
        assertThat(cluster.leader()).isSameAs(last);
    }

    @Test
    void aMemberThatCanConnectToNoOtherDelaysNoTransfer() throws Exception {
        cluster.canConnect = link -> link.from() != members.get(1);
        cluster.advanceTime(WAIT_MILLIS + 5000);
        assertThat(cluster.leader()).isSameAs(last);
    }

    @Test
    void aBetterSuccessorIsExpectedOnlyBetweenItsStartAndItsFitness() throws Exception {
        start(0, -1, 1);
        assertThat(expectsBetterSuccessor()).isFalse();
        last.kill();
        cluster.advanceTime(5000);
        assertThat(expectsBetterSuccessor()).isFalse();

        last.start();
        int expectingTicks = 0;
        for (int tick = 0; tick < 50; tick++) {
            cluster.advanceTime(100);
            expectingTicks += expectsBetterSuccessor() ? 1 : 0;
        }
        assertThat(expectingTicks).isBetween(1, 20);
        assertThat(expectsBetterSuccessor()).isFalse();
        assertThat(successors()).startsWith(last.id());
    }

    private boolean expectsBetterSuccessor() {
        return first.state().health().current().expectsBetterSuccessor();
    }

    @Test
    void restartsOfAThirdMemberDoNotRestartTheWait() throws Exception {
        for (int i = 0; i < 5; i++) {
            members.get(1).kill();
            cluster.advanceTime(20_000);
            members.get(1).start();
            cluster.advanceTime(101_000);
        }
        assertThat(cluster.leader()).isSameAs(last);
    }

    @Test
    void aFailedTransferIsRepeatedOnlyAfterAnotherWait() throws Exception {
        var dropped = failTransfersTo(last);
        assertLeaderStays(WAIT_MILLIS + 2000);
        assertThat(dropped).isNotEmpty();
        assertThat(obstacle(last.id())).startsWith("a transfer to it has not succeeded");
        cluster.messageFilter = messages -> messages;
        assertLeaderStays(WAIT_MILLIS - 5000);
        cluster.advanceTime(5000);
        assertThat(cluster.leader()).isSameAs(last);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aHandoverForAFaultReplacesATransferThatFails(int preferred) throws Exception {
        start(0, preferred == 1 ? 1 : 0, preferred == 2 ? 1 : 0);
        var dropped = failTransfersTo(members.get(preferred));
        for (long millis = 0; dropped.isEmpty() && millis <= WAIT_MILLIS; millis += 100) {
            cluster.advanceTime(100);
        }
        // The disk hangs shortly before the second attempt, and the fault is detected during it.
        cluster.advanceTime(WAIT_MILLIS - 500);
        dropped.clear();
        first.stalledStages.add(Stage.WAL);
        first.put("key", "value");
        cluster.advanceTime(1200);
        assertThat(dropped).isNotEmpty();
        assertThat(cluster.leader()).isSameAs(members.get(3 - preferred));
    }

    @Test
    void noTransferStartsSoonAfterAChangeOfMembers() throws Exception {
        cluster.advanceTime(WAIT_MILLIS - 10_000);
        var request = MemberAddRequest.newBuilder().addPeerURLs("http://d:2380");
        first.node().memberAdd(request.build(), new RecordingCallback<>());
        assertLeaderStays(55_000);
        assertThat(obstacle(last.id())).startsWith("a change of members");
        cluster.advanceTime(10_000);
        assertThat(cluster.leader()).isSameAs(last);
    }

    @Test
    void noTransferStartsWhileASnapshotIsSent() throws Exception {
        var lagging = members.get(1);
        lagging.kill();
        for (int i = 0; i < 1100; i++) {
            first.put("key", "value");
            cluster.runUntilIdle();
        }
        cluster.advanceTime(1000);
        cluster.snapshotsPaused = true;
        lagging.start();
        assertLeaderStays(WAIT_MILLIS + 5000);
        assertThat(obstacle(last.id())).startsWith("the leader is sending a snapshot");
        cluster.snapshotsPaused = false;
        cluster.advanceTime(65_000);
        assertThat(cluster.leader()).isSameAs(last);
    }
}

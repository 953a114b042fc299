package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.cetera.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Simulates clusters under random faults, each from one seed. A failure names the seed; `run(seed, ...)` replays it.
final class SimulationTest {
    private static final int SEEDS = 2000;
    private static final int STEPS = 1500;

    /// After each [#SEEDS] seeds, this many run small clusters under constant changes of membership and leadership.
    private static final int CHURN_SEEDS = 600;

    private static final int EVICTION_SEEDS = 500;

    private final FakeCluster cluster = new FakeCluster();
    private final ExtraRulesObserver rules = new ExtraRulesObserver(cluster);

    /// The member whose disk completes no write, 0 for none.
    private long stalledMemberId;

    private int proposals;
    private long lastReadId;

    private enum Eviction {
        FOR_PEER,
        FOR_APPLY,
        FAILURE,
        SCAN
    }

    private final EnumMap<Eviction, Integer> evictions = new EnumMap<>(Eviction.class);

    private boolean hasChurn;
    private boolean removedMembersStop;
    private final List<Message> replayBuffer = new ArrayList<>();
    private final Set<Long> removedIds = new HashSet<>();
    private final Set<Long> stoppedIds = new HashSet<>();

    private static SimulationTest run(long seed, FakeMember.InjectedBug injectedBug) {
        return run(seed, injectedBug, false);
    }

    private static SimulationTest run(long seed, FakeMember.InjectedBug injectedBug, boolean evicts) {
        var simulation = new SimulationTest();
        simulation.cluster.observer = simulation.rules;
        var random = new Random(seed);
        simulation.hasChurn = seed % (SEEDS + CHURN_SEEDS) >= SEEDS;
        int initialSize = 1 + random.nextInt(simulation.hasChurn ? 3 : 5);
        simulation.removedMembersStop = random.nextBoolean();
        var ids = new long[initialSize];
        for (int i = 0; i < initialSize; i++) {
            ids[i] = i + 1L;
        }
        for (long id = 1; id <= 6; id++) {
            var config = RaftConfig.defaults(id, random.nextLong())
                    .withTicks(4, 1)
                    .withPreVote(seed % 2 == 0)
                    .withCheckQuorum(seed % 3 != 0 || simulation.hasChurn)
                    .withLimits(1 + random.nextInt(200), 1 + random.nextInt(4), 1 + random.nextInt(500));
            if (id <= initialSize) {
                simulation.cluster.add(config, ids);
            } else {
                simulation.cluster.add(config);
            }
            simulation.cluster.member(id).injectedBug = injectedBug;
            simulation.cluster.member(id).evicts = evicts;
        }
        // Half of the clusters have a leader before the faults begin.
        if (random.nextBoolean()) {
            simulation.cluster.settle();
            simulation.cluster.member(1).raft().campaign();
            simulation.cluster.settle();
        }
        for (int step = 0; step < STEPS; step++) {
            if (evicts && random.nextInt(3) == 0) {
                simulation.evict(random);
            }
            if (simulation.hasChurn && random.nextInt(6) == 0) {
                simulation.churnStep(random);
            } else {
                simulation.step(random);
            }
        }
        return simulation;
    }

    /// Stalls a member's disk. Now and then, everything else works promptly for some election timeouts.
    private void stallDisk(FakeMember stalled, Random random) {
        stalledMemberId = stalled.id;
        if (!stalled.isUp() || random.nextInt(8) != 0) {
            return;
        }
        stalled.raft().propose(new byte[] {'s'});
        for (int tick = 0; tick < 3 * stalled.config().electionTicks() && stalled.isUp(); tick++) {
            rules.tick(stalled);
            for (var member : cluster.runningMembers()) {
                cluster.checkAndTrace(member);
                if (member.id != stalled.id) {
                    member.persistAll();
                }
                member.processReady();
            }
            for (int n = 0; n < 30 && !cluster.inFlight.isEmpty(); n++) {
                networkStep(random);
            }
        }
    }

    private void step(Random random) {
        var running = cluster.runningMembers();
        int roll = random.nextInt(1000);
        if (roll < 450 && !cluster.inFlight.isEmpty()) {
            networkStep(random);
            return;
        }
        if (running.isEmpty() || roll >= 980) {
            injectFault(random);
            return;
        }
        var member = running.get(random.nextInt(random.nextBoolean() ? running.size() : Math.min(running.size(), 3)));
        if (roll < 620) {
            // Now and then a member is left alone for so long that it campaigns.
            for (int n = random.nextInt(20) == 0 ? 8 : 1; n > 0; n--) {
                rules.tick(member);
            }
        } else if (roll < 780) {
            for (int n = random.nextInt(3);
                    n >= 0 && !member.pendingWrites.isEmpty() && member.id != stalledMemberId;
                    n--) {
                member.persistOne();
            }
        } else if (roll < 880) {
            for (int n = random.nextInt(4); n >= 0 && member.hasPendingApply(); n--) {
                rules.apply(member);
            }
            stopIfRemoved(member);
            if (!member.isUp()) {
                return;
            }
        } else {
            clientStep(random, roll, leaderOr(member, random));
        }
        cluster.checkAndTrace(member);
        if (random.nextInt(5) != 0) {
            member.processReady();
        }
    }

    /// Evicts entries, pauses their delivery, or completes a read from the disk.
    private void evict(Random random) {
        var member = leaderOr(cluster.member(1 + random.nextInt(6)), random);
        if (random.nextBoolean()) {
            member = cluster.member(1 + random.nextInt(4));
        }
        if (!member.isUp()) {
            return;
        }
        var fetch = member.fetches.peekFirst();
        if (fetch != null && fetch.peer() != Fetch.FOR_APPLY && random.nextInt(10) == 0) {
            assertThat(member.raft().onFetchFailed(member.fetches.removeFirst()))
                    .isTrue();
            evictions.merge(Eviction.FAILURE, 1, Integer::sum);
        } else if (fetch != null) {
            member.fetchOne();
            evictions.merge(fetch.peer() == Fetch.FOR_APPLY ? Eviction.FOR_APPLY : Eviction.FOR_PEER, 1, Integer::sum);
        } else if (member.supplyOlderEntries()) {
            evictions.merge(Eviction.SCAN, 1, Integer::sum);
        } else if (random.nextInt(8) == 0) {
            member.compact(1);
        } else {
            member.raft().pauseApply(random.nextInt(5) == 0);
            int bytes = random.nextInt(100);
            if (bytes % 4 == 0) {
                member.raft().evictApplied(bytes % 3, bytes);
            } else {
                member.raft().evictBeyond(bytes);
            }
        }
        cluster.checkAndTrace(member);
        member.processReady();
    }

    /// Takes one of the steps on which the [ExtraRulesObserver] depend.
    private void churnStep(Random random) {
        var member = cluster.member(1 + random.nextInt(4));
        if (!member.isUp()) {
            if (!stoppedIds.contains(member.id)) {
                restart(member, random);
            }
            return;
        }
        var leader = leaderOr(member, random);
        switch (random.nextInt(16)) {
            case 0, 1, 2, 3 -> reconfigure(random, leader);
            case 4 -> leader.raft().transferLeader(member.id);
            case 5 -> rules.stepDown(leader);
            case 6 -> leader.raft().propose(new byte[] {'c'});
            case 7 -> {
                cluster.checker.onReadRequested(member, ++lastReadId);
                member.raft().readIndex(lastReadId);
            }
            case 8 -> leader.compact(0);
            case 9, 10 -> {
                // Entries reach the disk without the term and the commit index that came with them.
                var tornMember = cluster.runningMembers().stream()
                        .filter(SimulationTest::nextWriteRaisesHardState)
                        .findFirst();
                tornMember.ifPresent(target -> {
                    target.crash(0, Integer.MAX_VALUE);
                    restart(target, random);
                });
            }
            case 11 -> {
                cluster.isPartitioned = (from, to) -> false;
                cluster.settle();
            }
            default -> {
                // One member runs ahead of the others.
                var fastMember = random.nextBoolean() ? leader : member;
                fastMember.persistAll();
                fastMember.processReady();
                boolean hasConfChange = fastMember.hasPendingConfChange();
                while (fastMember.hasPendingApply()) {
                    rules.apply(fastMember);
                }
                if (hasConfChange && random.nextBoolean()) {
                    // It crashes before the others learn of the commit.
                    for (int i = cluster.inFlight.size() - 1; i >= 0; i--) {
                        if (cluster.inFlight.get(i).from() == fastMember.id) {
                            cluster.drop(i);
                        }
                    }
                    fastMember.crash(random.nextInt(3), 0);
                    restart(fastMember, random);
                }
            }
        }
        for (var target : List.of(leader, member)) {
            cluster.checkAndTrace(target);
            target.processReady();
        }
    }

    /// Whether the member's next write has entries that imply a newer term or commit index than its disk has.
    private static boolean nextWriteRaisesHardState(FakeMember member) {
        var write = member.pendingWrites.peekFirst();
        if (write == null) {
            return false;
        }
        boolean advancesCommit = write.hardState().commit() > member.hardState.commit();
        return write.entries().stream()
                .anyMatch(entry ->
                        entry.term() > member.hardState.term() || (advancesCommit && entry.type() != EntryType.NORMAL));
    }

    private FakeMember leaderOr(FakeMember member, Random random) {
        var leader = cluster.leader();
        return leader == null || random.nextInt(4) == 0 ? member : leader;
    }

    private FakeMember anyLeaderOr(FakeMember member, Random random) {
        var leaders = cluster.runningMembers().stream()
                .filter(candidate -> candidate.raft().status().role() == Role.LEADER)
                .toList();
        return leaders.isEmpty() || random.nextInt(3) == 0 ? member : leaders.get(random.nextInt(leaders.size()));
    }

    private void networkStep(Random random) {
        // Mostly in order, so that work gets done, but not only.
        int position = random.nextInt(3) == 0 ? random.nextInt(cluster.inFlight.size()) : 0;
        var message = cluster.inFlight.get(position);
        switch (random.nextInt(22)) {
            case 0 -> cluster.drop(position);
            case 1 -> cluster.inFlight.add(message);
            case 2 -> misdirect(message, random);
            case 3 -> replayLater(message, random);
            default -> cluster.deliver(position);
        }
        var recipient = cluster.member(message.to());
        if (random.nextInt(5) != 0) {
            recipient.processReady();
        }
    }

    /// Delivers the message to the wrong member, which may be its sender.
    private void misdirect(Message message, Random random) {
        var member = cluster.member(1 + random.nextInt(6));
        if (member.isUp() && member.id != message.to()) {
            assertThat(member.raft().step(message)).isNotNull();
        }
    }

    /// Saves a message, to deliver a duplicate at an arbitrary later time.
    private void replayLater(Message message, Random random) {
        if (replayBuffer.size() < 20) {
            replayBuffer.add(message);
        } else {
            cluster.inFlight.add(replayBuffer.set(random.nextInt(20), message));
        }
    }

    private void clientStep(Random random, int roll, FakeMember member) {
        var raft = member.raft();
        if (roll < 940) {
            for (int n = random.nextInt(3); n >= 0; n--) {
                raft.propose(("p" + ++proposals).getBytes(StandardCharsets.UTF_8));
            }
        } else if (roll < 960) {
            // Stale leaders are the most likely to serve a stale read.
            var reader = anyLeaderOr(member, random);
            cluster.checker.onReadRequested(reader, ++lastReadId);
            reader.raft().readIndex(lastReadId);
            reader.processReady();
        } else if (roll < 962) {
            rules.stepDown(member);
        } else if (roll < 965) {
            raft.transferLeader(1 + random.nextInt(6));
        } else if (roll < 970) {
            reconfigure(random, member);
        } else if (roll < 976) {
            member.compact(random.nextInt(4));
        } else if (roll < 978) {
            raft.reportUnreachable(1 + random.nextInt(6));
        } else {
            raft.campaign();
        }
        cluster.checkAndTrace(member);
        member.processReady();
    }

    private void reconfigure(Random random, FakeMember member) {
        if ((removedMembersStop || hasChurn) && member.raft().status().role() != Role.LEADER) {
            // It might arrive when the member that it adds has left, or the one that it removes is the last voter.
            return;
        }
        if (random.nextInt(3) == 0) {
            var changes = new ArrayList<String>();
            for (int n = random.nextInt(4); n > 0; n--) {
                changes.add(randomChange(random));
            }
            String transition = changes.isEmpty() ? "" : List.of("", "~", "!").get(random.nextInt(3));
            if (changes.stream().allMatch(this::isChangeAllowed)) {
                member.proposeV2(transition + String.join(",", changes));
            }
            return;
        }
        var change = randomChange(random);
        if (isChangeAllowed(change)) {
            var single = FakeMember.decode(change.getBytes(StandardCharsets.UTF_8));
            member.propose(single.type(), single.nodeId());
        }
    }

    private String randomChange(Random random) {
        var types = ConfChange.Type.values();
        var encoded = FakeMember.encode(types[random.nextInt(types.length)], 1 + random.nextInt(hasChurn ? 4 : 6));
        return new String(encoded, StandardCharsets.UTF_8);
    }

    /// A member that stops after its removal is never added again.
    private boolean isChangeAllowed(String change) {
        if (removedMembersStop && change.startsWith("-")) {
            removedIds.add(Long.parseLong(change.substring(1)));
        }
        return change.startsWith("-") || !removedIds.contains(Long.parseLong(change.substring(1)));
    }

    /// A removed member stops permanently. A removed leader first transfers leadership.
    private void stopIfRemoved(FakeMember member) {
        if (removedMembersStop
                && member.isUp()
                && member.removed
                && member.raft().status().role() != Role.LEADER
                && !isStillNeeded(member)) {
            member.crash(0, 0);
            stoppedIds.add(member.id);
        }
    }

    /// A leader that has committed its own removal may be the only member that knows of the commit. If it leaves
    /// then, the other one of two voters is without a quorum, as in etcd.
    private boolean isStillNeeded(FakeMember removedMember) {
        return cluster.checker.wasCommittedBy(removedMember, removedMember.applied)
                && removedMember.raft().confState().voters().stream()
                        .noneMatch(id -> cluster.member(id).hardState.commit() >= removedMember.applied);
    }

    private void injectFault(Random random) {
        var members = List.copyOf(cluster.members());
        var member = members.get(random.nextInt(members.size()));
        switch (random.nextInt(11)) {
            case 0, 1 -> {
                if (member.isUp()) {
                    member.crash(random.nextInt(3), member.tornEntries(random));
                }
            }
            case 2 -> {
                int mask = random.nextInt(64);
                cluster.isPartitioned = (from, to) -> ((mask >> from) & 1) != ((mask >> to) & 1);
            }
            case 3 -> {
                // Partition only the leader, which causes conflicting logs.
                var leader = cluster.leader();
                long id = leader == null ? 1 : leader.id;
                cluster.isPartitioned = (from, to) -> from == id || to == id;
            }
            case 4, 5 -> {
                cluster.isPartitioned = (from, to) -> false;
                stalledMemberId = 0;
            }
            case 6 -> stallDisk(leaderOr(member, random), random);
            default -> {
                if (!member.isUp() && !stoppedIds.contains(member.id)) {
                    restart(member, random);
                }
            }
        }
    }

    private void restart(FakeMember member, Random random) {
        var states = FakeMember.StateAfterCrash.values();
        member.restart(states[random.nextInt(2)], random.nextLong());
        rules.onRestarted(member);
    }

    /// Ends all faults, and checks that a leader is elected and that all members apply a new proposal.
    private void recover(long seed) {
        var random = new Random(~seed);
        cluster.isPartitioned = (from, to) -> false;
        cluster.members().stream()
                .filter(member -> !member.isUp() && !stoppedIds.contains(member.id))
                .forEach(member -> restart(member, random));
        cluster.runningMembers().forEach(member -> member.raft().pauseApply(false));
        for (int tick = 0; tick < 1000; tick++) {
            cluster.runningMembers().forEach(member -> member.raft().tick());
            cluster.settle();
            cluster.runningMembers().forEach(this::stopIfRemoved);
            var leader = cluster.leader();
            if (tick >= 20 && leader != null && isServing(leader)) {
                return;
            }
        }
        fail("nobody serves in the end: "
                + cluster.runningMembers().stream()
                        .map(m -> m.raft().status() + " " + m.raft().confState())
                        .toList());
    }

    private boolean isServing(FakeMember leader) {
        long previousCommit = cluster.checker.committed();
        cluster.checker.onReadRequested(leader, ++lastReadId);
        leader.raft().readIndex(lastReadId);
        leader.raft().propose(new byte[] {'!'});
        cluster.settle();
        var conf = leader.raft().confState();
        return cluster.checker.committed() > previousCommit
                && conf.voters().stream().allMatch(id -> cluster.member(id).applied == leader.applied)
                && conf.learners().stream().allMatch(id -> cluster.member(id).applied == leader.applied);
    }

    @Test
    void safetyAndLivenessHoldUnderRandomFaults() {
        var stats = InvariantChecker.Stats.NONE;
        var totals = new EnumMap<ExtraRulesObserver.Rule, Integer>(ExtraRulesObserver.Rule.class);
        for (long seed : Seeds.range(0, SEEDS + CHURN_SEEDS)) {
            try {
                var simulation = run(seed, FakeMember.InjectedBug.NONE);
                stats = stats.plus(simulation.cluster.checker.stats());
                simulation.recover(seed);
                simulation.rules.counts.forEach((rule, count) -> totals.merge(rule, count, Integer::sum));
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
        // The runs must have covered enough events to be meaningful.
        assertThat(stats.committed()).isGreaterThan(SEEDS * 10);
        assertThat(stats.completedReads()).isGreaterThan(SEEDS * 2);
        assertThat(stats.leaders()).isGreaterThan(SEEDS);
        assertThat(stats.restoredSnapshots()).isGreaterThan(SEEDS / 100);
        assertThat(stats.overwrites()).isGreaterThan(SEEDS / 100);
        assertThat(stats.jointCommits()).isGreaterThan(SEEDS / 10);
        assertThat(stats.twoVoterCommits()).isGreaterThan(SEEDS / 10);
        assertThat(totals).containsOnlyKeys(ExtraRulesObserver.Rule.values());
        totals.forEach((rule, count) ->
                assertThat(count).as("times that %s took effect", rule).isGreaterThanOrEqualTo(5));
    }

    @Test
    void evictedEntriesAreReplicatedAndAppliedUnderFaults() {
        var totals = new EnumMap<Eviction, Integer>(Eviction.class);
        // Half of these seeds have constant changes of membership.
        for (long seed : Seeds.range(SEEDS - EVICTION_SEEDS / 2, SEEDS + EVICTION_SEEDS / 2)) {
            try {
                var simulation = run(seed, FakeMember.InjectedBug.NONE, true);
                simulation.recover(seed);
                simulation.evictions.forEach((kind, count) -> totals.merge(kind, count, Integer::sum));
                var leader = Objects.requireNonNull(simulation.cluster.leader());
                assertThat(leader.raft().backlogBytes()).isZero();
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
        assertThat(totals).containsOnlyKeys(Eviction.values());
        totals.forEach(
                (kind, count) -> assertThat(count).as("times of %s", kind).isGreaterThanOrEqualTo(5));
    }

    @Test
    void simulatorDetectsWriteReportedBeforeItIsDurable() {
        assertDetected(FakeMember.InjectedBug.REPORT_BEFORE_DURABLE);
    }

    @Test
    void simulatorDetectsVoteOrAckSentBeforeWriteIsDurable() {
        assertDetected(FakeMember.InjectedBug.SEND_BEFORE_DURABLE);
    }

    private static void assertDetected(FakeMember.InjectedBug injectedBug) {
        int detections = 0;
        for (long seed = 0; seed < 100; seed++) {
            try {
                run(seed, injectedBug);
            } catch (AssertionError | IllegalStateException expected) {
                detections++;
            }
        }
        assertThat(detections).isGreaterThan(40);
    }
}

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
    private final OwnRules rules = new OwnRules(cluster);

    /// The member whose disk completes no write, 0 for none.
    private long stalled;

    private int proposals;
    private long requests;

    private enum Eviction {
        FOR_PEER,
        FOR_APPLY,
        FAILURE,
        SCAN
    }

    private final EnumMap<Eviction, Integer> evictions = new EnumMap<>(Eviction.class);

    private boolean churn;
    private boolean removedLeave;
    private final List<Message> old = new ArrayList<>();
    private final Set<Long> removed = new HashSet<>();
    private final Set<Long> gone = new HashSet<>();

    private static SimulationTest run(long seed, FakeMember.Sabotage sabotage) {
        return run(seed, sabotage, false);
    }

    private static SimulationTest run(long seed, FakeMember.Sabotage sabotage, boolean evicts) {
        var simulation = new SimulationTest();
        simulation.cluster.observer = simulation.rules;
        var random = new Random(seed);
        simulation.churn = seed % (SEEDS + CHURN_SEEDS) >= SEEDS;
        int founders = 1 + random.nextInt(simulation.churn ? 3 : 5);
        simulation.removedLeave = random.nextBoolean();
        var ids = new long[founders];
        for (int i = 0; i < founders; i++) {
            ids[i] = i + 1L;
        }
        for (long id = 1; id <= 6; id++) {
            var config = RaftConfig.defaults(id, random.nextLong())
                    .withTicks(4, 1)
                    .withPreVote(seed % 2 == 0)
                    .withCheckQuorum(seed % 3 != 0 || simulation.churn)
                    .withLimits(1 + random.nextInt(200), 1 + random.nextInt(4), 1 + random.nextInt(500));
            if (id <= founders) {
                simulation.cluster.add(config, ids);
            } else {
                simulation.cluster.add(config);
            }
            simulation.cluster.member(id).sabotage = sabotage;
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
            if (simulation.churn && random.nextInt(6) == 0) {
                simulation.churn(random);
            } else {
                simulation.step(random);
            }
        }
        return simulation;
    }

    private void step(Random random) {
        var up = cluster.up();
        int dice = random.nextInt(1000);
        if (dice < 450 && !cluster.inFlight.isEmpty()) {
            network(random);
            return;
        }
        if (up.isEmpty() || dice >= 980) {
            trouble(random);
            return;
        }
        var member = up.get(random.nextInt(random.nextBoolean() ? up.size() : Math.min(up.size(), 3)));
        if (dice < 620) {
            // Now and then a member is left alone for so long that it campaigns.
            for (int n = random.nextInt(20) == 0 ? 8 : 1; n > 0; n--) {
                rules.tick(member);
            }
        } else if (dice < 780) {
            for (int n = random.nextInt(3); n >= 0 && !member.outstanding.isEmpty() && member.id != stalled; n--) {
                member.persistOne();
            }
        } else if (dice < 880) {
            for (int n = random.nextInt(4); n >= 0 && member.hasWork(); n--) {
                rules.apply(member);
            }
            leave(member);
            if (!member.isUp()) {
                return;
            }
        } else {
            client(random, dice, leaderOr(member, random));
        }
        cluster.touched(member);
        if (random.nextInt(5) != 0) {
            member.work();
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
            assertThat(member.raft().fetchFailed(member.fetches.removeFirst())).isTrue();
            evictions.merge(Eviction.FAILURE, 1, Integer::sum);
        } else if (fetch != null) {
            member.fetchOne();
            evictions.merge(fetch.peer() == Fetch.FOR_APPLY ? Eviction.FOR_APPLY : Eviction.FOR_PEER, 1, Integer::sum);
        } else if (member.scan()) {
            evictions.merge(Eviction.SCAN, 1, Integer::sum);
        } else if (random.nextInt(8) == 0) {
            member.compact(1);
        } else {
            member.raft().pauseApply(random.nextInt(5) == 0);
            member.raft().evictBeyond(random.nextInt(100));
        }
        cluster.touched(member);
        member.work();
    }

    /// Takes one of the steps on which the [OwnRules] depend.
    private void churn(Random random) {
        var member = cluster.member(1 + random.nextInt(4));
        if (!member.isUp()) {
            if (!gone.contains(member.id)) {
                restart(member, random);
            }
            return;
        }
        var leader = leaderOr(member, random);
        switch (random.nextInt(16)) {
            case 0, 1, 2, 3 -> reconfigure(random, leader);
            case 4 -> leader.raft().transferLeader(member.id);
            case 5 -> rules.stepAside(leader);
            case 6 -> leader.raft().propose(new byte[] {'c'});
            case 7 -> {
                cluster.checker.asked(member, ++requests);
                member.raft().readIndex(requests);
            }
            case 8 -> leader.compact(0);
            case 9, 10 -> {
                // Entries reach the disk without the term and the commit index that came with them.
                var torn = cluster.up().stream()
                        .filter(SimulationTest::isWorthTearing)
                        .findFirst();
                torn.ifPresent(each -> {
                    each.crash(0, Integer.MAX_VALUE);
                    restart(each, random);
                });
            }
            case 11 -> {
                cluster.cut = (from, to) -> false;
                cluster.settle();
            }
            default -> {
                // One member runs ahead of the others.
                var fast = random.nextBoolean() ? leader : member;
                fast.persistAll();
                fast.work();
                boolean changes = fast.hasChangeToApply();
                while (fast.hasWork()) {
                    rules.apply(fast);
                }
                if (changes && random.nextBoolean()) {
                    // It crashes before the others learn of the commit.
                    for (int i = cluster.inFlight.size() - 1; i >= 0; i--) {
                        if (cluster.inFlight.get(i).from() == fast.id) {
                            cluster.lose(i);
                        }
                    }
                    fast.crash(random.nextInt(3), 0);
                    restart(fast, random);
                }
            }
        }
        for (var each : List.of(leader, member)) {
            cluster.touched(each);
            each.work();
        }
    }

    /// Whether the member's next write has entries that imply a newer term or commit index than its disk has.
    private static boolean isWorthTearing(FakeMember member) {
        var write = member.outstanding.peekFirst();
        if (write == null) {
            return false;
        }
        boolean commits = write.hardState().commit() > member.hardState.commit();
        return write.entries().stream()
                .anyMatch(entry ->
                        entry.term() > member.hardState.term() || (commits && entry.type() != EntryType.NORMAL));
    }

    private FakeMember leaderOr(FakeMember member, Random random) {
        var leader = cluster.leader();
        return leader == null || random.nextInt(4) == 0 ? member : leader;
    }

    private FakeMember anyLeaderOr(FakeMember member, Random random) {
        var leaders = cluster.up().stream()
                .filter(each -> each.raft().status().role() == Role.LEADER)
                .toList();
        return leaders.isEmpty() || random.nextInt(3) == 0 ? member : leaders.get(random.nextInt(leaders.size()));
    }

    private void network(Random random) {
        // Mostly in order, so that work gets done, but not only.
        int position = random.nextInt(3) == 0 ? random.nextInt(cluster.inFlight.size()) : 0;
        var message = cluster.inFlight.get(position);
        switch (random.nextInt(22)) {
            case 0 -> cluster.lose(position);
            case 1 -> cluster.inFlight.add(message);
            case 2 -> misdirect(message, random);
            case 3 -> replayLater(message, random);
            default -> cluster.deliver(position);
        }
        var to = cluster.member(message.to());
        if (random.nextInt(5) != 0) {
            to.work();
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
        if (old.size() < 20) {
            old.add(message);
        } else {
            cluster.inFlight.add(old.set(random.nextInt(20), message));
        }
    }

    private void client(Random random, int dice, FakeMember member) {
        var raft = member.raft();
        if (dice < 940) {
            for (int n = random.nextInt(3); n >= 0; n--) {
                raft.propose(("p" + ++proposals).getBytes(StandardCharsets.UTF_8));
            }
        } else if (dice < 960) {
            // Stale leaders are the most likely to serve a stale read.
            var asked = anyLeaderOr(member, random);
            cluster.checker.asked(asked, ++requests);
            asked.raft().readIndex(requests);
            asked.work();
        } else if (dice < 962) {
            rules.stepAside(member);
        } else if (dice < 965) {
            raft.transferLeader(1 + random.nextInt(6));
        } else if (dice < 970) {
            reconfigure(random, member);
        } else if (dice < 976) {
            member.compact(random.nextInt(4));
        } else if (dice < 978) {
            raft.unreachable(1 + random.nextInt(6));
        } else {
            raft.campaign();
        }
        cluster.touched(member);
        member.work();
    }

    private void reconfigure(Random random, FakeMember member) {
        if ((removedLeave || churn) && member.raft().status().role() != Role.LEADER) {
            // It might arrive when the member that it adds has left, or the one that it removes is the last voter.
            return;
        }
        if (random.nextInt(3) == 0) {
            var changes = new ArrayList<String>();
            for (int n = random.nextInt(4); n > 0; n--) {
                changes.add(change(random));
            }
            String transition = changes.isEmpty() ? "" : List.of("", "~", "!").get(random.nextInt(3));
            if (changes.stream().allMatch(this::mayBeMade)) {
                member.proposeV2(transition + String.join(",", changes));
            }
            return;
        }
        var change = change(random);
        if (mayBeMade(change)) {
            var single = FakeMember.decode(change.getBytes(StandardCharsets.UTF_8));
            member.propose(single.type(), single.nodeId());
        }
    }

    private String change(Random random) {
        var types = ConfChange.Type.values();
        var encoded = FakeMember.encode(types[random.nextInt(types.length)], 1 + random.nextInt(churn ? 4 : 6));
        return new String(encoded, StandardCharsets.UTF_8);
    }

    /// A member that stops after its removal is never added again.
    private boolean mayBeMade(String change) {
        if (removedLeave && change.startsWith("-")) {
            removed.add(Long.parseLong(change.substring(1)));
        }
        return change.startsWith("-") || !removed.contains(Long.parseLong(change.substring(1)));
    }

    /// A removed member stops permanently. A removed leader first transfers leadership.
    private void leave(FakeMember member) {
        if (removedLeave
                && member.isUp()
                && member.removed
                && member.raft().status().role() != Role.LEADER
                && !isStillNeeded(member)) {
            member.crash(0, 0);
            gone.add(member.id);
        }
    }

    /// A leader that has committed its own removal may be the only member that knows of the commit. If it leaves
    /// then, the other one of two voters is without a quorum, as in etcd.
    private boolean isStillNeeded(FakeMember removedMember) {
        return cluster.checker.wasCommittedBy(removedMember, removedMember.applied)
                && removedMember.raft().confState().voters().stream()
                        .noneMatch(id -> cluster.member(id).hardState.commit() >= removedMember.applied);
    }

    private void trouble(Random random) {
        var all = List.copyOf(cluster.members());
        var member = all.get(random.nextInt(all.size()));
        switch (random.nextInt(11)) {
            case 0, 1 -> {
                if (member.isUp()) {
                    member.crash(random.nextInt(3), member.tornEntries(random));
                }
            }
            case 2 -> {
                int mask = random.nextInt(64);
                cluster.cut = (from, to) -> ((mask >> from) & 1) != ((mask >> to) & 1);
            }
            case 3 -> {
                // Partition only the leader, which causes conflicting logs.
                var leader = cluster.leader();
                long id = leader == null ? 1 : leader.id;
                cluster.cut = (from, to) -> from == id || to == id;
            }
            case 4, 5 -> {
                cluster.cut = (from, to) -> false;
                stalled = 0;
            }
            case 6 -> stalled = leaderOr(member, random).id;
            default -> {
                if (!member.isUp() && !gone.contains(member.id)) {
                    restart(member, random);
                }
            }
        }
    }

    private void restart(FakeMember member, Random random) {
        var states = FakeMember.StateAfterCrash.values();
        member.restart(states[random.nextInt(2)], random.nextLong());
        rules.restarted(member);
    }

    /// Ends all faults, and checks that a leader is elected and that all members apply a new proposal.
    private void recover(long seed) {
        var random = new Random(~seed);
        cluster.cut = (from, to) -> false;
        cluster.members().stream()
                .filter(member -> !member.isUp() && !gone.contains(member.id))
                .forEach(member -> restart(member, random));
        cluster.up().forEach(member -> member.raft().pauseApply(false));
        for (int tick = 0; tick < 1000; tick++) {
            cluster.up().forEach(member -> member.raft().tick());
            cluster.settle();
            cluster.up().forEach(this::leave);
            var leader = cluster.leader();
            if (tick >= 20 && leader != null && isServing(leader)) {
                return;
            }
        }
        fail("nobody serves in the end: "
                + cluster.up().stream()
                        .map(m -> m.raft().status() + " " + m.raft().confState())
                        .toList());
    }

    private boolean isServing(FakeMember leader) {
        long before = cluster.checker.committed();
        cluster.checker.asked(leader, ++requests);
        leader.raft().readIndex(requests);
        leader.raft().propose(new byte[] {'!'});
        cluster.settle();
        var conf = leader.raft().confState();
        return cluster.checker.committed() > before
                && conf.voters().stream().allMatch(id -> cluster.member(id).applied == leader.applied)
                && conf.learners().stream().allMatch(id -> cluster.member(id).applied == leader.applied);
    }

    @Test
    void clustersKeepTheirPromisesUnderAnyTrouble() {
        var tally = Checker.Tally.NONE;
        var reached = new EnumMap<OwnRules.Rule, Integer>(OwnRules.Rule.class);
        for (long seed : Seeds.range(0, SEEDS + CHURN_SEEDS)) {
            try {
                var simulation = run(seed, FakeMember.Sabotage.NONE);
                tally = tally.plus(simulation.cluster.checker.tally());
                simulation.recover(seed);
                simulation.rules.counts.forEach((rule, count) -> reached.merge(rule, count, Integer::sum));
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
        // The runs must have covered enough events to be meaningful.
        assertThat(tally.committed()).isGreaterThan(SEEDS * 10);
        assertThat(tally.answers()).isGreaterThan(SEEDS * 2);
        assertThat(tally.leaders()).isGreaterThan(SEEDS);
        assertThat(tally.restored()).isGreaterThan(SEEDS / 100);
        assertThat(tally.overwritten()).isGreaterThan(SEEDS / 100);
        assertThat(tally.joint()).isGreaterThan(SEEDS / 10);
        assertThat(tally.pairs()).isGreaterThan(SEEDS / 10);
        assertThat(reached).containsOnlyKeys(OwnRules.Rule.values());
        reached.forEach((rule, count) ->
                assertThat(count).as("times that %s took effect", rule).isGreaterThanOrEqualTo(5));
    }

    @Test
    void evictedEntriesAreReplicatedAndAppliedUnderFaults() {
        var reached = new EnumMap<Eviction, Integer>(Eviction.class);
        // Half of these seeds have constant changes of membership.
        for (long seed : Seeds.range(SEEDS - EVICTION_SEEDS / 2, SEEDS + EVICTION_SEEDS / 2)) {
            try {
                var simulation = run(seed, FakeMember.Sabotage.NONE, true);
                simulation.recover(seed);
                simulation.evictions.forEach((kind, count) -> reached.merge(kind, count, Integer::sum));
                var leader = Objects.requireNonNull(simulation.cluster.leader());
                assertThat(leader.raft().backlogBytes()).isZero();
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
        assertThat(reached).containsOnlyKeys(Eviction.values());
        reached.forEach(
                (kind, count) -> assertThat(count).as("times of %s", kind).isGreaterThanOrEqualTo(5));
    }

    @Test
    void aReceiptHandedBackTooEarlyIsNoticed() {
        assertNoticed(FakeMember.Sabotage.REPORTS_TOO_EARLY);
    }

    @Test
    void aVoteOrAcknowledgementSentTooEarlyIsNoticed() {
        assertNoticed(FakeMember.Sabotage.SENDS_TOO_EARLY);
    }

    private static void assertNoticed(FakeMember.Sabotage sabotage) {
        int noticed = 0;
        for (long seed = 0; seed < 100; seed++) {
            try {
                run(seed, sabotage);
            } catch (AssertionError | IllegalStateException expected) {
                noticed++;
            }
        }
        assertThat(noticed).isGreaterThan(40);
    }
}

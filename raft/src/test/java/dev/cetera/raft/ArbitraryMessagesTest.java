package dev.cetera.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Injects random messages of every type into a running cluster. A plausible forgery can make members diverge, but no
/// message makes a member throw, lose its term or vote, change a committed entry, or apply out of order.
final class ArbitraryMessagesTest {
    private static final int SEEDS = 300;
    private static final int STEPS = 1000;

    /// The state of one member that must never be reverted.
    private static final class ObservedState {
        long term;
        long vote;
        long commit;
        final Map<Long, Long> committedTerms = new HashMap<>();
    }

    private final FakeCluster cluster = new FakeCluster(InvariantChecker.Trust.NONE);
    private final Map<Long, ObservedState> observedStates = new HashMap<>();
    private final Map<StepError.Reason, Integer> rejections = new EnumMap<>(StepError.Reason.class);
    private final Map<Role, Integer> roles = new EnumMap<>(Role.class);
    private int acceptedCount;

    private static ArbitraryMessagesTest run(long seed) {
        var test = new ArbitraryMessagesTest();
        var random = new Random(seed);
        for (long id = 1; id <= 4; id++) {
            var config = RaftConfig.defaults(id, random.nextLong())
                    .withTicks(4, 1)
                    .withPreVote(seed % 2 == 0)
                    .withCheckQuorum(seed % 3 != 0)
                    .withLimits(1 + random.nextInt(200), 1 + random.nextInt(4), 1 + random.nextInt(500));
            if (id <= 3) {
                test.cluster.add(config, 1, 2, 3);
            } else {
                test.cluster.add(config);
            }
            test.observedStates.put(id, new ObservedState());
        }
        test.cluster.settle();
        test.cluster.member(1).raft().campaign();
        test.cluster.settle();
        for (int step = 0; step < STEPS; step++) {
            test.step(random);
        }
        return test;
    }

    private void step(Random random) {
        var member = cluster.member(1 + random.nextInt(4));
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> {
                injectRandomMessage(member, random);
                roles.merge(member.raft().status().role(), 1, Integer::sum);
            }
            case 4, 5 -> {
                if (!cluster.inFlight.isEmpty()) {
                    cluster.deliver(random.nextInt(Math.min(cluster.inFlight.size(), 3)));
                }
            }
            case 6 -> {
                for (int n = random.nextInt(4); n >= 0; n--) {
                    member.raft().tick();
                }
            }
            case 7 -> member.persistAll();
            case 8 -> {
                while (member.hasPendingApply()) {
                    member.applyOne();
                }
            }
            case 9 -> member.raft().propose(new byte[random.nextInt(20)]);
            case 10 -> reconfigure(member, random);
            default -> {
                if (random.nextInt(20) == 0) {
                    member.crash(random.nextInt(3), 0);
                    member.restart(FakeMember.StateAfterCrash.KEPT, random.nextLong());
                } else {
                    member.compact(random.nextInt(3));
                }
            }
        }
        if (random.nextInt(3) != 0) {
            cluster.runningMembers().forEach(FakeMember::processReady);
        }
        cluster.runningMembers().forEach(this::check);
    }

    private static void reconfigure(FakeMember member, Random random) {
        switch (random.nextInt(4)) {
            case 0 -> member.proposeV2("~+4,-" + (1 + random.nextInt(3)));
            case 1 -> member.proposeV2("");
            default -> member.propose(randomChangeType(random), 1 + random.nextInt(4));
        }
    }

    private static ConfChange.Type randomChangeType(Random random) {
        return pickRandom(ConfChange.Type.values(), random);
    }

    private void injectRandomMessage(FakeMember member, Random random) {
        var before = member.raft().status();
        var terms = terms(member);
        var stepError = member.raft().step(randomMessage(member, random));
        if (stepError == null) {
            acceptedCount++;
        } else {
            rejections.merge(stepError.reason(), 1, Integer::sum);
            assertThat(member.raft().status()).as(stepError.text()).isEqualTo(before);
            assertThat(terms(member)).as(stepError.text()).isEqualTo(terms);
        }
    }

    private static List<Long> terms(FakeMember member) {
        var terms = new ArrayList<Long>();
        for (long index = member.raft().firstIndex() - 1; index <= member.raft().lastIndex(); index++) {
            terms.add(member.raft().termAt(index));
        }
        return terms;
    }

    private void check(FakeMember member) {
        var observed = observedStates.get(member.id);
        if (observed == null) {
            return;
        }
        var status = member.raft().status();
        var latestHardState = member.pendingWrites.isEmpty()
                ? member.hardState
                : member.pendingWrites.getLast().hardState();
        assertThat(latestHardState.term()).isGreaterThanOrEqualTo(observed.term);
        if (latestHardState.term() == observed.term && observed.vote != 0) {
            assertThat(latestHardState.vote()).isEqualTo(observed.vote);
        }
        observed.term = member.hardState.term();
        observed.vote = member.hardState.vote();
        // A crash may lower the commit index, but never changes a committed entry.
        for (long index = member.raft().firstIndex(); index <= Math.min(status.commit(), observed.commit); index++) {
            Long term = observed.committedTerms.get(index);
            assertThat(term == null || term == member.raft().termAt(index))
                    .as("member %d, index %d", member.id, index)
                    .isTrue();
        }
        assertThat(status.applied()).isLessThanOrEqualTo(status.commit());
        assertThat(status.commit()).isLessThanOrEqualTo(status.lastIndex());
        long durable = Math.min(status.commit(), member.hardState.commit());
        for (long index = member.raft().firstIndex(); index <= durable; index++) {
            observed.committedTerms.put(index, member.raft().termAt(index));
        }
        observed.commit = Math.max(observed.commit, durable);
    }

    // Random messages

    private static Message randomMessage(FakeMember to, Random random) {
        var status = to.raft().status();
        long recipient = random.nextInt(20) == 0 ? random.nextInt(6) : to.id;
        long from = random.nextInt(20) == 0 ? (random.nextBoolean() ? 0 : 77) : 1 + random.nextInt(4);
        long term = randomNear(status.term(), random);
        long index = randomNear(random.nextBoolean() ? status.commit() : status.lastIndex(), random);
        long otherIndex = randomNear(random.nextBoolean() ? status.commit() : status.lastIndex(), random);
        byte[] context = random.nextBoolean() ? ReadOnlyQueue.encode(random.nextInt(5)) : new byte[random.nextInt(12)];
        return switch (random.nextInt(14)) {
            case 0, 1 -> {
                long prevTerm = random.nextInt(4) != 0 ? termAt(to, index, status.term()) : randomNear(term, random);
                yield new Message.Append(
                        recipient, from, term, prevTerm, index, randomEntries(index, term, random), otherIndex);
            }
            case 2 -> new Message.Heartbeat(recipient, from, term, index, context);
            case 3 -> new Message.AppendAccepted(recipient, from, term, index);
            case 4 -> new Message.AppendRejected(recipient, from, term, index, otherIndex, randomNear(term, random));
            case 5 ->
                new Message.VoteRequest(
                        recipient, from, term, pickRandom(Message.Campaign.values(), random), term - 1, index);
            case 6 ->
                new Message.VoteReply(
                        recipient, from, term, pickRandom(Message.VoteKind.values(), random), random.nextBoolean());
            case 7 -> {
                var voters = new ArrayList<Long>();
                for (long id = 1; id <= 4; id++) {
                    if (random.nextInt(4) != 0) {
                        voters.add(id);
                    }
                }
                var conf = random.nextInt(5) == 0
                        ? new ConfState(voters, List.of(), List.of(1L, 2L), List.of(2L), random.nextBoolean())
                        : ConfState.of(voters);
                var meta =
                        new SnapshotMeta(index, random.nextBoolean() ? status.term() : randomNear(term, random), conf);
                yield new Message.InstallSnapshot(recipient, from, term, new Snapshot(meta, FakeMember.encode(0)));
            }
            case 8 -> new Message.HeartbeatReply(recipient, from, term, context);
            case 9 -> new Message.TransferLeader(recipient, from, term);
            case 10 -> new Message.TimeoutNow(recipient, from, term);
            case 11 -> new Message.ReadIndex(recipient, from, context);
            case 12 -> new Message.ReadIndexReply(recipient, from, term, index, context);
            default ->
                new Message.Propose(
                        recipient,
                        from,
                        List.of(new Message.Payload(EntryType.NORMAL, context), randomPayload(random)));
        };
    }

    private static <T> T pickRandom(T[] values, Random random) {
        return values[random.nextInt(values.length)];
    }

    private static long randomNear(long number, Random random) {
        return switch (random.nextInt(16)) {
            case 0 -> random.nextLong();
            case 1 -> Long.MAX_VALUE - random.nextInt(2);
            case 2 -> -random.nextInt(3);
            case 3 -> 1L << random.nextInt(63);
            case 4, 5 -> number + 1 + random.nextInt(3);
            case 6, 7 -> number - 1 - random.nextInt(3);
            default -> number;
        };
    }

    private static long termAt(FakeMember member, long index, long fallback) {
        boolean isInLog = index >= member.raft().firstIndex() - 1
                && index <= member.raft().lastIndex();
        return isInLog ? member.raft().termAt(index) : fallback;
    }

    private static Message.Payload randomPayload(Random random) {
        if (random.nextInt(3) != 0) {
            return new Message.Payload(EntryType.NORMAL, new byte[random.nextInt(9)]);
        }
        return random.nextBoolean()
                ? new Message.Payload(
                        EntryType.CONF_CHANGE, FakeMember.encode(randomChangeType(random), 1 + random.nextInt(5)))
                : new Message.Payload(
                        EntryType.CONF_CHANGE_V2, random.nextBoolean() ? new byte[0] : new byte[] {'!', '-', '1'});
    }

    private static List<Entry> randomEntries(long prevIndex, long term, Random random) {
        var entries = new ArrayList<Entry>();
        long index = prevIndex;
        for (int n = random.nextInt(4); n > 0; n--) {
            index += random.nextInt(15) == 0 ? 2 : 1;
            long entryTerm = random.nextInt(6) == 0 ? randomNear(term, random) : term;
            var payload = randomPayload(random);
            if (index >= 1 && entryTerm >= 1) {
                entries.add(new Entry(entryTerm, index, payload.type(), payload.data()));
            }
        }
        return entries;
    }

    @Test
    void randomMessagesNeverThrowOrRevertTermVoteOrCommit() {
        int acceptedCount = 0;
        var rejections = new EnumMap<StepError.Reason, Integer>(StepError.Reason.class);
        var roles = new EnumMap<Role, Integer>(Role.class);
        for (long seed : Seeds.range(0, SEEDS)) {
            try {
                var test = run(seed);
                acceptedCount += test.acceptedCount;
                test.rejections.forEach((reason, count) -> rejections.merge(reason, count, Integer::sum));
                test.roles.forEach((role, count) -> roles.merge(role, count, Integer::sum));
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure.getMessage(), failure);
            }
        }
        assertThat(acceptedCount).isGreaterThan(SEEDS * 50);
        assertThat(rejections.keySet()).containsExactlyInAnyOrder(StepError.Reason.values());
        assertThat(roles.keySet()).containsExactlyInAnyOrder(Role.values());
    }
}

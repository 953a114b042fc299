package dev.cetera.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Members with clocks of their own phase, and disks with group commit whose syncs take time. Times are in
/// milliseconds, and the election timeout is 1,000. Confined to the test thread.
final class TimedCluster {
    static final int TICK = 100;
    static final int FAST = 2;
    static final int HUNG = 1_000_000;

    final List<Member> members = new ArrayList<>();
    private final Random random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::order));
    private long now;
    private long scheduled;

    private record Event(long time, long order, Runnable action) {}

    final class Member {
        final Raft raft;
        int syncMillis = FAST;
        boolean isAlive = true;
        boolean isCutOff;

        /// As in etcd, a sync holds up the clock and all output, except for a leader's messages of the same batch.
        boolean blocksInSync;

        private final List<Ready.Write> queued = new ArrayList<>();
        private boolean isSyncing;
        private HardState durable;

        private Member(RaftConfig config, RecoveredState recovered) {
            raft = new Raft(config, recovered);
            durable = recovered.hardState();
            after(random.nextInt(TICK), this::tick);
        }

        boolean leads() {
            return isAlive && raft.status().role() == Role.LEADER;
        }

        private void tick() {
            after(TICK, this::tick);
            if (isAlive && !(blocksInSync && isSyncing)) {
                raft.tick();
                process();
            }
        }

        void process() {
            while (isAlive && !(blocksInSync && isSyncing) && raft.hasReady()) {
                var ready = raft.ready();
                ready.messages().forEach(this::send);
                if (!ready.committedEntries().isEmpty()) {
                    raft.appliedTo(ready.committedEntries().getLast().index());
                }
                if (ready.write() != null) {
                    queued.add(ready.write());
                    startSync();
                }
            }
        }

        private void startSync() {
            if (isSyncing || queued.isEmpty()) {
                return;
            }
            var batch = List.copyOf(queued);
            queued.clear();
            isSyncing = true;
            boolean needsSync = batch.stream().anyMatch(Ready.Write::sync);
            after(needsSync ? syncMillis + random.nextInt(syncMillis / 20 + 1) : 0, () -> {
                isSyncing = false;
                durable = batch.getLast().hardState();
                raft.onPersisted(batch.getLast().token());
                batch.forEach(write -> write.messagesAfterWrite().forEach(this::send));
                startSync();
                process();
            });
        }

        private void send(Message message) {
            boolean vouchesForVote = switch (message) {
                case Message.VoteRequest request -> request.campaign() != Message.Campaign.PRE_VOTE;
                case Message.VoteReply reply -> reply.kind() == Message.VoteKind.VOTE && reply.granted();
                default -> false;
            };
            if (vouchesForVote
                    && (durable.term() < message.term() || (durable.term() == message.term() && durable.vote() == 0))) {
                throw new AssertionError(message + " is sent before it is durable: " + durable);
            }
            var receiver = members.get((int) message.to() - 1);
            if (isAlive && !isCutOff && !receiver.isCutOff) {
                after(1, () -> {
                    var _ = receiver.raft.step(message);
                    receiver.process();
                });
            }
        }
    }

    TimedCluster(int size, boolean preVote, long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        var conf = ConfState.of(LongStream.rangeClosed(1, size).boxed().toList());
        for (int id = 1; id <= size; id++) {
            var config = RaftConfig.defaults(id, random.nextLong()).withPreVote(preVote);
            members.add(new Member(config, IsolatedMember.recovered(conf, 0, 1)));
        }
    }

    private void after(long millis, Runnable action) {
        events.add(new Event(now + millis, scheduled++, action));
    }

    /// Runs until a condition holds or the time is up, and returns the time taken.
    long runUntil(BooleanSupplier condition, long limit) {
        long start = now;
        while (!condition.getAsBoolean() && events.element().time() <= start + limit) {
            var event = events.remove();
            now = event.time();
            event.action().run();
        }
        now = condition.getAsBoolean() ? now : start + limit;
        return now - start;
    }

    void run(long millis) {
        runUntil(() -> false, millis);
    }

    /// Returns the time until a member leads that no other campaign has overtaken, or at least a minute.
    long awaitLeader() {
        long start = now;
        while (true) {
            runUntil(() -> leader() != null, 60_000);
            long elapsed = now - start;
            run(2 * TICK);
            if (leader() != null || elapsed >= 60_000) {
                return elapsed;
            }
        }
    }

    @Nullable
    Member leader() {
        return members.stream().filter(Member::leads).findFirst().orElse(null);
    }

    /// Proposes an entry at random intervals of up to `maxPause`, from now on.
    void writeEvery(int maxPause) {
        after(1 + random.nextInt(maxPause), () -> {
            var leader = leader();
            if (leader != null) {
                var _ = leader.raft.propose(IsolatedMember.DATA);
                leader.process();
            }
            writeEvery(maxPause);
        });
    }
}

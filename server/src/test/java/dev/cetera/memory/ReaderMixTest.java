package dev.cetera.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapShare;
import dev.cetera.testkit.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Random mixes of clients at one [UnsentBudget], on a virtual clock.
class ReaderMixTest {
    private static final long LIMIT = 4 << 20;
    private static final int CHUNK = 64 << 10;
    private static final int TICK_MILLIS = 50;

    private enum Behavior {
        FAST,
        STEADY,
        BURSTY,
        CANCELLING,
        STALLED
    }

    private static final class Run {
        final UnsentBudget budget = new UnsentBudget(
                LIMIT,
                HeapShare.fixed(4 * LIMIT),
                HeapShare.fixed(1 << 30),
                new RefusalLog("responses", "none", () -> 0));
        final TreeMap<Long, ArrayDeque<Runnable>> tasks = new TreeMap<>();
        final List<Client> clients = new ArrayList<>();
        long now;
        long turns;
        int maxWaiters;

        void schedule(Runnable task, long delayMillis) {
            tasks.computeIfAbsent(now + delayMillis, _ -> new ArrayDeque<>()).add(task);
        }

        void runUntil(long millis) {
            while (!tasks.isEmpty() && tasks.firstKey() <= millis) {
                var due = tasks.pollFirstEntry();
                now = due.getKey();
                due.getValue().forEach(Runnable::run);
                maxWaiters = Math.max(maxWaiters, budget.waiterCount());
                assertThat(clients.stream().mapToLong(client -> client.buffered).sum())
                        .isLessThan(2 * LIMIT + (1 << 20));
            }
            now = millis;
        }

        Client add(Behavior behavior, long bytes, long delayMillis, Random random) {
            var client = new Client(this, behavior, bytes, random);
            clients.add(client);
            schedule(client::start, delayMillis);
            return client;
        }
    }

    /// A connection with one streamed response.
    private static final class Client {
        final Run run;
        final Behavior behavior;
        final UnsentAccount account;
        final SendPermit startPermit;
        final SendPermit chunkPermit;
        final long bytes;
        final long stopAt;
        final int steadyBytesPerTick;
        long buffered;
        long received;
        long turnsWaited;
        boolean started;
        boolean ended;

        Client(Run run, Behavior behavior, long bytes, Random random) {
            this.run = run;
            this.behavior = behavior;
            this.bytes = bytes;
            account = new UnsentAccount(run.budget, run::schedule, () -> {});
            startPermit = new SendPermit(account, SendPermit.Kind.STREAM);
            chunkPermit = new SendPermit(account, SendPermit.Kind.CHUNK);
            stopAt = random.nextLong(bytes / 2);
            steadyBytesPerTick = random.nextInt(1_000, 20_000);
        }

        void start() {
            long turnsBefore = run.turns;
            Reservation.WaitListener onTurn = admitted -> {
                turnsWaited = run.turns++ - turnsBefore;
                started = admitted;
                startPermit.release();
                produce();
            };
            if (startPermit.acquire(UnsentAccount.STREAMING_BYTES, 4096, onTurn)) {
                onTurn.onWaitEnded(true);
            }
            if (behavior == Behavior.CANCELLING) {
                run.schedule(this::end, stopAt % 10_000);
            }
            tick();
        }

        void produce() {
            while (started
                    && !ended
                    && received + buffered < bytes
                    && buffered < 3 * CHUNK
                    && chunkPermit.acquire(CHUNK, this::onTurn)) {
                buffered += Math.min(CHUNK, bytes - received - buffered);
                assertThat(account.onSample(buffered, received, 0) || behavior == Behavior.STALLED)
                        .isTrue();
                chunkPermit.release();
            }
        }

        void onTurn() {
            run.turns++;
            produce();
        }

        void tick() {
            long read = Math.min(
                    buffered,
                    switch (behavior) {
                        case FAST -> buffered;
                        case STEADY, CANCELLING -> steadyBytesPerTick;
                        case BURSTY -> (run.now + stopAt) % 3_000 < 500 ? buffered : 0;
                        case STALLED -> stopAt - received;
                    });
            buffered -= read;
            received += read;
            if (!account.onSample(buffered, received, TICK_MILLIS) || received == bytes) {
                end();
            } else if (!ended) {
                produce();
                run.schedule(this::tick, TICK_MILLIS);
            }
        }

        void end() {
            ended = true;
            buffered = 0;
            startPermit.close();
            chunkPermit.close();
            // The account stays open, because closing it would hide a permit that is not returned.
            boolean _ = account.onSample(0, received, 0);
        }
    }

    @Test
    void readersFinishInBoundedMemoryAndEveryByteIsReturned() {
        Seeds.forEach(30, seed -> {
            var random = new Random(seed);
            var run = new Run();
            var behaviors = random.ints(4, 0, Behavior.values().length).toArray();
            for (int i = random.nextInt(100, 300); i > 0; i--) {
                run.add(
                        Behavior.values()[behaviors[random.nextInt(4)]],
                        random.nextLong(300_000, 4_000_000),
                        random.nextInt(20) * (long) TICK_MILLIS,
                        random);
            }
            run.runUntil(2_000);
            var small = run.add(Behavior.FAST, 100_000, 0, random);
            run.runUntil(600_000);

            assertThat(run.maxWaiters).isPositive();
            assertThat(small.turnsWaited)
                    .as("turns of others before a small call")
                    .isLessThanOrEqualTo(12);
            assertThat(run.clients)
                    .filteredOn(client -> client.behavior != Behavior.STALLED && client.behavior != Behavior.CANCELLING)
                    .allMatch(client -> client.received == client.bytes);
            run.clients.forEach(Client::end);
            assertThat(run.budget.usedBytes()).isZero();
            assertThat(run.budget.isContended()).isFalse();
        });
    }

    @Test
    void fastClientDoesNotWaitBesideSteadyOnes() {
        var random = new Random(1);
        var run = new Run();
        for (int i = 0; i < 200; i++) {
            run.add(Behavior.STEADY, 100_000_000, 0, random);
        }
        run.runUntil(60_000);
        assertThat(run.budget.waiterCount()).isGreaterThan(50);
        var fast = run.add(Behavior.FAST, 30L * CHUNK, 0, random);
        run.runUntil(60_000 + 11 * TICK_MILLIS);
        assertThat(fast.received).isEqualTo(fast.bytes);
    }
}

package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.concurrency.LeaderLatch;
import dev.cetera.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// Threads of several clients that use each recipe of a [Coordinator] without end, and the promises about what they
/// have seen. The test injects the faults. Its methods run on the test's thread.
public final class CoordinatorWorkload implements AutoCloseable {
    /// The prefix of all keys that locks, leaders and permits queue with.
    public static final String QUEUES = "queues/";

    public static final String COUNTER = "counter";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

    /// A guarded write that has succeeded.
    private record Write(String recipe, int era, long revision, long token) {}

    private record Increment(int era, long result) {}

    private interface Step {
        void run() throws Exception;
    }

    private final Duration ttl;
    private final Random random;
    private final List<Coordinator> coordinators = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final Map<String, AtomicLong> turns = new ConcurrentHashMap<>();
    private final Queue<Write> writes = new ConcurrentLinkedQueue<>();
    private final Queue<Increment> increments = new ConcurrentLinkedQueue<>();
    private final AtomicLong unknownIncrements = new AtomicLong();

    /// Counts the beginnings and ends of restores. A promise holds among the operations of one even era.
    private final AtomicInteger era = new AtomicInteger();

    private final AtomicInteger holdersToPause = new AtomicInteger();
    private volatile boolean stopped;
    private long restoredCount;

    public CoordinatorWorkload(List<Client> clients, Duration ttl, long seed) {
        this.ttl = ttl;
        this.random = new Random(seed);
        for (int i = 0; i < clients.size(); i++) {
            var client = clients.get(i);
            var coordinator = Coordinator.of(client, ttl);
            coordinators.add(coordinator);
            int limit = 2 + i % 2;
            for (int thread = 0; thread < 2; thread++) {
                var name = " " + i + "." + thread;
                start("lock" + name, () -> lock(client, coordinator));
                start("permit" + name, () -> usePermit(client, coordinator, limit));
                start("counter" + name, () -> increment(coordinator));
            }
            var terms = turns.computeIfAbsent("leader " + i, name -> new AtomicLong());
            coordinator.leader(QUEUES + "leader", Value.EMPTY, LeaderLatch.Listener.running(leadership -> {
                terms.incrementAndGet();
                work(client, "leader", leadership.fencingToken(), leadership.guardedTxn());
            }));
        }
    }

    private void start(String name, Step step) {
        var count = turns.computeIfAbsent(name, unused -> new AtomicLong());
        var thread = new Thread(
                () -> {
                    try {
                        while (!stopped) {
                            step.run();
                            count.incrementAndGet();
                            Thread.sleep(random.nextInt(40));
                        }
                    } catch (Throwable e) {
                        failures.add(e);
                    }
                },
                name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void lock(Client client, Coordinator coordinator) {
        var lock = coordinator.lock(QUEUES + "lock");
        lock.lock();
        try {
            work(client, "lock", lock.fencingToken(), lock.guardedTxn());
        } finally {
            try {
                lock.unlock();
            } catch (ClientException e) {
                assertThat(e.reason()).isEqualTo(ClientException.Reason.LOCK_LOST);
            }
        }
    }

    /// Writes twice, and asks no one whether it still may.
    private void work(Client client, String recipe, long token, Txn guard) {
        for (int i = 0; i < 2; i++) {
            int before = era.get();
            commit(client, guard.then(Op.put("written by " + recipe, Long.toString(token))))
                    .filter(response -> isStill(before))
                    .ifPresent(response -> writes.add(
                            new Write(recipe, before, response.header().revision(), token)));
            if (i == 0 && holdersToPause.getAndUpdate(count -> Math.max(0, count - 1)) > 0) {
                pause();
            }
        }
    }

    private void pause() {
        try {
            Thread.sleep(ttl.toMillis());
        } catch (InterruptedException e) {
            // A paused process would not notice its revocation either, so the next write is attempted.
        }
    }

    private static Optional<TxnResponse> commit(Client client, Txn txn) {
        try {
            return Optional.of(client.kv().within(WRITE_TIMEOUT).commit(txn)).filter(TxnResponse::succeeded);
        } catch (EtcdException e) {
            return Optional.empty();
        }
    }

    private boolean isStill(int before) {
        return before % 2 == 0 && era.get() == before;
    }

    /// The holders are the oldest keys, so a position within the limit bounds their number.
    private void usePermit(Client client, Coordinator coordinator, int limit) {
        int before = era.get();
        try (var permit = coordinator.semaphore(QUEUES + "permits", limit).acquire()) {
            var read = commit(client, permit.guardedTxn().then(Op.get(KeyRange.prefix(QUEUES + "permits/"))));
            if (read.isPresent() && isStill(before)) {
                var upToOwn = read.get().get(0).kvs().stream()
                        .filter(kv -> kv.createRevision() <= permit.fencingToken())
                        .toList();
                assertThat(upToOwn)
                        .allMatch(kv ->
                                upToOwn.size() <= Integer.parseInt(kv.value().string()));
            }
        }
    }

    private void increment(Coordinator coordinator) {
        int before = era.get();
        try {
            long result = coordinator.counter(COUNTER).incrementAndGet();
            if (isStill(before)) {
                increments.add(new Increment(before, result));
            } else {
                unknownIncrements.incrementAndGet();
            }
        } catch (EtcdException e) {
            if (e.fate() == EtcdException.Fate.UNKNOWN) {
                unknownIncrements.incrementAndGet();
            }
        }
    }

    /// Lets the next two holders sleep for a TTL between their writes.
    public void pauseHolders() {
        holdersToPause.set(2);
    }

    /// Runs a restore, which returns the counter's value there
    public void restore(LongSupplier restore) {
        era.incrementAndGet();
        restoredCount = restore.getAsLong();
        era.incrementAndGet();
    }

    /// Waits until each thread and each latch has had a further turn.
    public void awaitEveryoneServed() {
        var before = new ConcurrentHashMap<String, Long>();
        turns.forEach((name, count) -> before.put(name, count.get()));
        before.forEach((name, count) -> Await.await(
                name + " is served",
                TIMEOUT,
                () -> !failures.isEmpty()
                        || turns.getOrDefault(name, new AtomicLong()).get() > count));
        assertThat(failures).isEmpty();
    }

    /// Stops the threads, and checks the history.
    public void check(Client client) throws InterruptedException {
        awaitEveryoneServed();
        stopped = true;
        for (var thread : threads) {
            thread.join(TIMEOUT.toMillis());
            assertThat(thread.isAlive()).as(thread.getName() + " still runs").isFalse();
        }
        assertThat(failures).isEmpty();
        assertThat(writes).extracting(Write::recipe).contains("lock", "leader");
        var histories = writes.stream()
                .sorted(Comparator.comparingLong(Write::revision))
                .collect(Collectors.groupingBy(
                        write -> write.recipe() + " in era " + write.era(),
                        Collectors.mapping(Write::token, Collectors.toList())));
        histories.forEach((name, tokens) -> assertThat(tokens).as(name).isSorted());

        assertThat(increments).doesNotHaveDuplicates().hasSizeGreaterThan(unknownIncrements.intValue());
        long acknowledged = increments.stream()
                .filter(increment -> increment.era() == era.get())
                .count();
        assertThat(coordinators.get(0).counter(COUNTER).get() - restoredCount)
                .isBetween(acknowledged, acknowledged + unknownIncrements.get());

        coordinators.forEach(Coordinator::close);
        Await.await(
                "no key stays",
                TIMEOUT,
                () -> client.kv().get(KeyRange.prefix(QUEUES)).count() == 0);
    }

    @Override
    public void close() {
        stopped = true;
        coordinators.forEach(Coordinator::close);
    }
}

package dev.cetera.lab.recipes;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/// One round of a [Job], with new connections and keys. A wrong result is an [IllegalStateException], from an operation
/// or from [#finish]. Confined to one thread, except that each operation runs on its own.
final class Round {
    private static final int VALUE_BYTES = 256;
    private static final long CANDIDATE_PAUSE_MILLIS = 20;

    /// What one thread repeats.
    interface Operation {
        /// Returns the nanoseconds that count as the delay.
        long run() throws Exception;
    }

    interface Connector {
        /// Connects. A client that uses only one server takes the one at this index, modulo their number.
        Connection open(int server) throws Exception;
    }

    private record Term(AutoCloseable leadership, long startNanos) {}

    private final Job job;
    private final int number;
    private final String name;
    private final Connector connector;
    private final ExecutorService threads;
    private final ArrayDeque<AutoCloseable> lastSteps = new ArrayDeque<>();

    /// @param number must differ from that of the job's earlier rounds on the same servers
    Round(Job job, int number, Connector connector, ExecutorService threads) {
        this.job = job;
        this.number = number;
        this.name = "/" + job + number;
        this.connector = connector;
        this.threads = threads;
    }

    /// Connects, and returns the operation of each thread.
    List<Operation> prepare() throws Exception {
        return switch (job) {
            case WRITES -> writes(64);
            case MANY -> ownLocks(64);
            case WRITE -> writes(1);
            case LOCK -> sharedLock(1);
            case CONTENDED -> sharedLock(16);
            case COUNTER -> counter(32);
            case CACHE -> List.of(cache());
            case SUCCESSOR -> List.of(successor());
        };
    }

    /// Checks the final state, and disconnects.
    void finish() throws Exception {
        while (!lastSteps.isEmpty()) {
            lastSteps.pop().close();
        }
    }

    /// A ZooKeeper client uses one server, and is faster at the leader. Each round therefore moves it to the next.
    private Connection connect(int client) throws Exception {
        var connection = connector.open(number + client);
        lastSteps.push(connection);
        return connection;
    }

    private List<Operation> writes(int count) throws Exception {
        var connection = connect(0);
        var operations = new ArrayList<Operation>();
        for (int i = 0; i < count; i++) {
            var key = name + "-" + i;
            connection.create(key);
            operations.add(() -> {
                long start = System.nanoTime();
                connection.write(key, "v".repeat(VALUE_BYTES));
                return System.nanoTime() - start;
            });
        }
        return operations;
    }

    private List<Operation> ownLocks(int count) throws Exception {
        var connection = connect(0);
        var operations = new ArrayList<Operation>();
        for (int i = 0; i < count; i++) {
            var lock = connection.lock(name + "-" + i);
            operations.add(() -> {
                long start = System.nanoTime();
                lock.call().close();
                return System.nanoTime() - start;
            });
        }
        return operations;
    }

    @SuppressWarnings("ThreadPriorityCheck") // the yield lets a second holder show itself
    private List<Operation> sharedLock(int clients) throws Exception {
        var isHeld = new AtomicBoolean();
        var operations = new ArrayList<Operation>();
        for (int i = 0; i < clients; i++) {
            var lock = connect(i).lock(name);
            operations.add(() -> {
                long start = System.nanoTime();
                try (var _ = lock.call()) {
                    check(!isHeld.getAndSet(true), "the lock has two holders");
                    Thread.yield();
                    isHeld.set(false);
                }
                return System.nanoTime() - start;
            });
        }
        return operations;
    }

    private List<Operation> counter(int count) throws Exception {
        var connection = connect(0);
        var increments = new AtomicLong();
        lastSteps.push(() -> {
            long value = connection.count(name);
            check(value == increments.get(), "the counter is " + value + " after " + increments + " increments");
        });
        return Collections.nCopies(count, () -> {
            long start = System.nanoTime();
            connection.increment(name);
            increments.incrementAndGet();
            return System.nanoTime() - start;
        });
    }

    /// The delay lasts from sending a write until another client's cache has it.
    private Operation cache() throws Exception {
        var writer = connect(0);
        writer.create(name);
        var arrivals = new LinkedBlockingQueue<Long>();
        lastSteps.push(connect(1).cache(name, () -> arrivals.add(System.nanoTime())));
        return () -> {
            long start = System.nanoTime();
            writer.write(name, Long.toString(start));
            var arrival = arrivals.poll(Connection.TIMEOUT.toSeconds(), SECONDS);
            if (arrival == null) {
                throw new IllegalStateException("the cache has missed a write");
            }
            return arrival - start;
        };
    }

    /// The delay lasts from the start of a resignation until the waiting candidate of another client leads.
    private Operation successor() throws Exception {
        // The last one leads.
        var clients = new ArrayDeque<>(List.of(connect(0), connect(1)));
        var leadership = new AtomicReference<>(clients.getLast().lead(name));
        lastSteps.push(() -> leadership.get().close());
        return () -> {
            var leader = clients.getLast();
            var candidate = clients.removeFirst();
            clients.addLast(candidate);
            var campaign = threads.submit(() -> new Term(candidate.lead(name), System.nanoTime()));
            do {
                Thread.sleep(CANDIDATE_PAUSE_MILLIS);
                if (campaign.isDone()) {
                    var _ = campaign.get();
                    throw new IllegalStateException("the election has two leaders");
                }
            } while (leader.candidates(name) < 2);
            Thread.sleep(CANDIDATE_PAUSE_MILLIS); // for the candidate to set its watch
            long start = System.nanoTime();
            leadership.get().close();
            var term = campaign.get(Connection.TIMEOUT.toSeconds(), SECONDS);
            leadership.set(term.leadership);
            return term.startNanos - start;
        };
    }

    private static void check(boolean condition, String violation) {
        if (!condition) {
            throw new IllegalStateException(violation);
        }
    }
}

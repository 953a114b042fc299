package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Locks, leaders, semaphores and counters that need no [Session]: they recover by themselves from elections, outages
/// and lost leases. One instance is enough for a process.
///
/// ```java
/// try (var client = Client.connect("http://127.0.0.1:2379");
///         var coordinator = Coordinator.of(client)) {
///     long id = coordinator.counter("ids/orders").incrementAndGet();
/// }
/// ```
///
/// A handle is cheap, and a name that is neither held nor awaited has no thread, lease or watch. Thread-safe.
public final class Coordinator implements AutoCloseable {
    /// The default TTL, 15 seconds.
    public static final Duration DEFAULT_TTL = Duration.ofSeconds(15);

    private static final Duration MAX_CLOSING_WAIT = Duration.ofSeconds(5);
    private static final int MAX_REMEMBERED_COUNTERS = 1024;

    private static final LeaderLatch.Listener NO_LISTENER = new LeaderLatch.Listener() {
        @Override
        public void onElected(Election.Leadership leadership) {}

        @Override
        public void onRevoked() {}
    };

    private final Client client;
    private final Acquisitions acquisitions;
    private final Map<Key, FencedLock.Hold> holds = new ConcurrentHashMap<>();

    @GuardedBy("this")
    private final Set<LeaderLatch> latches = new HashSet<>();

    /// The least recently requested first. Two instances of one name are still correct, but conflict with each
    /// other.
    @GuardedBy("this")
    private final Map<Key, DistributedCounter> counters = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private boolean closed;

    private Coordinator(Client client, Duration ttl) {
        this.client = client;
        this.acquisitions = new Acquisitions(client, ttl);
    }

    /// Creates a coordinator with [#DEFAULT_TTL]. It sends no request.
    public static Coordinator of(Client client) {
        return of(client, DEFAULT_TTL);
    }

    /// Creates a coordinator. It sends no request.
    ///
    /// @param ttl how long others wait for the locks of this process after it dies; at least one second
    public static Coordinator of(Client client, Duration ttl) {
        if (ttl.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException("the TTL must be at least one second: " + ttl);
        }
        return new Coordinator(client, ttl);
    }

    /// Returns the lock whose keys have the prefix `name/`, without acquiring it.
    public FencedLock lock(String name) {
        return new FencedLock(acquisitions, holds, key(name));
    }

    /// Starts to campaign in the election whose keys have the prefix `name/`.
    ///
    /// @param value what other clients read while this process leads, such as its address
    public LeaderLatch leader(String name, Value value, LeaderLatch.Listener listener) {
        var latch = new LeaderLatch(acquisitions, key(name), value, listener);
        synchronized (this) {
            if (closed) {
                throw LocalQueues.closedException();
            }
            latches.add(latch);
        }
        var unused = latch.stopped().thenRun(() -> forget(latch));
        latch.signal();
        return latch;
    }

    /// Starts to campaign without a listener; see [LeaderLatch#isLeader].
    public LeaderLatch leader(String name, Value value) {
        return leader(name, value, NO_LISTENER);
    }

    private synchronized void forget(LeaderLatch latch) {
        latches.remove(latch);
    }

    /// Returns the semaphore whose keys have the prefix `name/`.
    ///
    /// @param limit the most holders that this process accepts, itself included; at least 1
    public DistributedSemaphore semaphore(String name, int limit) {
        return new DistributedSemaphore(acquisitions, key(name), limit);
    }

    /// Returns the counter at the key `name`. It holds nothing in the cluster, and works as long as the client.
    public synchronized DistributedCounter counter(String name) {
        var counter = counters.computeIfAbsent(key(name), key -> new DistributedCounter(client, key));
        if (counters.size() > MAX_REMEMBERED_COUNTERS) {
            counters.remove(counters.keySet().iterator().next());
        }
        return counter;
    }

    /// An empty name would queue behind every key that begins with a slash.
    private static Key key(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the name must not be empty");
        }
        return Key.of(name);
    }

    /// Ends the waits for locks and permits with an [IllegalStateException], and closes the latches. The client
    /// stays open.
    ///
    /// It waits up to one TTL for the leaders' work to stop, and then up to five seconds for locks and permits to
    /// be released. One that is still held is reported as lost and left to expire, because its thread may still be
    /// working.
    @Override
    public void close() {
        List<LeaderLatch> open;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            open = List.copyOf(latches);
        }
        var released = acquisitions.endWaits();
        var revoked = CompletableFuture.allOf(
                open.stream().map(LeaderLatch::beginClose).toArray(CompletableFuture<?>[]::new));
        var pool = acquisitions.pool();
        if (!LeaderLatch.isCallback()) {
            var unused = Waits.awaitRelease(revoked, pool.ttl());
        }
        var unused = Waits.awaitRelease(released.thenCompose(ignored -> pool.pendingRevocations()), MAX_CLOSING_WAIT);
        acquisitions.abandonHolders();
    }
}

package dev.cetera.client.transport;

import dev.cetera.endpoint.EndpointAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Selects connected endpoints round-robin. Thread-safe: the endpoint list is replaced atomically.
///
/// gRPC's balancer is not used, so that each certificate is checked against its member's own name, and a call can avoid
/// the member that has just failed.
final class Balancer {
    private final Function<EndpointAddress, Endpoint> factory;
    private final Executor executor;
    private final AtomicInteger nextIndex = new AtomicInteger();
    private final Queue<Runnable> waitingTasks = new ConcurrentLinkedQueue<>();
    private final ReentrantLock updateLock = new ReentrantLock();
    private volatile List<Endpoint> endpoints = List.of();
    /// Removed endpoints whose calls may still be completing.
    private final Set<Endpoint> retired = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    Balancer(Function<EndpointAddress, Endpoint> factory, Executor executor) {
        this.factory = factory;
        this.executor = executor;
    }

    List<Endpoint> endpoints() {
        return endpoints;
    }

    /// Returns the size of a majority of the endpoints.
    int quorum() {
        return endpoints.size() / 2 + 1;
    }

    /// Replaces the endpoints. Those that remain keep their connection. If one cannot be created, nothing changes.
    void update(List<EndpointAddress> addresses) {
        updateLock.lock();
        try {
            if (closed) {
                return;
            }
            var previous = new HashMap<EndpointAddress, Endpoint>();
            endpoints.forEach(endpoint -> previous.put(endpoint.address(), endpoint));
            var updated = new ArrayList<Endpoint>();
            var created = new ArrayList<Endpoint>();
            try {
                for (var endpointAddress : addresses.stream().distinct().toList()) {
                    var existing = previous.remove(endpointAddress);
                    if (existing == null) {
                        existing = factory.apply(endpointAddress);
                        created.add(existing);
                    }
                    updated.add(existing);
                }
            } catch (Throwable e) {
                created.forEach(Endpoint::close);
                throw e;
            }
            endpoints = List.copyOf(updated);
            created.forEach(Endpoint::start);
            previous.values().forEach(removed -> {
                retired.add(removed);
                removed.retire(() -> retired.remove(removed));
            });
        } finally {
            updateLock.unlock();
        }
        wakeWaiters();
    }

    /// Returns the next connected endpoint, or null if there is none. It prefers a member that serves, then an
    /// endpoint other than `avoided`, then a member that had a quorum after another was cut off, as it has newer
    /// data and tokens.
    @Nullable
    Endpoint pick(@Nullable Endpoint avoided) {
        var candidates = endpoints;
        int startIndex = nextIndex.getAndIncrement() & Integer.MAX_VALUE;
        @Nullable Endpoint best = null;
        int bestRank = -1;
        for (int i = 0; i < candidates.size(); i++) {
            var candidate = candidates.get((startIndex % candidates.size() + i) % candidates.size());
            if (candidate.isReady()) {
                boolean serving = candidate.member().isServing();
                if (serving && candidate != avoided) {
                    return candidate;
                }
                int rank = serving ? 2 : candidate != avoided ? 1 : 0;
                if (best == null || rank > bestRank || (rank == bestRank && isAheadOf(candidate, best))) {
                    best = candidate;
                    bestRank = rank;
                }
            }
        }
        return best;
    }

    private static boolean isAheadOf(Endpoint endpoint, Endpoint other) {
        return endpoint.member().reachedQuorumSince(other.member().changedNanos());
    }

    /// Whether a connected member serves.
    boolean anyServing() {
        return endpoints.stream()
                .anyMatch(endpoint -> endpoint.isReady() && endpoint.member().isServing());
    }

    /// Replaces all endpoints with one.
    void setOnlyEndpoint(Endpoint endpoint) {
        endpoints = List.of(endpoint);
    }

    @Nullable
    Endpoint findByAddress(String text) {
        for (var endpoint : endpoints) {
            if (endpoint.address().text().equals(text)) {
                return endpoint;
            }
        }
        return null;
    }

    boolean anyReady() {
        return endpoints.stream().anyMatch(Endpoint::isReady);
    }

    /// Runs `task` once, when an endpoint connects or the balancer closes. Schedules it immediately if the condition
    /// already holds.
    void whenReady(Runnable task, BooleanSupplier isReady) {
        waitingTasks.add(task);
        // Checked after the task is queued, so that no wakeup is missed.
        if ((closed || isReady.getAsBoolean()) && waitingTasks.remove(task)) {
            executor.execute(task);
        }
    }

    void removeWaiter(Runnable task) {
        waitingTasks.remove(task);
    }

    /// Runs the tasks that are waiting now. A task that queues itself again waits for the next wakeup.
    void wakeWaiters() {
        for (int remaining = waitingTasks.size(); remaining > 0; remaining--) {
            var task = waitingTasks.poll();
            if (task != null) {
                executor.execute(task);
            }
        }
    }

    boolean hasOpenCalls() {
        return Stream.concat(endpoints.stream(), retired.stream()).anyMatch(Endpoint::hasOpenCalls);
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        updateLock.lock();
        try {
            closed = true;
            endpoints.forEach(Endpoint::close);
            retired.forEach(Endpoint::close);
        } finally {
            updateLock.unlock();
        }
        wakeWaiters();
    }
}

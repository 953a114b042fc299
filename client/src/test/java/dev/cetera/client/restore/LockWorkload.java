package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.ReadWriteMutex;
import dev.cetera.client.concurrency.Session;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/// Mutexes, read-write locks and elections: the guards of two exclusive holders never hold together, and no released
/// key stays. Guards of earlier holders count too, because a paused process may still use them.
final class LockWorkload implements Workload {
    enum Kind {
        MUTEX,
        READ_WRITE,
        ELECTION
    }

    private record Holder(Key key, Txn guard, boolean isShared, BooleanSupplier isAlive, Runnable release) {}

    private final Scenario scenario;
    private final Kind kind;
    private final List<Holder> everHeld = new CopyOnWriteArrayList<>();
    private final Map<Client, CompletableFuture<Optional<Holder>>> acquisitions = new HashMap<>();
    private final AtomicReference<Key> observedLeader = new AtomicReference<>(Key.of("none"));

    LockWorkload(Scenario scenario, Kind kind) {
        this.scenario = scenario;
        this.kind = kind;
        new Election("lock").observe(scenario.clients.get(0), leader -> observedLeader.set(leader.key()));
        scenario.store.lossRate = 0.02;
    }

    @Override
    public void step(Client client) {
        if (acquisitions.containsKey(client)) {
            releaseAcquired();
        }
        boolean isShared = kind == Kind.READ_WRITE && scenario.random.nextBoolean();
        acquisitions.computeIfAbsent(client, idle -> scenario.supply(() -> acquireUnlessLost(idle, isShared)));
    }

    private Optional<Holder> acquireUnlessLost(Client client, boolean isShared) {
        try {
            var holder = acquire(scenario.session(client), isShared);
            everHeld.add(holder);
            return Optional.of(holder);
        } catch (EtcdException e) {
            if (!Scenario.isLoss(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private Holder acquire(Session session, boolean isShared) {
        if (kind == Kind.ELECTION) {
            var leader = new Election("lock").campaign(session, Value.of("candidate"));
            return new Holder(leader.key(), leader.guardedTxn(), false, leader::isAlive, leader::resign);
        }
        var readWrite = new ReadWriteMutex(session, "lock");
        var held = kind == Kind.MUTEX
                ? new Mutex(session, "lock").lock()
                : isShared ? readWrite.readLock() : readWrite.writeLock();
        return new Holder(held.key(), held.guardedTxn(), isShared, held::isAlive, held::unlock);
    }

    private void releaseAcquired() {
        var done = new HashMap<>(acquisitions);
        done.values().removeIf(acquisition -> !acquisition.isDone());
        acquisitions.keySet().removeAll(done.keySet());
        for (var acquisition : done.values()) {
            acquisition.join().map(Holder::release).ifPresent(Runnable::run);
        }
    }

    private boolean mayWrite(Holder holder) {
        return scenario.store.commit(holder.guard()).succeeded();
    }

    @Override
    public void checkSafety() {
        synchronized (scenario.store) {
            assertThat(everHeld.stream().filter(holder -> !holder.isShared() && mayWrite(holder)))
                    .as("guards that hold together")
                    .hasSizeLessThan(2);
        }
    }

    @Override
    public void checkRecovery() {
        awaitSafely(
                "only real holders are alive",
                () -> acquisitions.values().stream()
                        .flatMap(acquisition -> acquisition.getNow(Optional.empty()).stream())
                        .allMatch(
                                holder -> mayWrite(holder) || !holder.isAlive().getAsBoolean()));
        awaitSafely("all waits end, and no key stays", () -> {
            releaseAcquired();
            return acquisitions.isEmpty() && scenario.store.content("lock/").isEmpty();
        });
        for (var client : scenario.clients) {
            awaitSafely("each client can acquire the lock", () -> {
                var holder = acquireUnlessLost(client, false).orElseThrow();
                boolean mayWrite = mayWrite(holder);
                awaitSafely(
                        "the observer sees the holder",
                        () -> holder.key().equals(observedLeader.get()) || !mayWrite(holder));
                holder.release().run();
                return mayWrite;
            });
        }
    }

    private void awaitSafely(String description, Callable<Boolean> condition) {
        Scenario.await(description, () -> {
            checkSafety();
            assertThat(acquisitions.values()).noneMatch(CompletableFuture::isCompletedExceptionally);
            return condition.call();
        });
    }
}

package dev.cetera.client.restore;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.ClientException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.RefusedException;
import dev.cetera.client.UnreliableStore;
import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.client.concurrency.Session;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/// A store and three clients. The seed decides the steps and the faults, but not the scheduling of threads. Confined to
/// the test's thread, except for [#session].
final class Scenario implements AutoCloseable {
    /// Short, because the checks wait for expiries. A workload must tolerate the loss of a session.
    static final Duration TTL = Duration.ofSeconds(3);

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    final Random random;
    final UnreliableStore store;
    final List<Client> clients = new ArrayList<>();
    private final Map<Client, Session> sessions = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Scenario(long seed) throws IOException {
        random = new Random(seed);
        store = new UnreliableStore(seed);
        for (int i = 0; i < 3; i++) {
            var client = Client.builder()
                    .endpoints(store.endpoint())
                    .timeout(TIMEOUT)
                    .connect();
            clients.add(client);
            client.kv().get("connected");
        }
    }

    void run(Workload workload, Restore kind) {
        steps(workload, 8);
        if (random.nextBoolean()) {
            store.breakStreams();
        }
        steps(workload, 8);
        var backup = store.backup();
        steps(workload, 8);
        store.restore(backup, kind);
        workload.checkSafety();
        steps(workload, random.nextBoolean() ? 0 : 6);
        workload.checkRecovery();
    }

    private void steps(Workload workload, int count) {
        for (int i = 0; i < count; i++) {
            var client = clients.get(random.nextInt(clients.size()));
            workload.step(client);
            for (int roundTrip = 0; roundTrip < 3; roundTrip++) {
                client.kv().get("pace"); // lets background operations advance, at any speed of the machine
                workload.checkSafety();
            }
        }
    }

    /// Returns the client's session, or a new one if that is lost. A lost session is not closed.
    Session session(Client client) {
        return sessions.compute(
                client, (owner, last) -> last != null && last.isAlive() ? last : Session.open(owner, TTL));
    }

    <T> CompletableFuture<T> supply(Supplier<T> operation) {
        return CompletableFuture.supplyAsync(operation, threads);
    }

    CompletableFuture<Void> start(Runnable operation) {
        return CompletableFuture.runAsync(operation, threads);
    }

    /// Returns whether an operation has failed because its session or lease is gone.
    static boolean isLoss(EtcdException failure) {
        return failure instanceof ClientException
                || (failure instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND));
    }

    static void await(String description, Callable<Boolean> condition) {
        Await.await(description, TIMEOUT, condition);
    }

    @Override
    public void close() {
        clients.forEach(Client::close);
        threads.shutdownNow();
        store.close();
    }
}

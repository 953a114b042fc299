package dev.cetera.lab.interop.recipes;

import dev.cetera.client.Client;
import dev.cetera.client.KV;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Barrier;
import dev.cetera.client.concurrency.DistributedQueue;
import dev.cetera.client.concurrency.DoubleBarrier;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.PriorityQueue;
import dev.cetera.client.concurrency.ReadWriteMutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.client.concurrency.Stm;
import dev.cetera.client.leasing.Leasing;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/// The operations of `go-recipes`, with the Java client. Confined to the test's thread; each operation has a
/// thread of its own.
final class JavaRecipes implements Recipes {
    private final Client client;
    private final Map<Integer, Actor> actors = new HashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    JavaRecipes(String endpoint) {
        client = Client.connect(endpoint);
    }

    @Override
    public CompletableFuture<String> start(int actor, String operation, String object, String argument) {
        var participant = actors.computeIfAbsent(actor, _ -> new Actor(object));
        return CompletableFuture.supplyAsync(() -> participant.call(operation, argument), threads);
    }

    @Override
    public void close() {
        client.close();
        threads.shutdownNow();
    }

    private final class Actor {
        private final String object;
        private volatile @Nullable Thread waiter;
        private volatile @Nullable Runnable release;
        private volatile Election.@Nullable Leadership leadership;
        private @Nullable KV cache;

        Actor(String object) {
            this.object = object;
        }

        String call(String operation, String argument) {
            return switch (operation) {
                case "dequeue" -> new DistributedQueue(client, object).dequeue().string();
                case "priority-dequeue" ->
                    new PriorityQueue(client, object).dequeue().string();
                case "cached-get" ->
                    cache().get(object).first().orElseThrow().value().string();
                default -> {
                    run(operation, argument);
                    yield "";
                }
            };
        }

        private void run(String operation, String argument) {
            switch (operation) {
                case "lock" -> release = new Mutex(openSession(), object).lock()::unlock;
                case "read-lock" -> release = new ReadWriteMutex(openSession(), object).readLock()::unlock;
                case "write-lock" -> release = new ReadWriteMutex(openSession(), object).writeLock()::unlock;
                case "campaign" -> {
                    var won = new Election(object).campaign(openSession(), Value.of(argument));
                    leadership = won;
                    release = won::resign;
                }
                case "proclaim" -> Objects.requireNonNull(leadership).proclaim(Value.of(argument));
                case "enter" -> {
                    var barrier = new DoubleBarrier(openSession(), object, Integer.parseInt(argument));
                    release = barrier::leave;
                    barrier.enter();
                }
                case "release" -> Objects.requireNonNull(release).run();
                case "give-up" -> Objects.requireNonNull(waiter).interrupt();
                case "hold" -> new Barrier(client, object).hold();
                case "release-and-hold" -> {
                    new Barrier(client, object).release();
                    new Barrier(client, object).hold();
                }
                case "await" -> new Barrier(client, object).await();
                case "enqueue" -> new DistributedQueue(client, object).enqueue(Value.of(argument));
                case "priority-enqueue" ->
                    new PriorityQueue(client, object).enqueue(Value.of(argument), argument.charAt(0) - '0');
                case "append" ->
                    Stm.run(
                            client,
                            Stm.Isolation.SERIALIZABLE_SNAPSHOT,
                            stm -> stm.put(object, stm.get(object) + argument));
                case "cached-put" -> cache().put(object, argument);
                default -> throw new IllegalArgumentException("unknown operation " + operation);
            }
        }

        private Session openSession() {
            waiter = Thread.currentThread();
            return Session.open(client);
        }

        private synchronized KV cache() {
            if (cache == null) {
                cache = Leasing.open(client, object + "/leasing/").kv();
            }
            return cache;
        }
    }
}

package dev.cetera.lab.recipes;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.Coordinator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;

/// Cetera's client with one [Coordinator]. Thread-safe.
record CeteraConnection(Client client, Coordinator coordinator) implements Connection {
    static Connection open(List<String> endpoints) {
        var client = Client.builder().endpoints(endpoints).timeout(TIMEOUT).connect();
        return new CeteraConnection(client, Coordinator.of(client, TTL));
    }

    @Override
    public void create(String key) {
        write(key, "");
    }

    @Override
    public void write(String key, String value) {
        client.kv().put(key, value);
    }

    @Override
    public Callable<AutoCloseable> lock(String name) {
        var lock = coordinator.lock(name);
        return () -> {
            lock.lock();
            return lock::unlock;
        };
    }

    @Override
    public void increment(String counter) {
        var _ = coordinator.counter(counter).incrementAndGet();
    }

    @Override
    public long count(String counter) {
        return coordinator.counter(counter).get();
    }

    @Override
    public AutoCloseable cache(String key, Runnable onChange) {
        var view = client.view(KeyRange.of(key));
        view.onChange(_ -> onChange.run());
        return view;
    }

    @Override
    public AutoCloseable lead(String election) throws InterruptedException, TimeoutException {
        var latch = coordinator.leader(election, Value.EMPTY);
        if (!latch.await(TIMEOUT)) {
            throw new TimeoutException("not elected in " + election);
        }
        return latch;
    }

    @Override
    public long candidates(String election) {
        return client.kv().get(KeyRange.prefix(election + "/")).count();
    }

    @Override
    public void close() {
        coordinator.close();
        client.close();
    }
}

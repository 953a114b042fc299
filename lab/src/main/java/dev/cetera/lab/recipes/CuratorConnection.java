package dev.cetera.lab.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.retry.ExponentialBackoffRetry;

/// Curator with a session at one ZooKeeper server. Thread-safe.
record CuratorConnection(CuratorFramework client) implements Connection {
    static Connection open(String server) throws InterruptedException, TimeoutException {
        var client = CuratorFrameworkFactory.builder()
                .connectString(server)
                .ensembleTracker(false) // it would add the other servers
                .sessionTimeoutMs((int) TTL.toMillis())
                .retryPolicy(new ExponentialBackoffRetry(100, 3))
                .build();
        client.start();
        if (!client.blockUntilConnected((int) TIMEOUT.toSeconds(), SECONDS)) {
            throw new TimeoutException("no connection to " + server);
        }
        return new CuratorConnection(client);
    }

    @Override
    public void create(String key) throws Exception {
        client.create().forPath(key, new byte[0]);
    }

    @Override
    public void write(String key, String value) throws Exception {
        client.setData().forPath(key, value.getBytes(UTF_8));
    }

    @Override
    public Callable<AutoCloseable> lock(String name) {
        var mutex = new InterProcessMutex(client, name);
        return () -> {
            mutex.acquire();
            return mutex::release;
        };
    }

    @Override
    public void increment(String counter) throws Exception {
        var value = atomicLong(counter);
        while (!value.increment().succeeded()) {
            // Every attempt of the retry policy met a conflict.
        }
    }

    @Override
    public long count(String counter) throws Exception {
        return atomicLong(counter).get().postValue();
    }

    /// After a conflict it waits for 1 to 100 ms. Curator allows no more than 29 retries.
    private DistributedAtomicLong atomicLong(String name) {
        return new DistributedAtomicLong(client, name, new BoundedExponentialBackoffRetry(1, 100, 29));
    }

    @Override
    public AutoCloseable cache(String key, Runnable onChange) throws Exception {
        var cache = CuratorCache.build(client, key, CuratorCache.Options.SINGLE_NODE_CACHE);
        var loaded = new CompletableFuture<Boolean>();
        cache.listenable().addListener((_, _, _) -> {
            // The first event is the existing node.
            if (!loaded.complete(true)) {
                onChange.run();
            }
        });
        cache.start();
        loaded.get(TIMEOUT.toSeconds(), SECONDS);
        return cache;
    }

    @Override
    public AutoCloseable lead(String election) throws Exception {
        var latch = new LeaderLatch(client, election);
        latch.start();
        latch.await();
        return latch;
    }

    @Override
    public long candidates(String election) throws Exception {
        return client.getChildren().forPath(election).size();
    }

    @Override
    public void close() {
        client.close();
    }
}

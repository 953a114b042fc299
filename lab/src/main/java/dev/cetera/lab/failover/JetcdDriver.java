package dev.cetera.lab.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// jetcd, with its default retries and load balancing. Thread-safe.
final class JetcdDriver implements Driver {
    private final Client client;

    JetcdDriver(Settings settings) {
        var builder = Client.builder().endpoints(settings.endpoints().toArray(String[]::new));
        if (settings.requireLeader()) {
            builder.header("hasleader", "true");
        }
        if (settings.logsIn()) {
            builder.user(bytes(Settings.USER)).password(bytes(Settings.PASSWORD));
        }
        var tls = settings.tls();
        if (tls != null) {
            builder.authority("localhost").sslContext(tls.forGrpc());
        }
        client = builder.build();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    @Override
    public void put(String key, Duration timeout) throws Exception {
        client.getKVClient().put(bytes(key), ByteSequence.EMPTY).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void get(String key, Duration timeout) throws Exception {
        client.getKVClient().get(bytes(key)).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void watch(String key, StreamLog log) throws Exception {
        var created = new CompletableFuture<Boolean>();
        // jetcd also reports the errors after which it resumes.
        var lastError = new AtomicReference<>("completed");
        client.getWatchClient()
                .watch(
                        bytes(key),
                        WatchOption.builder().withCreateNotify(true).build(),
                        response -> {
                            created.complete(true);
                            if (response.isProgressNotify()) {
                                log.onProgress();
                            }
                            response.getEvents()
                                    .forEach(event ->
                                            log.onEvent(event.getKeyValue().getVersion()));
                        },
                        error -> lastError.set(Outcomes.describe(error)),
                        () -> {
                            created.completeExceptionally(new IOException(lastError.get()));
                            log.onEnd(lastError.toString());
                        });
        created.get();
    }

    @Override
    public void lock(String name, Duration ttl, StreamLog log) throws Exception {
        client.getLockClient().lock(bytes(name), renewedLease(ttl, log)).get();
    }

    @Override
    public void campaign(String name, Duration ttl) throws Exception {
        client.getElectionClient()
                .campaign(bytes(name), renewedLease(ttl, new StreamLog()), ByteSequence.EMPTY)
                .get();
    }

    private long renewedLease(Duration ttl, StreamLog log) throws Exception {
        long lease = client.getLeaseClient().grant(ttl.toSeconds()).get().getID();
        client.getLeaseClient()
                .keepAlive(
                        lease,
                        Observers.<LeaseKeepAliveResponse>builder()
                                .onCompleted(() -> log.onEnd("the keep-alive has ended"))
                                .build());
        return lease;
    }

    @Override
    public void close() {
        client.close();
    }
}

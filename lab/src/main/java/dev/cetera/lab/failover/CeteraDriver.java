package dev.cetera.lab.failover;

import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Tls;
import dev.cetera.client.Value;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.concurrency.Election;
import dev.cetera.client.concurrency.Mutex;
import dev.cetera.client.concurrency.Session;
import dev.cetera.config.Settings;
import dev.cetera.lab.cluster.Cluster;
import java.time.Duration;
import java.util.Map;

/// Cetera's Java client. Thread-safe.
final class CeteraDriver implements Driver {
    private final Client client;
    private final WatchOption watchOption;

    CeteraDriver(Settings settings) {
        client = connect(settings);
        watchOption = settings.requireLeader() ? WatchOption.DEFAULTS.requiringLeader() : WatchOption.DEFAULTS;
    }

    static Client connect(Settings settings) {
        var builder = Client.builder().endpoints(settings.endpoints()).dialTimeout(Cluster.WAIT_TIMEOUT);
        if (settings.requireLeader()) {
            builder.metadata(() -> Map.of("hasleader", "true"));
        }
        if (settings.logsIn()) {
            builder.login(Settings.USER, Settings.PASSWORD);
        }
        var tls = settings.tls();
        if (tls != null) {
            builder.tls(Tls.trusting(tls.caFile()).withCertificate(tls.certificate(), tls.key()));
        }
        return builder.connect();
    }

    @Override
    public void put(String key, Duration timeout) {
        client.kv().within(timeout).put(key, "");
    }

    @Override
    public void get(String key, Duration timeout) {
        client.kv().within(timeout).get(key);
    }

    @Override
    public void watch(String key, StreamLog log) throws Exception {
        var listener = new WatchListener() {
            @Override
            public void onBatch(WatchBatch batch) {
                if (batch.isProgress()) {
                    log.onProgress();
                }
                batch.events().forEach(event -> log.onEvent(event.kv().version()));
            }

            @Override
            public void onEnd(EtcdException cause) {
                log.onEnd(cause.text());
            }
        };
        client.watch().listen(KeyRange.of(key), watchOption, listener).created().get();
    }

    @Override
    public void lock(String name, Duration ttl, StreamLog log) {
        var session = Session.open(client, ttl);
        var _ = session.lost().thenAccept(cause -> log.onEnd(cause.text()));
        var _ = new Mutex(session, name).lock();
    }

    @Override
    public void campaign(String name, Duration ttl) {
        var _ = new Election(name).campaign(Session.open(client, ttl), Value.of(""));
    }

    @Override
    public void close() {
        client.close();
    }
}

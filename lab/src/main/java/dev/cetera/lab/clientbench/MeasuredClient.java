package dev.cetera.lab.clientbench;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Value;
import dev.cetera.client.WatchOption;
import io.etcd.jetcd.ByteSequence;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;

/// The calls that are measured, on a client with its default settings. It lives until its JVM exits. Thread-safe.
interface MeasuredClient {
    String CETERA = "Cetera";
    String JETCD = "jetcd";

    static MeasuredClient connect(String name, String endpoint) {
        return name.equals(CETERA)
                ? new Cetera(Client.connect(endpoint))
                : new Jetcd(io.etcd.jetcd.Client.builder().endpoints(endpoint).build());
    }

    CompletableFuture<?> put(byte[] key, byte[] value);

    /// Passes the number of events of each response to `onEvents`. The future completes when the watch exists.
    Future<?> watch(byte[] key, IntConsumer onEvents);

    record Cetera(Client client) implements MeasuredClient {
        @Override
        public CompletableFuture<?> put(byte[] key, byte[] value) {
            return client.kv().async().put(Key.of(key), Value.of(value));
        }

        @Override
        public Future<?> watch(byte[] key, IntConsumer onEvents) {
            return client.watch()
                    .listen(
                            KeyRange.of(Key.of(key)),
                            WatchOption.DEFAULTS,
                            batch -> onEvents.accept(batch.events().size()))
                    .created();
        }
    }

    record Jetcd(io.etcd.jetcd.Client client) implements MeasuredClient {
        @Override
        public CompletableFuture<?> put(byte[] key, byte[] value) {
            return client.getKVClient().put(ByteSequence.from(key), ByteSequence.from(value));
        }

        @Override
        public Future<?> watch(byte[] key, IntConsumer onEvents) {
            var created = new CompletableFuture<Boolean>();
            var option = io.etcd.jetcd.options.WatchOption.builder()
                    .withCreateNotify(true)
                    .build();
            client.getWatchClient().watch(ByteSequence.from(key), option, response -> {
                created.complete(true);
                onEvents.accept(response.getEvents().size());
            });
            return created;
        }
    }
}

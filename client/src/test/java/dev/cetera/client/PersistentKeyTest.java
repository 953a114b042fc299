package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.concurrency.PersistentKey;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Persistent keys while no member responds.
class PersistentKeyTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int KEYS = 10;

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void keysWaitForTheirLeasesWithoutThreads() throws Exception {
        var store = scope.closing(new UnreliableStore(1));
        var client = scope.closing(Client.connect(store.endpoint()));
        var empty = store.backup();
        for (int i = 0; i < KEYS; i++) {
            PersistentKey.create(client, Key.of("service/" + i), Value.EMPTY, Duration.ofHours(1));
        }
        var grants = new ConcurrentLinkedQueue<Runnable>();
        store.grantExecutor = grants::add;
        store.restore(empty, UnreliableStore.Restore.NEW_ID);
        Await.await("each key requests a lease", TIMEOUT, () -> grants.size() >= KEYS);
        Await.await(
                "no thread waits",
                TIMEOUT,
                () -> Thread.getAllStackTraces().values().stream()
                        .flatMap(Arrays::stream)
                        .noneMatch(frame -> frame.getClassName().equals(PersistentKey.class.getName())));
        assertThat(store.content()).isEmpty();
        store.grantExecutor = Runnable::run;
        grants.forEach(Runnable::run);
        Await.await("the keys are back", TIMEOUT, () -> store.content().size() == KEYS);
    }
}

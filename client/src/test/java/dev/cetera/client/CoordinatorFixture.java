package dev.cetera.client;

import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A store without delays, and a client with a coordinator whose leases need no renewal during a test.
abstract class CoordinatorFixture {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final Duration LONG_TTL = Duration.ofHours(1);
    static final Duration SHORT_TTL = Duration.ofSeconds(3);

    @RegisterExtension
    final TestScope scope = new TestScope();

    final UnreliableStore store = newStore();

    /// The methods of all calls that have ended, such as `LeaseGrant`.
    final List<String> calls = new CopyOnWriteArrayList<>();

    final Client client = connect();
    final Coordinator coordinator = coordinator(LONG_TTL);

    private UnreliableStore newStore() {
        try {
            var created = scope.closing(new UnreliableStore(1));
            created.maxDelayMillis = 0;
            return created;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final Client connect() {
        return scope.closing(Client.builder()
                .endpoints(store.endpoint())
                .observer((method, endpoint, outcome, elapsed, attempts) -> calls.add(method.replaceFirst(".*/", "")))
                .connect());
    }

    /// Returns the coordinator of another process, as far as the store can tell.
    final Coordinator coordinator(Duration ttl) {
        return Coordinator.of(client, ttl);
    }

    static <T> CompletableFuture<T> onThread(Callable<T> task) {
        var result = new CompletableFuture<T>();
        var thread = new Thread(() -> {
            try {
                result.complete(task.call());
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        return result;
    }

    static void await(String description, Callable<Boolean> condition) {
        Await.await(description, TIMEOUT, condition);
    }

    final void awaitKeys(String prefix, int count) {
        await(count + " keys under " + prefix, () -> store.content(prefix).size() == count);
    }

    final void delete(Key key) {
        store.commit(Txn.of(Op.delete(key)));
    }

    final void deleteAll(String prefix) {
        store.content(prefix).forEach(kv -> delete(kv.key()));
    }
}

package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.UnreliableStore;
import dev.cetera.client.UnreliableStore.Restore;
import dev.cetera.client.Value;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.leasing.LeasingOption;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Leasing caches with a restore at a chosen moment.
class LeasingRestoreTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private final Scenario scenario = scope.closing(new Scenario(1));
    private final UnreliableStore store = scenario.store;
    private final Client client = scenario.clients.get(0);

    LeasingRestoreTest() throws IOException {}

    /// No renewal of the cache is due during a test.
    private static KV open(Client owner) {
        return Leasing.open(owner, Key.of("leasing/"), LeasingOption.DEFAULTS.withTtl(Duration.ofHours(1)))
                .kv();
    }

    @ParameterizedTest
    @EnumSource
    void cacheDropsTheOwnersLostWrite(Restore kind) {
        var cache = open(client);
        cache.get("price");
        var backup = store.backup();
        cache.put("price", "lost");
        Scenario.await("the streams are open", () -> store.streamCount() == 2);
        store.restore(backup, kind);
        Scenario.await("the cache equals the store", () -> cache.get("price").count() == 0);
    }

    @Test
    void writerDoesNotMistakeAnotherLeasingKeyWithTheSameRevisionForItsOwn() {
        store.servesRenewals = false;
        var writer = open(client);
        long otherLease = client.lease().grant(Duration.ofHours(1)).id();
        var backup = store.backup();
        writer.get("price");
        synchronized (store) {
            store.restore(backup, Restore.PLAIN);
            store.commit(
                    Txn.of(Op.put(Key.of("leasing/price"), Value.EMPTY, PutOption.DEFAULTS.withLease(otherLease))));
        }
        var write = scenario.supply(() -> writer.put("price", "new"));
        Scenario.await(
                "the writer requests the key",
                () -> write.isDone() || store.content("leasing/").get(0).version() > 1);
        assertThat(store.content("price")).isEmpty();
    }
}

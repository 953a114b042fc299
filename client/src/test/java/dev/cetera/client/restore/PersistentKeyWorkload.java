package dev.cetera.client.restore;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyView;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.PersistentKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// Persistent keys: the store and a view come to have exactly the keys that are open.
final class PersistentKeyWorkload implements Workload {
    /// Creating and closing a key must complete within this time.
    private static final Duration TTL = Duration.ofSeconds(10);

    private final Scenario scenario;
    private final KeyView view;
    private final Map<Key, PersistentKey> open = new HashMap<>();

    PersistentKeyWorkload(Scenario scenario) {
        this.scenario = scenario;
        this.view = scenario.clients.get(0).view(KeyRange.prefix("service/"));
    }

    @Override
    public void step(Client client) {
        var key = Key.of("service/" + scenario.random.nextInt(5));
        var existing = open.remove(key);
        if (existing == null) {
            open.put(key, PersistentKey.create(client, key, Value.of("here"), TTL));
        } else {
            existing.close();
        }
    }

    @Override
    public void checkRecovery() {
        Scenario.await("exactly the open keys exist", () -> {
            var stored = scenario.store.content("service/");
            return stored.size() == open.size()
                    && stored.stream().allMatch(kv -> open.containsKey(kv.key()))
                    && open.values().stream().allMatch(PersistentKey::exists)
                    && view.all().equals(stored);
        });
    }
}

package dev.cetera.client.restore;

import dev.cetera.client.Client;
import dev.cetera.client.Key;
import dev.cetera.client.leasing.Leasing;
import dev.cetera.client.leasing.LeasingOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Leasing caches: each comes to equal the store, and caches again. After some steps on a shared key, each client uses
/// a key of its own, because an owner's writes cause no event that could reveal a restore.
final class LeasingWorkload implements Workload {
    private final Scenario scenario;
    private final List<Leasing> caches = new ArrayList<>();
    private int sharedSteps;

    LeasingWorkload(Scenario scenario) {
        this.scenario = scenario;
        this.sharedSteps = scenario.random.nextInt(8);
        for (var client : scenario.clients) {
            // The start must complete within the TTL.
            caches.add(
                    Leasing.open(client, Key.of("leasing/"), LeasingOption.DEFAULTS.withTtl(Duration.ofSeconds(10))));
        }
    }

    @Override
    public void step(Client client) {
        int index = scenario.clients.indexOf(client);
        var key = "data/" + (sharedSteps-- > 0 ? "shared" : Integer.toString(index));
        var kv = caches.get(index).kv();
        // The other owners acquire their keys too, so that they do not cause events later.
        for (int owner = 0; owner < caches.size(); owner++) {
            caches.get(owner).kv().get("data/" + owner);
        }
        kv.get(key);
        kv.put(key, "" + scenario.random.nextInt());
    }

    @Override
    public void checkRecovery() {
        Scenario.await("every cache equals the store", this::allEqualTheStore);
        for (var cache : caches) {
            var key = "new/" + caches.indexOf(cache);
            Scenario.await("caching resumes", () -> cache.kv().get(key).count() == 0 && cache.size() > 0);
        }
    }

    private boolean allEqualTheStore() {
        return Stream.of("data/0", "data/1", "data/2", "data/shared")
                .allMatch(key -> caches.stream()
                        .allMatch(cache -> cache.kv().get(key).kvs().equals(scenario.store.content(key))));
    }
}

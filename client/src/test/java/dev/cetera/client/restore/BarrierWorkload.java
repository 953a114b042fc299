package dev.cetera.client.restore;

import dev.cetera.client.Client;
import dev.cetera.client.KeyRange;
import dev.cetera.client.concurrency.Barrier;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Barriers: no client keeps waiting at one that is open, whether a client or the restore has opened it.
final class BarrierWorkload implements Workload {
    private final Scenario scenario;
    private final List<CompletableFuture<Void>> waits = new ArrayList<>();

    BarrierWorkload(Scenario scenario) {
        this.scenario = scenario;
    }

    @Override
    public void step(Client client) {
        var barrier = new Barrier(client, "barrier/" + scenario.random.nextInt(30));
        if (barrier.hold()) {
            waits.add(scenario.start(barrier::await));
        } else {
            barrier.release();
        }
    }

    @Override
    public void checkRecovery() {
        scenario.clients.get(0).kv().delete(KeyRange.prefix("barrier/"));
        Scenario.await("every wait ends", () -> waits.stream().allMatch(CompletableFuture::isDone));
        waits.forEach(CompletableFuture::join);
    }
}

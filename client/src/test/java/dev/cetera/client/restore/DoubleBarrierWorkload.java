package dev.cetera.client.restore;

import dev.cetera.client.Client;
import dev.cetera.client.concurrency.DoubleBarrier;
import dev.cetera.client.concurrency.Session;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Double barriers of two participants: a key that has left and returns does not keep the other from leaving.
final class DoubleBarrierWorkload implements Workload {
    private final Scenario scenario;
    private final List<DoubleBarrier> entered = new ArrayList<>();
    private final List<CompletableFuture<Void>> departures = new ArrayList<>();
    private int rounds;

    DoubleBarrierWorkload(Scenario scenario) {
        this.scenario = scenario;
    }

    @Override
    public void step(Client client) {
        if (entered.size() > 2) {
            departures.add(scenario.start(entered.remove(scenario.random.nextInt(entered.size()))::leave));
            return;
        }
        var name = "double/" + rounds++;
        var sessions = List.of(scenario.session(client), scenario.session(scenario.clients.get(0)));
        var pair = sessions.stream()
                .map(session -> new DoubleBarrier(session, name, 2))
                .toList();
        var entries =
                pair.stream().map(barrier -> scenario.start(barrier::enter)).toList();
        Scenario.await("both enter, or a session is lost", () -> {
            if (!sessions.stream().allMatch(Session::isAlive)) {
                sessions.forEach(Session::orphan); // the other participant would wait for good
            }
            return entries.stream().allMatch(CompletableFuture::isDone);
        });
        if (sessions.stream().allMatch(Session::isAlive)) {
            entries.forEach(CompletableFuture::join);
        }
        entered.addAll(pair);
    }

    @Override
    public void checkRecovery() {
        entered.forEach(barrier -> departures.add(scenario.start(barrier::leave)));
        Scenario.await(
                "all leave, and no participant's key stays",
                () -> departures.stream().allMatch(CompletableFuture::isDone)
                        && scenario.store.content("double/").stream().allMatch(kv -> kv.lease() == 0));
        departures.forEach(CompletableFuture::join);
    }
}

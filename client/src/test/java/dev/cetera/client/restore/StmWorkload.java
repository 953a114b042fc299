package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import dev.cetera.client.concurrency.Stm;
import java.util.concurrent.CompletableFuture;

/// Concurrent transfers between accounts keep their sum. No transaction spans the restore, because a revision that it
/// has read could then name another value.
final class StmWorkload implements Workload {
    private final Scenario scenario;

    StmWorkload(Scenario scenario) {
        this.scenario = scenario;
        scenario.store.commit(Txn.of(Op.put("account/0", "0"), Op.put("account/1", "0"), Op.put("account/2", "0")));
    }

    @Override
    public void step(Client client) {
        CompletableFuture.allOf(transfer(client), transfer(scenario.clients.get(0)))
                .join();
    }

    private CompletableFuture<TxnResponse> transfer(Client client) {
        int index = scenario.random.nextInt(3);
        var from = "account/" + index;
        var to = "account/" + (index + 1) % 3;
        return scenario.supply(() -> Stm.run(client, Stm.Isolation.SERIALIZABLE_SNAPSHOT, stm -> {
            stm.put(from, Integer.toString(Integer.parseInt(stm.get(from)) - 1));
            stm.put(to, Integer.toString(Integer.parseInt(stm.get(to)) + 1));
        }));
    }

    @Override
    public void checkSafety() {
        assertThat(scenario.store.content("account/").stream()
                        .mapToInt(kv -> Integer.parseInt(kv.value().string()))
                        .sum())
                .isZero();
    }

    @Override
    public void checkRecovery() {
        scenario.clients.forEach(this::step);
        checkSafety();
    }
}

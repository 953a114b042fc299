package dev.cetera.client.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Client;
import dev.cetera.client.Value;
import dev.cetera.client.concurrency.DistributedQueue;
import dev.cetera.client.concurrency.PriorityQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Both queues: no consumer keeps waiting while the store has a value. A restore may deliver a value again.
final class QueueWorkload implements Workload {
    private final Scenario scenario;
    private final boolean hasPriorities;
    private final List<CompletableFuture<Value>> consumers = new ArrayList<>();

    QueueWorkload(Scenario scenario, boolean hasPriorities) {
        this.scenario = scenario;
        this.hasPriorities = hasPriorities;
    }

    @Override
    public void step(Client client) {
        if (scenario.random.nextBoolean()) {
            enqueue(client);
        } else {
            consumers.add(scenario.supply(() -> hasPriorities
                    ? new PriorityQueue(client, "queue").dequeue()
                    : new DistributedQueue(client, "queue").dequeue()));
        }
    }

    private void enqueue(Client client) {
        if (hasPriorities) {
            new PriorityQueue(client, "queue").enqueue(Value.of("job"), scenario.random.nextInt(3));
        } else {
            new DistributedQueue(client, "queue").enqueue(Value.of("job"));
        }
    }

    @Override
    public void checkRecovery() {
        Scenario.await("every consumer gets a value", () -> {
            if (scenario.store.content("queue/").isEmpty()) {
                enqueue(scenario.clients.get(0));
            }
            return consumers.stream().allMatch(CompletableFuture::isDone);
        });
        assertThat(consumers).allMatch(consumer -> consumer.join().equals(Value.of("job")));
    }
}

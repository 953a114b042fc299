package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.engine.InMemoryCluster;
import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaseRenewerTest {
    /// The order keeps the requests to the next leader deterministic, so that a simulation can be replayed.
    @Test
    void demotionFailsPendingRenewalsInArrivalOrder() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var engine = cluster.leader().engine();
            var lessor = engine.machine().lessor();
            var checkpointer = new LeaseCheckpointer(lessor, engine.proposer(), engine.state()::membership, false);
            checkpointer.onPromoted(engine.state().status().term(), cluster.time.nanos());
            var leaseRenewer = new LeaseRenewer(
                    lessor,
                    checkpointer,
                    cluster.time,
                    engine.state().config(),
                    engine.consensus(),
                    new Metrics(Metrics.Detail.BASIC));
            var failureOrder = new ArrayList<Integer>();
            for (int i = 0; i < 32; i++) {
                int number = i;
                leaseRenewer.renew(1, ForwarderTerm.NONE, new Callback<>() {
                    @Override
                    public void onSuccess(Long ttl) {
                        throw new AssertionError("nothing was proven");
                    }

                    @Override
                    public void onError(Refusal refusal) {
                        failureOrder.add(number);
                    }
                });
            }
            assertThat(failureOrder).isEmpty();
            leaseRenewer.onDemoted();
            assertThat(failureOrder).isEqualTo(IntStream.range(0, 32).boxed().toList());
        }
    }
}

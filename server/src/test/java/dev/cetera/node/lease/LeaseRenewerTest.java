package dev.cetera.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.disk.FakeDisk;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.SteppedEngine;
import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaseRenewerTest {
    /// The order keeps the requests to the next leader deterministic, so that a simulation can be replayed.
    @Test
    void demotionFailsPendingRenewalsInArrivalOrder() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            member.propose(SteppedEngine.grant(1, 5));
            member.runUntilIdle();
            var leaseRenewer = new LeaseRenewer(
                    member.engine.machine().lessor(),
                    new LeaseCheckpointer(
                            member.engine.machine().lessor(),
                            member.engine.proposer(),
                            member.engine.state()::membership,
                            false),
                    member.time(),
                    SteppedEngine.Settings.DEFAULTS.config(),
                    _ -> {},
                    new Metrics(Metrics.Detail.BASIC));
            var failureOrder = new ArrayList<Integer>();
            for (int i = 0; i < 32; i++) {
                int number = i;
                leaseRenewer.renew(1, new Callback<>() {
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
            leaseRenewer.onDemoted();
            assertThat(failureOrder).isEqualTo(IntStream.range(0, 32).boxed().toList());
        }
    }
}

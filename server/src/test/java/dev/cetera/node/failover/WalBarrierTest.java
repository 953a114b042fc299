package dev.cetera.node.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class WalBarrierTest {
    private final WalBarrier barrier = new WalBarrier();

    private FutureTask<Boolean> blockedCommit() {
        assertThat(barrier.reserve(5)).isEqualTo(5);
        var commit = new FutureTask<>(() -> {
            barrier.await(5);
            return true;
        });
        var thread = Thread.ofPlatform().daemon().start(commit);
        Await.await("the commit waits", Duration.ofMinutes(1), () -> thread.getState() == Thread.State.WAITING);
        return commit;
    }

    @Test
    void aCommitWaitsForTheWal() throws Exception {
        var commit = blockedCommit();
        barrier.setDurable(5);
        assertThat(commit.get()).isTrue();
    }

    @Test
    void aWaitingCommitFailsWithTheMember() {
        var commit = blockedCommit();
        barrier.abort();
        assertThatThrownBy(commit::get).hasCauseInstanceOf(IOException.class);
    }

    @Test
    void aStoppingMemberAppliesNothingEarly() {
        barrier.drain();
        assertThat(barrier.reserve(5)).isZero();
    }
}

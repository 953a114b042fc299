package dev.cetera.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.raft.PendingProposals.Waiter;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PendingProposalsTest {
    private final PendingProposals<String> proposals = new PendingProposals<>();

    private static Waiter<String> waiter(RecordingCallback<String> callback, int bytes) {
        return new Waiter<>(callback, bytes, 0, 100);
    }

    @Test
    void pendingBytesAreBoundedButOneProposalOfAnySizeFits() {
        int quarter = (int) (PendingProposals.MAX_WAITING_BYTES / 4);
        for (long id = 1; id <= 4; id++) {
            assertThat(proposals.register(id, waiter(new RecordingCallback<>(), quarter)))
                    .isNull();
        }
        assertThat(proposals.register(5, waiter(new RecordingCallback<>(), 1))).isEqualTo(Refusal.TOO_MANY_REQUESTS);
        assertThat(proposals.take(1)).isNotNull();
        assertThat(proposals.register(5, waiter(new RecordingCallback<>(), 1))).isNull();
        for (long id = 2; id <= 5; id++) {
            assertThat(proposals.take(id)).isNotNull();
        }
        assertThat(proposals.size()).isZero();
        assertThat(proposals.register(6, waiter(new RecordingCallback<>(), Integer.MAX_VALUE)))
                .isNull();
    }

    @Test
    void timeoutErrorIsChosenByProposalStartTime() {
        var early = new RecordingCallback<String>();
        var late = new RecordingCallback<String>();
        assertThat(proposals.register(1, new Waiter<>(early, 1, 10, 100))).isNull();
        assertThat(proposals.register(2, new Waiter<>(late, 1, 20, 110))).isNull();
        proposals.expire(105, startedNanos -> startedNanos == 10 ? Refusal.TIMED_OUT_LEADER_FAILED : Refusal.TIMED_OUT);
        assertThat(early.refusals).containsExactly(Refusal.TIMED_OUT_LEADER_FAILED);
        assertThat(late.isPending()).isTrue();
    }

    @Test
    void anAppliedWriteWhoseResponseIsDelayedIsNotLost() {
        for (long id = 1; id <= 2; id++) {
            var repetition = new Repetition(new RaftLoop.Input.Propose(id, new byte[1], 0, 100), () -> false);
            assertThat(proposals.register(
                            id, new Waiter<>(new RecordingCallback<>(), 1, 0, 100, new AtomicLong(), repetition)))
                    .isNull();
            assertThat(proposals.fence(id, 3)).isTrue();
        }
        proposals.onApplied(1, 10, 0, 0);
        assertThat(proposals.takeLost(4))
                .extracting(RaftLoop.Input.Propose::requestId)
                .containsExactly(2L);
    }
}

package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapPlan;
import dev.cetera.loop.TimeSource;
import dev.cetera.rpc.watch.ReadingMeter.Pace;
import dev.cetera.watch.WatchCounters;
import org.junit.jupiter.api.Test;

/// The accounting of turns. Two responses fit in the budget, and three do not.
final class TurnQueueTest {
    private final WatchMemory memory = new WatchMemory(new HeapPlan(8 << 20), new WatchCounters(), TimeSource.system());
    private final TurnQueue queue = new TurnQueue(memory);
    private final long responseBytes = memory.eventLimitBytes() * 2 / 5;
    private final long fullBytes = memory.eventLimitBytes() + 1;

    private final class Stream implements TurnQueue.Stream {
        Pace pace = Pace.SLOW;
        boolean isWritable = true;
        int turns;

        @Override
        public Pace pace() {
            return pace;
        }

        @Override
        public long awaitedBytes() {
            return responseBytes;
        }

        @Override
        public boolean isBehind() {
            return true;
        }

        @Override
        public boolean isWritable() {
            return isWritable;
        }

        @Override
        public void onTurn() {
            turns++;
        }
    }

    /// Returns a stream that has begun to wait while the budget was full.
    private Stream waitingStream(Pace pace) {
        var stream = new Stream();
        stream.pace = pace;
        memory.addSmallBytes(fullBytes);
        assertThat(queue.admits(stream, responseBytes)).isFalse();
        memory.addSmallBytes(-fullBytes);
        return stream;
    }

    @Test
    void aStreamDoesNotOvertakeOneThatWaits() {
        assertThat(queue.admits(new Stream(), responseBytes)).isTrue();
        waitingStream(Pace.SLOW);

        assertThat(queue.admits(new Stream(), responseBytes)).isFalse();
    }

    @Test
    void aTurnReservesItsResponseUntilItEnds() {
        var first = waitingStream(Pace.SLOW);
        var second = waitingStream(Pace.SLOW);
        var third = waitingStream(Pace.SLOW);

        assertThat(queue.serve(0)).isTrue();
        assertThat(new int[] {first.turns, second.turns, third.turns}).containsExactly(1, 1, 0);
        assertThat(queue.serve(0)).isFalse();

        first.isWritable = false;
        assertThat(queue.serve(0)).isTrue();
        assertThat(third.turns).isOne();
    }

    @Test
    void theResponseOfATurnFitsAlsoIfTheBudgetHasFilledSince() {
        var stream = waitingStream(Pace.SLOW);
        assertThat(queue.serve(0)).isTrue();
        memory.addSmallBytes(fullBytes);

        assertThat(queue.admits(stream, responseBytes)).isTrue();
        queue.onSent(stream);
        assertThat(queue.admits(stream, responseBytes)).isFalse();
    }

    @Test
    void onlyAStreamThatIsNotSlowKeepsItsTurnAfterAResponse() {
        var prompt = waitingStream(Pace.PROMPT);
        var slow = waitingStream(Pace.SLOW);
        assertThat(queue.serve(0)).isTrue();
        queue.onSent(prompt);
        queue.onSent(slow);

        assertThat(queue.serve(TurnQueue.TURN_NANOS - 1)).isFalse();
        assertThat(queue.expectsLargeResponse(prompt)).isTrue();
        assertThat(queue.expectsLargeResponse(slow)).isFalse();

        assertThat(queue.serve(TurnQueue.TURN_NANOS)).isFalse();
        assertThat(queue.expectsLargeResponse(prompt)).isFalse();
    }

    @Test
    void smallResponsesThatFillTheBudgetAllowOneExtraTurnAtATime() {
        var first = waitingStream(Pace.SLOW);
        var second = waitingStream(Pace.SLOW);
        memory.addSmallBytes(fullBytes);

        assertThat(queue.serve(0)).isTrue();
        assertThat(second.turns).isZero();
        assertThat(queue.admits(first, responseBytes)).isTrue();
        queue.onSent(first);
        memory.addLargeResponses(1, responseBytes);
        assertThat(queue.serve(0)).isFalse();

        memory.addLargeResponses(-1, -responseBytes);
        assertThat(queue.serve(0)).isTrue();
        assertThat(second.turns).isOne();
    }
}

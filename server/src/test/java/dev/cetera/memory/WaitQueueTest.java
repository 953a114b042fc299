package dev.cetera.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapShare;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WaitQueueTest {
    private static final long MIB = 1 << 20;

    private final AtomicLong clock = new AtomicLong();
    private final EmbeddedChannel loop = new EmbeddedChannel();
    private final List<String> events = new ArrayList<>();
    private MemoryBudget budget = budget(Long.MAX_VALUE);

    private MemoryBudget budget(long payloadBytes) {
        return new MemoryBudget(
                HeapShare.fixed(16 * MIB), payloadBytes, clock::get, new RefusalLog("tests", "none", clock::get));
    }

    private Reservation request(MemoryBudget.Account account, String name, long bytes) {
        var reservation = account.reserve(() -> events.add(name + " evicted"));
        if (reservation.admit(bytes)) {
            events.add(name);
        } else {
            reservation.await(bytes, loop.eventLoop(), admitted -> events.add(admitted ? name : name + " refused"));
        }
        loop.runPendingTasks();
        return reservation;
    }

    private Reservation request(String name, long bytes) {
        return request(budget.open(), name, bytes);
    }

    private void release(Reservation reservation) {
        reservation.release();
        loop.runPendingTasks();
    }

    private void advanceTime(long nanos) {
        clock.addAndGet(nanos);
        loop.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        loop.runPendingTasks();
        loop.runPendingTasks();
    }

    @Test
    void largeReservationsAreAdmittedInOrderAndSmallOnesPass() {
        var first = request("first", 7 * MIB);
        var _ = request("second", 6 * MIB);
        var _ = request("third", MIB);
        var _ = request("small", MemoryBudget.SMALL_BYTES);
        assertThat(events).containsExactly("first", "small");

        release(first);
        assertThat(events).containsExactly("first", "small", "second", "third");
        assertThat(budget.refusals()).isZero();
    }

    @Test
    void connectionAtItsLimitBlocksNoOtherConnection() {
        var greedy = budget.open();
        var _ = request(greedy, "first", 7 * MIB);
        var _ = request(greedy, "second", MIB);
        var _ = request("other", MIB);
        assertThat(events).containsExactly("first", "other");
    }

    @Test
    void anAdmittedReservationCanGrowWhileOthersWait() {
        var firstAdmitted = request("0", MIB);
        for (int i = 1; i < 12; i++) {
            var _ = request("" + i, MIB);
        }
        assertThat(events).hasSize(11);
        assertThat(firstAdmitted.growTo(MIB + MIB / 2)).isTrue();
    }

    @Test
    void payloadLimitQueuesAllButOverheadSizedReservations() {
        budget = budget(4 * MIB);
        var oversized = request("alone", 5 * MIB);
        for (var name : List.of("a", "b", "c", "d")) {
            var _ = request(name, MIB);
        }
        var _ = request("overhead", MemoryBudget.OVERHEAD_BYTES);
        release(oversized);
        assertThat(events).containsExactly("alone", "overhead", "a", "b", "c");
    }

    @Test
    void aStuckQueueEvictsStalledReservationsAndAdmitsTheNewestWaiter() {
        var _ = request("stalled", 7 * MIB);
        var _ = request("older", 6 * MIB);
        var _ = request("newest", 6 * MIB);
        advanceTime(StallClock.SEND_STALL_NANOS / 2);
        assertThat(events).containsExactly("stalled");
        advanceTime(StallClock.SEND_STALL_NANOS / 2);
        assertThat(events).containsExactly("stalled", "stalled evicted", "newest");
    }

    @Test
    void waiterIsRefusedOnCancellationOrQueueTimeout() {
        assertThat(request("pinned", 7 * MIB).pin()).isTrue();
        var cancelled = request("cancelled", 6 * MIB);
        var _ = request("patient", 6 * MIB);
        release(cancelled);
        advanceTime(WaitQueue.GIVE_UP_NANOS / 2);
        assertThat(events).containsExactly("pinned", "cancelled refused");
        advanceTime(WaitQueue.GIVE_UP_NANOS / 2);
        assertThat(events).endsWith("patient refused");
        assertThat(budget.refusals()).isEqualTo(2);
        assertThat(budget.usedBytes()).isEqualTo(7 * MIB);
    }
}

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

    private Reservation ask(MemoryBudget.Account account, String name, long bytes) {
        var reservation = account.reserve(() -> events.add(name + " evicted"));
        if (reservation.admit(bytes)) {
            events.add(name);
        } else {
            reservation.await(bytes, loop.eventLoop(), admitted -> events.add(admitted ? name : name + " refused"));
        }
        loop.runPendingTasks();
        return reservation;
    }

    private Reservation ask(String name, long bytes) {
        return ask(budget.open(), name, bytes);
    }

    private void release(Reservation reservation) {
        reservation.release();
        loop.runPendingTasks();
    }

    private void pass(long nanos) {
        clock.addAndGet(nanos);
        loop.advanceTimeBy(nanos, TimeUnit.NANOSECONDS);
        loop.runPendingTasks();
        loop.runPendingTasks();
    }

    @Test
    void largeReservationsAreAdmittedInOrderAndSmallOnesPass() {
        var first = ask("first", 7 * MIB);
        var _ = ask("second", 6 * MIB);
        var _ = ask("third", MIB);
        var _ = ask("small", MemoryBudget.SMALL_BYTES);
        assertThat(events).containsExactly("first", "small");

        release(first);
        assertThat(events).containsExactly("first", "small", "second", "third");
        assertThat(budget.refusals()).isZero();
    }

    @Test
    void aConnectionAtItsLimitHoldsUpNoOther() {
        var greedy = budget.open();
        var _ = ask(greedy, "first", 7 * MIB);
        var _ = ask(greedy, "second", MIB);
        var _ = ask("other", MIB);
        assertThat(events).containsExactly("first", "other");
    }

    @Test
    void anAdmittedReservationCanGrowWhileOthersWait() {
        var last = ask("0", MIB);
        for (int i = 1; i < 12; i++) {
            var _ = ask("" + i, MIB);
        }
        assertThat(events).hasSize(11);
        assertThat(last.growTo(MIB + MIB / 2)).isTrue();
    }

    @Test
    void payloadWaitsForTheSmallerQueueBehindTheBudget() {
        budget = budget(4 * MIB);
        var alone = ask("alone", 5 * MIB);
        for (var name : List.of("a", "b", "c", "d")) {
            var _ = ask(name, MIB);
        }
        var _ = ask("overhead", MemoryBudget.OVERHEAD_BYTES);
        release(alone);
        assertThat(events).containsExactly("alone", "overhead", "a", "b", "c");
    }

    @Test
    void aStuckQueueEvictsStalledReservationsAndAdmitsTheNewestWaiter() {
        var _ = ask("stalled", 7 * MIB);
        var _ = ask("older", 6 * MIB);
        var _ = ask("newest", 6 * MIB);
        pass(WaitQueue.STUCK_NANOS / 2);
        assertThat(events).containsExactly("stalled");
        pass(WaitQueue.STUCK_NANOS / 2);
        assertThat(events).containsExactly("stalled", "stalled evicted", "newest");
    }

    @Test
    void aWaiterIsRefusedWhenItsClientOrTheQueueGivesUp() {
        assertThat(ask("pinned", 7 * MIB).pin()).isTrue();
        var cancelled = ask("cancelled", 6 * MIB);
        var _ = ask("patient", 6 * MIB);
        release(cancelled);
        pass(WaitQueue.GIVE_UP_NANOS / 2);
        assertThat(events).containsExactly("pinned", "cancelled refused");
        pass(WaitQueue.GIVE_UP_NANOS / 2);
        assertThat(events).endsWith("patient refused");
        assertThat(budget.refusals()).isEqualTo(2);
        assertThat(budget.usedBytes()).isEqualTo(7 * MIB);
    }
}

package dev.cetera.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private final AtomicLong clock = new AtomicLong();
    private final MemoryBudget budget =
            ClientMemory.of(16 * MIB, 0, 0, clock::get).requests();
    private final List<String> evicted = new ArrayList<>();

    private Reservation reserve(MemoryBudget.Account account, String name) {
        return account.reserve(() -> evicted.add(name));
    }

    /// Returns how many reservations of this size fit.
    private int fill(MemoryBudget.Account account, long bytes) {
        int count = 0;
        while (reserve(account, "filler").growTo(bytes)) {
            count++;
        }
        return count;
    }

    @Test
    void oneConnectionGetsHalfAndSmallRequestsKeepAQuarter() {
        assertThat(fill(budget.open(), MIB)).isEqualTo(8);
        assertThat(fill(budget.open(), MIB)).isEqualTo(4);
        assertThat(fill(budget.open(), MemoryBudget.SMALL_BYTES)).isEqualTo(256);
        assertThat(budget.usedBytes()).isEqualTo(budget.limitBytes());
        assertThat(budget.refusals()).isEqualTo(3);
    }

    @Test
    void singleReservationMayExceedTheConnectionShare() {
        assertThat(fill(budget.open(), 17 * MIB)).isZero();
        assertThat(fill(budget.open(), 13 * MIB)).isOne();
    }

    @Test
    void onlyStalledReservationsAreEvicted() {
        var account = budget.open();
        var stalled = reserve(account, "stalled");
        var dripping = reserve(account, "dripping");
        var progressing = reserve(budget.open(), "progressing");
        var pinned = reserve(account, "pinned");
        for (var reservation : List.of(stalled, dripping, progressing, pinned)) {
            assertThat(reservation.growTo(2 * MIB)).isTrue();
        }
        assertThat(pinned.pin()).isTrue();
        var late = reserve(budget.open(), "late");
        assertThat(late.growTo(6 * MIB)).isFalse();

        clock.addAndGet(StallClock.SEND_STALL_NANOS);
        dripping.onBytesReceived(1);
        progressing.onBytesReceived(64 << 10);

        assertThat(late.growTo(6 * MIB)).isTrue();
        assertThat(evicted).containsExactlyInAnyOrder("stalled", "dripping");
        assertThat(stalled.detach()).isFalse();
        stalled.close();
        assertThat(budget.usedBytes()).isEqualTo(10 * MIB);
    }

    @Test
    void aDetachedReservationOutlivesItsCall() {
        var reservation = reserve(budget.open(), "cancelled");
        assertThat(reservation.growTo(MIB) && reservation.detach()).isTrue();
        reservation.close();
        assertThat(budget.usedBytes()).isEqualTo(MIB);
        reservation.release();
        reservation.release();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void uploadThatWaitsForOthersOfItsConnectionLastsUntilTheTimeout() {
        var account = budget.open();
        var progressing = reserve(account, "progressing");
        assertThat(reserve(account, "waiting").growTo(MIB) && progressing.growTo(MIB))
                .isTrue();
        for (int seconds = 0; seconds < 60; seconds++) {
            assertThat(evicted).isEmpty();
            clock.addAndGet(1_000_000_000L);
            progressing.onBytesReceived(16 << 10);
            budget.evictStalled();
        }
        assertThat(evicted).containsExactly("waiting");
    }
}

package dev.cetera.heap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.heap.HeapPlan.Budget;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HeapPlanTest {
    private static final long MIB = 1 << 20;

    @Test
    void allBudgetsFitIntoSevenEighthsOfTheHeap() {
        for (long heapBytes = HeapPlan.MIN_HEAP_BYTES; heapBytes < 1L << 40; heapBytes += heapBytes / 100) {
            var plan = new HeapPlan(heapBytes);
            assertThat(plan.memberBytes())
                    .as("member with %d bytes", heapBytes)
                    .isLessThanOrEqualTo(heapBytes - heapBytes / 8);
            assertThat(plan.proxyBytes())
                    .as("proxy with %d bytes", heapBytes)
                    .isLessThanOrEqualTo(heapBytes - heapBytes / 8);
        }
    }

    @Test
    void budgetsDoNotFitBelowMinimumHeap() {
        long heapBytes = HeapPlan.MIN_HEAP_BYTES - MIB;
        assertThat(new HeapPlan(heapBytes).memberBytes()).isGreaterThan(heapBytes - heapBytes / 8);
    }

    @Test
    void everyBudgetCanReachItsMaximumAlone() {
        for (long heapBytes : new long[] {64 * MIB, 256 * MIB, 2048 * MIB, 65_536 * MIB}) {
            var plan = new HeapPlan(heapBytes);
            for (var budget : Budget.values()) {
                var share = plan.newShare(budget);
                plan.newPool().add(share, () -> 0);
                assertThat(share.limitBytes()).as("%s", budget).isPositive().isEqualTo(plan.bytes(budget));
            }
        }
    }

    @Test
    void nestedLimitsFitIntoTheBudgetsThatCountThem() {
        for (long heapBytes = 32 * MIB; heapBytes < 1L << 40; heapBytes *= 2) {
            var plan = new HeapPlan(heapBytes);
            assertThat(plan.bytes(Budget.CATCH_UP_LOG)).isLessThanOrEqualTo(plan.bytes(Budget.RETAINED_LOG));
            assertThat(plan.bytes(Budget.UNREAD_EVENTS)).isLessThanOrEqualTo(plan.bytes(Budget.EVENTS));
            assertThat(plan.bytes(Budget.REVISION_EVENTS)).isLessThanOrEqualTo(plan.bytes(Budget.EVENTS));
            assertThat(plan.bytes(Budget.PENDING_PROPOSALS))
                    .isLessThanOrEqualTo(plan.bytes(Budget.UNCOMMITTED_ENTRIES));
        }
    }

    @Test
    void keyIndexFitsIntoGuaranteedStateBudget() {
        var plan = new HeapPlan(HeapPlan.MIN_HEAP_BYTES);
        assertThat(plan.bytes(Budget.INDEX_CHANGES) + plan.bytes(Budget.INDEX_CACHE))
                .isLessThan(plan.guaranteedBytes(Budget.STATE));
    }

    @Test
    void singleBudgetCanUseMostOfHeapInOneGibContainer() {
        var plan = new HeapPlan(614 * MIB);
        for (var budget : List.of(Budget.WATCHERS, Budget.CONNECTIONS, Budget.STREAMS, Budget.STATE)) {
            assertThat(plan.bytes(budget)).as("%s", budget).isGreaterThan(plan.heapBytes() / 2);
        }
    }

    @Test
    void noBudgetShrinksWhenTheHeapGrows() {
        for (long heapBytes = 32 * MIB; heapBytes < 4096 * MIB; heapBytes += 16 * MIB) {
            for (var budget : Budget.values()) {
                assertThat(new HeapPlan(heapBytes + 16 * MIB).bytes(budget))
                        .isGreaterThanOrEqualTo(new HeapPlan(heapBytes).bytes(budget));
            }
        }
    }

    @Test
    void oneFullBudgetLeavesPartOfThePoolToTheOthers() {
        var plan = new HeapPlan(HeapPlan.MIN_HEAP_BYTES);
        for (var budget : Budget.values()) {
            var pool = plan.newPool();
            var connections = plan.newShare(Budget.CONNECTIONS);
            pool.add(plan.newShare(budget), () -> Long.MAX_VALUE);
            pool.add(connections, () -> 0);
            assertThat(connections.limitBytes()).as("beside %s", budget).isGreaterThanOrEqualTo(14 * MIB);
        }
    }

    @Test
    void shareLimitIsGuaranteePlusUnborrowedPoolBytes() {
        var pool = new HeapPool(100);
        var first = new HeapShare(10, 110);
        var second = new HeapShare(20, 80);
        var firstUsed = new AtomicLong(10);
        pool.add(first, firstUsed::get);
        pool.add(second, () -> 0);
        assertThat(second.limitBytes()).isEqualTo(80);
        assertThat(pool.usedBytes()).isZero();

        firstUsed.set(80);
        assertThat(first.limitBytes()).isEqualTo(110);
        assertThat(second.allows(50)).isTrue();
        assertThat(second.allows(51)).isFalse();
        assertThat(pool.usedBytes()).isEqualTo(70);

        firstUsed.set(1_000);
        assertThat(second.limitBytes()).isEqualTo(20);
    }
}

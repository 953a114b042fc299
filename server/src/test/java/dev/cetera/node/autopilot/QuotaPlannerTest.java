package dev.cetera.node.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QuotaPlannerTest {
    private static final long MIB = 1 << 20;

    /// Plans for a leader with a quota of 64 MiB and a compaction at revision 100.
    private static QuotaPlanner.@Nullable Step plan(
            long fileMib, long inUseMib, long lowestInUseMib, long revision, boolean defragmented, boolean alarm) {
        return QuotaPlanner.plan(new QuotaPlanner.Usage(
                64 * MIB,
                fileMib * MIB,
                inUseMib * MIB,
                lowestInUseMib * MIB,
                revision,
                100,
                defragmented,
                alarm,
                true));
    }

    @Test
    void theOlderHalfOfTheHistoryIsCompactedNearTheQuota() {
        assertThat(plan(31, 31, 3, 300, false, false)).isNull();
        assertThat(plan(33, 33, 3, 300, false, false)).isEqualTo(new QuotaPlanner.Compact(200));
    }

    @Test
    void compactionThresholdRisesWithLiveData() {
        assertThat(plan(50, 50, 48, 300, false, false)).isNull();
        assertThat(plan(53, 53, 48, 300, false, false)).isEqualTo(new QuotaPlanner.Compact(200));
    }

    @Test
    void anAlarmLeadsToCompactionThenDefragmentationThenWaiting() {
        assertThat(plan(64, 63, 63, 101, false, true)).isEqualTo(new QuotaPlanner.Compact(101));
        assertThat(plan(64, 63, 63, 100, false, true)).isEqualTo(new QuotaPlanner.Defragment());
        assertThat(plan(64, 63, 63, 100, true, true)).isEqualTo(new QuotaPlanner.Full());
    }

    @Test
    void unlimitedQuotaPlansNoStep() {
        assertThat(QuotaPlanner.plan(
                        new QuotaPlanner.Usage(Long.MAX_VALUE, 1L << 40, 1L << 40, 0, 300, 0, false, false, false)))
                .isNull();
    }
}

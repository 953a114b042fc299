package dev.cetera.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.config.Retention;
import dev.cetera.node.task.Compactor.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// A clock that ticks every 100 ms, and a store whose revision is the number of ticks that have passed.
final class CompactorTest {
    private static final long TICK = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long START = 1_000_000_000_000L;

    private long ticks;

    private record Compaction(long atTick, long revision) {}

    private static Compactor periodic(String unit, long count) {
        long nanos = TimeUnit.valueOf(unit).toNanos(count);
        return Objects.requireNonNull(Compactor.of(new Retention.Period(nanos), START));
    }

    private static Compactor byRevision(long count) {
        return Objects.requireNonNull(Compactor.of(new Retention.Revisions(count), START));
    }

    private long tick(Compactor compactor, Role role) {
        long revision = compactor.dueRevision(START + ticks * TICK, ticks + 1, role);
        ticks++;
        return revision;
    }

    /// Returns the compactions that become due in `count` ticks. Each succeeds at once.
    private List<Compaction> compactionsDuring(Compactor compactor, int count) {
        var compactions = new ArrayList<Compaction>();
        for (int i = 0; i < count; i++) {
            long currentTick = ticks;
            long revision = tick(compactor, Role.ACTIVE);
            if (revision > 0) {
                compactions.add(new Compaction(currentTick, revision));
                compactor.succeeded();
            }
        }
        return compactions;
    }

    @Test
    void noCompactorIsCreatedIfAllHistoryIsRetained() {
        assertThat(Compactor.of(Retention.ALL, START)).isNull();
    }

    @Test
    void shortPeriodCompactsEveryPeriodToOnePeriodAgo() {
        // Samples are 0.5 s apart. The first compaction, after 5 s, is to revision 1; later ones go back one period and
        // one sample.
        assertThat(compactionsDuring(periodic("SECONDS", 5), 201))
                .containsExactly(
                        new Compaction(50, 1),
                        new Compaction(100, 46),
                        new Compaction(150, 96),
                        new Compaction(200, 146));
    }

    @Test
    void periodLongerThanAnHourCompactsHourly() {
        var ticksPerHour = 36_000;
        assertThat(compactionsDuring(periodic("HOURS", 3), 6 * ticksPerHour + 1))
                .containsExactly(
                        new Compaction(3L * ticksPerHour, 1),
                        new Compaction(4L * ticksPerHour, ticksPerHour - 3_600 + 1),
                        new Compaction(5L * ticksPerHour, 2 * ticksPerHour - 3_600 + 1),
                        new Compaction(6L * ticksPerHour, 3 * ticksPerHour - 3_600 + 1));
    }

    @Test
    void followerSamplesRevisionsAndCompactsOnceItLeads() {
        var compactor = periodic("SECONDS", 5);
        for (int i = 0; i < 73; i++) {
            assertThat(tick(compactor, Role.PASSIVE)).isZero();
        }
        // It compacts at the first sample after it becomes the leader.
        assertThat(compactionsDuring(compactor, 10)).containsExactly(new Compaction(75, 21));
    }

    @Test
    void failedCompactionIsRetriedAtTheNextSample() {
        var compactor = periodic("SECONDS", 5);
        for (int i = 0; i < 50; i++) {
            assertThat(tick(compactor, Role.ACTIVE)).isZero();
        }
        assertThat(tick(compactor, Role.ACTIVE)).isEqualTo(1);
        compactor.failed();
        assertThat(compactor.retryNanos()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(500));
        assertThat(compactionsDuring(compactor, 60)).containsExactly(new Compaction(55, 1), new Compaction(105, 51));
    }

    @Test
    void noCompactionIsDueWhileOneIsInFlight() {
        var compactor = periodic("SECONDS", 5);
        ticks = 0;
        for (int i = 0; i < 51; i++) {
            var _ = tick(compactor, Role.ACTIVE);
        }
        for (int i = 0; i < 200; i++) {
            assertThat(tick(compactor, Role.ACTIVE)).isZero();
        }
        compactor.succeeded();
        assertThat(compactionsDuring(compactor, 10)).hasSize(1);
    }

    @Test
    void periodShorterThanATickCompactsOnEveryTickToTheOldestSample() {
        assertThat(compactionsDuring(periodic("NANOSECONDS", 5), 9))
                .extracting(Compaction::revision)
                .containsExactly(1L, 1L, 1L, 1L, 1L, 1L, 2L, 3L);
    }

    @Test
    void revisionModeCompactsEveryFiveMinutes() {
        assertThat(compactionsDuring(byRevision(1_000), 9_001))
                .containsExactly(
                        new Compaction(3_000, 2_001), new Compaction(6_000, 5_001), new Compaction(9_000, 8_001));
    }

    @Test
    void revisionModeWaitsUntilTheRetentionIsExceeded() {
        assertThat(compactionsDuring(byRevision(5_000), 6_001)).containsExactly(new Compaction(6_000, 1_001));
    }

    @Test
    void theSameRevisionIsNotCompactedTwice() {
        var compactor = byRevision(10);
        long fiveMinutes = TimeUnit.MINUTES.toNanos(5);
        assertThat(compactor.dueRevision(START + fiveMinutes, 100, Role.PASSIVE))
                .isZero();
        assertThat(compactor.dueRevision(START + 2 * fiveMinutes, 100, Role.ACTIVE))
                .isEqualTo(90);
        compactor.failed();
        assertThat(compactor.dueRevision(START + 3 * fiveMinutes, 100, Role.ACTIVE))
                .isEqualTo(90);
        compactor.succeeded();
        assertThat(compactor.dueRevision(START + 4 * fiveMinutes, 100, Role.ACTIVE))
                .isZero();
        assertThat(compactor.dueRevision(START + 5 * fiveMinutes, 101, Role.ACTIVE))
                .isEqualTo(91);
    }

    @Test
    void retentionIsFormattedForTheServerLog() {
        assertThat(periodic("HOURS", 1).retention()).isEqualTo("1h0m0s");
        assertThat(periodic("SECONDS", 5).retention()).isEqualTo("5s");
        assertThat(byRevision(1_000).retention()).isEqualTo("1000 revisions");
        assertThat(byRevision(1).retryNanos()).isEqualTo(TimeUnit.MINUTES.toNanos(5));
    }
}

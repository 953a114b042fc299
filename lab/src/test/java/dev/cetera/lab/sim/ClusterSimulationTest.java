package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.DedicatedPool;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.runner.SimCommand;
import dev.cetera.lab.workload.OperationKind;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Order(7)
class ClusterSimulationTest {
    private static final int SEEDS = Integer.getInteger("cetera.cluster.seeds", 16);

    /// Enough seeds for the rare events to occur.
    private static final int LONG_RUN_SEEDS = 80;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void clustersOfEachSizeKeepAllInvariantsUnderRandomFaults() {
        assertWorkloadRan(runEachSize(SEEDS), SEEDS);
    }

    @Test
    @Tag("release")
    @Timeout(3_600)
    void longRunCoversEveryKindOfRequestFaultAndEvent() {
        var sum = runEachSize(LONG_RUN_SEEDS);
        assertWorkloadRan(sum, LONG_RUN_SEEDS);
        for (var kind : OperationKind.values()) {
            if (kind != OperationKind.COUNT) { // which shows as a range and a transaction
                assertThat(sum.count("requests", kind.name()))
                        .as("requests %s", kind)
                        .isPositive();
            }
        }
        for (var kind : FaultSchedule.Kind.values()) {
            assertThat(sum.count("faults", kind.name())).as("faults %s", kind).isPositive();
        }
        for (var event : List.of(
                "elections",
                "early applies",
                "blocked commits",
                "stale announcements",
                "redirected Watch",
                "redirected LeaseKeepAlive",
                "snapshots",
                "members changed",
                "leases ended",
                "slow lists",
                "promotions",
                "lease checkpoints",
                "downgrades",
                "automatic upgrades",
                "release changes")) {
            assertThat(sum.count("events", event)).as(event).isPositive();
        }
        assertThat(sum.count("rot", BitFlips.Outcome.REFUSED.name())).isPositive();
        assertThat(sum.count("rot", BitFlips.Outcome.DETECTED.name())).isPositive();
        for (var event : List.of(
                "start with runs",
                "flush in merge",
                "full disk in flush",
                "entries dropped",
                "stop at a flipped bit")) {
            assertThat(sum.count("index", event)).as(event).isPositive();
        }
    }

    @Test
    void clustersWithRandomPrioritiesKeepAllInvariantsAndEndWithAPreferredLeader() {
        long first = ClusterSimulation.FIRST_PRIORITY_SEED;
        var sum = DedicatedPool.call(() -> LongStream.range(first, first + SEEDS / 2)
                .filter(ClusterSimulation::hasPriorities)
                .parallel()
                .mapToObj(seed -> ClusterSimulation.run(seed, seed % 3 == 0 ? 5 : 3))
                .reduce(Report.EMPTY, Report::plus));
        assertThat(sum.count("checks", "preferred leaders")).isGreaterThan(SEEDS / 8);
    }

    @Test
    void sameSeedGivesTheSameReport() {
        assertThat(ClusterSimulation.run(5, 3)).isEqualTo(ClusterSimulation.run(5, 3));
    }

    @Test
    @Tag("release")
    void voteSentBeforeItIsPersistedIsDetected() {
        assertDetected(InjectedBug.VOTE_NOT_PERSISTED, 100, " voted ");
    }

    @Test
    @Tag("release")
    void appendAcknowledgedBeforeFsyncIsDetected() {
        assertDetected(InjectedBug.ENTRIES_NOT_PERSISTED, 40, "acknowledged entry|leads term .* without|committed");
    }

    @Test
    @Tag("release")
    void readWithoutAQuorumIsDetected() {
        assertDetected(InjectedBug.READ_WITHOUT_QUORUM, 80, "was applied before the read began|StrictSerializability");
    }

    @Test
    @Tag("release")
    void confChangeAppliedEarlyIsDetected() {
        assertDetected(InjectedBug.CONF_CHANGE_APPLIED_EARLY, 60, "committed.*CONF_CHANGE");
    }

    private static Report runEachSize(int seeds) {
        var reports = new ArrayList<>(run(3, seeds));
        reports.addAll(run(1, seeds / 4));
        reports.addAll(run(5, seeds / 4));
        return reports.stream().reduce(Report.EMPTY, Report::plus);
    }

    private static void assertWorkloadRan(Report sum, int seeds) {
        assertThat(sum.count("events", "crashes")).isGreaterThan(seeds);
        assertThat(sum.count("outcomes", "answered")).isGreaterThan(200L * seeds);
        assertThat(sum.count("watches", "events")).isGreaterThan(100L * seeds);
        assertThat(sum.count("watches", "streams")).isGreaterThan(10L * seeds);
        assertThat(sum.count("checks", "saved snapshots")).isPositive();
        assertThat(sum.count("checks", "calm calls")).isGreaterThan(seeds);
        assertThat(sum.count("checks", "undecided")).isLessThan(seeds / 4);
    }

    private static List<Report> run(int members, int seeds) {
        return DedicatedPool.call(() -> LongStream.of(Seeds.range(0, seeds))
                .parallel()
                .mapToObj(seed -> ClusterSimulation.run(seed, members))
                .toList());
    }

    /// @param violationPattern a regular expression for the expected violation
    private static void assertDetected(InjectedBug injectedBug, int maxSeeds, String violationPattern) {
        var violation = DedicatedPool.call(() -> LongStream.range(0, maxSeeds)
                .parallel()
                .mapToObj(seed -> findViolation(seed, injectedBug))
                .filter(Objects::nonNull)
                .filter(message -> message.matches("(?s).*(" + violationPattern + ").*"))
                .findAny());
        assertThat(violation).as("%s in %s seeds", injectedBug, maxSeeds).isPresent();
    }

    private static @Nullable String findViolation(long seed, InjectedBug injectedBug) {
        try {
            ClusterSimulation.run(seed, 3, injectedBug, Trace.Reader.NONE);
            return null;
        } catch (SimulationFailure failure) {
            return String.valueOf(Objects.requireNonNull(failure.getCause()).getMessage());
        }
    }
}

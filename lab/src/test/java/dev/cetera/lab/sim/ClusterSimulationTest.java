package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.OwnPool;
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

@Order(7)
class ClusterSimulationTest {
    private static final int SEEDS = Integer.getInteger("cetera.cluster.seeds", 80);

    @BeforeAll
    static void silence() {
        SimCommand.silence();
    }

    @Test
    void clustersOfAnySizeKeepTheirPromisesWhateverHappens() {
        var reports = new ArrayList<Report>();
        reports.addAll(run(3, SEEDS));
        reports.addAll(run(1, SEEDS / 4));
        reports.addAll(run(5, SEEDS / 4));
        var sum = reports.stream().reduce(Report.NOTHING, Report::plus);
        // The runs must have covered every kind of request, fault and event.
        for (var kind : OperationKind.values()) {
            if (kind != OperationKind.COUNT) { // which shows as a range and a transaction
                assertThat(sum.of("requests", kind.name()))
                        .as("requests %s", kind)
                        .isPositive();
            }
        }
        for (var kind : FaultSchedule.Kind.values()) {
            assertThat(sum.of("faults", kind.name())).as("faults %s", kind).isPositive();
        }
        for (var event : List.of(
                "elections",
                "snapshots",
                "members changed",
                "leases ended",
                "promotions",
                "lease checkpoints",
                "downgrades",
                "automatic upgrades",
                "release changes")) {
            assertThat(sum.of("events", event)).as(event).isPositive();
        }
        assertThat(sum.of("events", "crashes")).isGreaterThan(SEEDS);
        assertThat(sum.of("outcomes", "answered")).isGreaterThan(200L * SEEDS);
        assertThat(sum.of("watches", "events")).isGreaterThan(100L * SEEDS);
        assertThat(sum.of("watches", "streams")).isGreaterThan(10L * SEEDS);
        assertThat(sum.of("checks", "saved snapshots")).isPositive();
        assertThat(sum.of("checks", "calm calls")).isGreaterThan(SEEDS);
        assertThat(sum.of("checks", "undecided")).isLessThan(SEEDS / 4);
        assertThat(sum.of("rot", BitFlips.Outcome.REFUSED.name())).isPositive();
        assertThat(sum.of("rot", BitFlips.Outcome.DETECTED.name())).isPositive();
        for (var event : List.of(
                "start with runs",
                "flush in merge",
                "full disk in flush",
                "entries dropped",
                "stop at a flipped bit")) {
            assertThat(sum.of("index", event)).as(event).isPositive();
        }
    }

    @Test
    void oneSeedIsTheSameEachTime() {
        assertThat(ClusterSimulation.run(5, 3)).isEqualTo(ClusterSimulation.run(5, 3));
    }

    @Test
    @Tag("long")
    void aVoteThatIsSentBeforeItIsPersistedIsNoticed() {
        assertNoticed(InjectedBug.VOTE_NOT_PERSISTED, 100, " voted ");
    }

    @Test
    @Tag("long")
    void anAppendThatIsAcknowledgedBeforeItIsSyncedIsNoticed() {
        assertNoticed(InjectedBug.ENTRIES_NOT_PERSISTED, 40, "acknowledged entry|leads term .* without|committed");
    }

    @Test
    @Tag("long")
    void aReadWithoutAQuorumIsNoticed() {
        assertNoticed(InjectedBug.READ_WITHOUT_QUORUM, 80, "was applied before the read began|StrictSerializability");
    }

    @Test
    @Tag("long")
    void aChangeOfTheMembersThatIsAppliedEarlyIsNoticed() {
        assertNoticed(InjectedBug.CONFIGURATION_EARLY, 60, "committed.*CONF_CHANGE");
    }

    private static List<Report> run(int members, int seeds) {
        return OwnPool.call(() -> LongStream.of(Seeds.range(0, seeds))
                .parallel()
                .mapToObj(seed -> ClusterSimulation.run(seed, members))
                .toList());
    }

    /// @param complaint a regular expression for the expected violation
    private static void assertNoticed(InjectedBug injectedBug, int mostSeeds, String complaint) {
        var noticed = OwnPool.call(() -> LongStream.range(0, mostSeeds)
                .parallel()
                .mapToObj(seed -> complaint(seed, injectedBug))
                .filter(Objects::nonNull)
                .filter(what -> what.matches("(?s).*(" + complaint + ").*"))
                .findAny());
        assertThat(noticed).as("%s in %s seeds", injectedBug, mostSeeds).isPresent();
    }

    private static @Nullable String complaint(long seed, InjectedBug injectedBug) {
        try {
            ClusterSimulation.run(seed, 3, injectedBug, Trace.Reader.NOBODY);
            return null;
        } catch (SimulationFailure noticed) {
            return String.valueOf(Objects.requireNonNull(noticed.getCause()).getMessage());
        }
    }
}

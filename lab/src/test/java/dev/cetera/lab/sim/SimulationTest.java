package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.OwnPool;
import dev.cetera.testkit.Seeds;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class SimulationTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 4_000);
    private static final int FILES = 60;
    private static final int SEEDS_TO_NOTICE = 400;

    @BeforeAll
    static void silence() {
        SimCommand.silence();
    }

    @Test
    void everythingAcknowledgedSurvivesEveryCrash() {
        var reports = OwnPool.call(() -> LongStream.of(Seeds.range(0, SEEDS))
                .parallel()
                .mapToObj(Simulation::run)
                .toList());
        assertThat(reports.stream().mapToInt(Simulation.Report::crashes).sum()).isGreaterThan(SEEDS);
        var events = reports.stream()
                .flatMap(report -> report.indexEvents().keySet().stream())
                .distinct()
                .toList();
        assertThat(events)
                .contains("flush in merge", "merge in merge", "crash in flush", "crash in merge", "entries dropped")
                .contains("spill", "crash in rebuild", "resumed rebuild")
                .containsAll(
                        Stream.of(IndexFaults.Kind.values()).map(Enum::name).toList());
    }

    @Test
    void aFileHoldsWhatWasCommittedAndNotMuchMore() {
        OwnPool.call(() -> {
            LongStream.of(Seeds.range(0, FILES)).parallel().forEach(FileSimulation::run);
            return FILES;
        });
    }

    @Test
    void oneSeedIsTheSameEachTime() {
        assertThat(Simulation.run(7)).isEqualTo(Simulation.run(7));
    }

    @Test
    void aLogThatIsNotSyncedIsNoticed() {
        assertThat(isNoticedWithout(syncsOf(".wal"))).isTrue();
    }

    @Test
    void aBackendThatIsNotSyncedIsNoticed() {
        assertThat(isNoticedWithout(syncsOf("db"))).isTrue();
    }

    @Test
    void aSnapshotThatIsNotSyncedIsNoticed() {
        assertThat(isNoticedWithout(syncsOf(".snap"))).isTrue();
    }

    @Test
    void directoriesThatAreNotSyncedAreNoticed() {
        assertThat(isNoticedWithout(path -> path.endsWith("member") || path.endsWith("data")))
                .isTrue();
    }

    private static Predicate<Path> syncsOf(String ending) {
        return path -> path.toString().endsWith(ending);
    }

    private static boolean isNoticedWithout(Predicate<Path> syncs) {
        UnaryOperator<FakeDisk> sabotage = disk -> {
            disk.skipSyncs(syncs);
            return disk;
        };
        return OwnPool.call(
                () -> LongStream.range(0, SEEDS_TO_NOTICE).parallel().anyMatch(seed -> breaks(seed, sabotage)));
    }

    private static boolean breaks(long seed, UnaryOperator<FakeDisk> sabotage) {
        try {
            Simulation.run(seed, sabotage);
            return false;
        } catch (AssertionError noticed) {
            return true;
        }
    }
}

package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.DedicatedPool;
import dev.cetera.lab.sim.host.IndexFaults;
import dev.cetera.lab.sim.runner.SimCommand;
import dev.cetera.testkit.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class SimulationTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 1_000);
    private static final int LONG_RUN_SEEDS = 4_000;
    private static final int FILE_SEEDS = 60;
    private static final int SEEDS_TO_DETECT = 400;

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void everythingAcknowledgedSurvivesEveryCrash() {
        assertSurvivesCrashes(SEEDS);
    }

    @Test
    @Tag("release")
    @Timeout(3_600)
    void longRunCoversEveryEventOfTheIndex() {
        var events = assertSurvivesCrashes(LONG_RUN_SEEDS).stream()
                .flatMap(report -> report.indexEvents().keySet().stream())
                .distinct()
                .toList();
        assertThat(events)
                .contains("flush in merge", "merge in merge", "crash in flush", "crash in merge", "entries dropped")
                .contains("spill", "crash in rebuild", "resumed rebuild", "older merge finished first")
                .containsAll(
                        Stream.of(IndexFaults.Kind.values()).map(Enum::name).toList());
    }

    @Test
    void backendFileKeepsCommittedDataAndStaysCompact() {
        DedicatedPool.call(() -> {
            LongStream.of(Seeds.range(0, FILE_SEEDS)).parallel().forEach(FileSimulation::run);
            return FILE_SEEDS;
        });
    }

    @Test
    void sameSeedGivesTheSameReport() {
        assertThat(Simulation.run(7)).isEqualTo(Simulation.run(7));
    }

    @Test
    void skippedWalFsyncIsDetected() {
        assertThat(detectsSkippedSyncs(pathsEndingWith(".wal"))).isTrue();
    }

    @Test
    void skippedBackendFsyncIsDetected() {
        assertThat(detectsSkippedSyncs(pathsEndingWith("db"))).isTrue();
    }

    @Test
    void skippedSnapshotFsyncIsDetected() {
        assertThat(detectsSkippedSyncs(pathsEndingWith(".snap"))).isTrue();
    }

    @Test
    void skippedDirectoryFsyncIsDetected() {
        assertThat(detectsSkippedSyncs(path -> path.endsWith("member") || path.endsWith("data")))
                .isTrue();
    }

    private static List<Simulation.Report> assertSurvivesCrashes(int seeds) {
        var reports = DedicatedPool.call(() -> LongStream.of(Seeds.range(0, seeds))
                .parallel()
                .mapToObj(Simulation::run)
                .toList());
        assertThat(reports.stream().mapToInt(Simulation.Report::crashes).sum()).isGreaterThan(seeds);
        return reports;
    }

    private static Predicate<Path> pathsEndingWith(String suffix) {
        return path -> path.toString().endsWith(suffix);
    }

    private static boolean detectsSkippedSyncs(Predicate<Path> skippedPaths) {
        UnaryOperator<FakeDisk> faultInjector = disk -> {
            disk.skipSyncs(skippedPaths);
            return disk;
        };
        return DedicatedPool.call(() ->
                LongStream.range(0, SEEDS_TO_DETECT).parallel().anyMatch(seed -> failsSimulation(seed, faultInjector)));
    }

    private static boolean failsSimulation(long seed, UnaryOperator<FakeDisk> faultInjector) {
        try {
            Simulation.run(seed, faultInjector);
            return false;
        } catch (AssertionError e) {
            return true;
        }
    }
}

package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class PausesInteropTest {
    private static final List<String> ACTIVITIES = List.of(
            "nothing",
            "watcher catches up",
            "snapshot",
            "defragment",
            "old file is released",
            "compaction",
            "the file shrinks",
            "3 full lists",
            "40 clients put",
            "30 watchers",
            "20 idle clients",
            "10 slow clients");

    @Test
    void everyBackgroundActivityHasARowOfProbeLatencies(@TempDir Path dir) {
        var result = Commands.run(
                new Pauses(Commands.serverOptions()),
                "--dir=" + dir,
                "--keys=300",
                "--history=2000",
                "--lists=3",
                "--least=0.2",
                "--warm-up=0",
                "--crowds",
                "--clients=40",
                "--watchers=30",
                "--sockets=20",
                "--slow=10");
        assertThat(result.code()).isZero();
        var figures = figuresByWork(result.out());
        assertThat(figures.keySet()).containsExactlyElementsOf(ACTIVITIES);
        assertThat(figures.values()).allSatisfy(cells -> {
            assertThat(cells).hasSize(11);
            assertSortedAndBelowAMinute(cells.subList(1, 5));
            assertSortedAndBelowAMinute(cells.subList(5, 9));
            assertThat(cells.get(9)).as("peak MB").isBetween(20.0, 20_000.0);
            assertThat(cells.get(10)).as("file MB").isBetween(0.0, 200.0);
        });
    }

    @Test
    void followerOptionAddsACatchUpRow(@TempDir Path dir) {
        var result = Commands.run(
                new Pauses(Commands.serverOptions()),
                "--dir=" + dir,
                "--keys=300",
                "--history=500",
                "--least=0.2",
                "--warm-up=0",
                "--follower");
        assertThat(result.code()).isZero();
        assertThat(figuresByWork(result.out()).keySet()).containsExactly("nothing", "follower catches up");
    }

    @Test
    void hashesOptionMeasuresTheScanOfEachFollower(@TempDir Path dir) {
        var result = Commands.run(
                new Pauses(Commands.serverOptions()),
                "--dir=" + dir,
                "--keys=300",
                "--least=0.2",
                "--warm-up=0",
                "--hashes");
        assertThat(result.code()).isZero();
        assertThat(result.out()).contains("no scan: put p99, ms", "it scans: duration, s", "other follower scans: CPU");
    }

    private static Map<String, List<Double>> figuresByWork(String table) {
        var byWork = new LinkedHashMap<String, List<Double>>();
        Commands.figures(table)
                .forEach((name, row) -> byWork.computeIfAbsent(name.split(":", -1)[0], _ -> new ArrayList<>())
                        .addAll(row));
        return byWork;
    }

    /// Percentiles of what probes met, in milliseconds, and the longest: there were some.
    private static void assertSortedAndBelowAMinute(List<Double> percentiles) {
        assertThat(percentiles).isSorted();
        assertThat(percentiles.getFirst()).isPositive();
        assertThat(percentiles.getLast()).isLessThan(60_000);
    }
}

package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class FootprintInteropTest {
    private static final String TAKEOVER = "first start on etcd's directory, s";

    @Test
    void theDefaultPhasesReportPlausibleFigures(@TempDir Path dir) {
        var figures = figures(dir, "--log-entries=500");
        assertThat(figures)
                .containsKeys(
                        "start with no keys, s",
                        "restart with no keys, s",
                        "memory with no keys, MB",
                        "fill: longest put, ms",
                        "memory with the keys, MB",
                        "file with the keys, MB",
                        "index with the keys, MB",
                        "end, s",
                        "start with the keys, s",
                        "memory after that start, MB",
                        "start after a kill, s")
                .doesNotContainKey(TAKEOVER);
        assertThat(figures.get("unreclaimable with the keys, MB")).isLessThan(figures.get("memory with the keys, MB"));
    }

    @Test
    void onlyTheSelectedPhasesRun(@TempDir Path dir) {
        var figures = figures(dir, "--key-layout=kubernetes", "--heap=256m", "--phases=restart");
        assertThat(figures).containsKey("start with the keys, s").doesNotContainKey("start after a kill, s");
    }

    @Test
    void aTakeoverReportsBothServersAndNothingElse(@TempDir Path dir) {
        var result = Commands.run(
                new Footprint(Commands.serverOptions()),
                "--phases=takeover",
                "--against=etcd-3.7",
                "--dir=" + dir,
                "--keys=500");
        assertThat(result.code()).as(result.err()).isZero();
        var figures = Commands.figures(result.out());
        assertThat(figures).containsOnlyKeys(TAKEOVER);
        assertThat(figures.get(TAKEOVER)).hasSize(3).allMatch(value -> value > 0);
        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void aTakeoverNeedsASecondServer() {
        var result = Commands.run(new Footprint(Commands.serverOptions()), "--phases=takeover");
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("expected --against");
    }

    /// Runs the command, checks that each figure is plausible and that the data is deleted, and returns the figures.
    private static Map<String, Double> figures(Path dir, String... options) {
        var arguments = Stream.concat(Stream.of("--dir=" + dir, "--keys=500", "--settle=0"), Stream.of(options));
        var result = Commands.run(new Footprint(Commands.serverOptions()), arguments.toArray(String[]::new));
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(dir).isEmptyDirectory();
        var figures = new LinkedHashMap<String, Double>();
        Commands.figures(result.out()).forEach((title, row) -> figures.put(title, row.getFirst()));
        figures.forEach((title, value) -> {
            if (title.contains("start") && title.endsWith(", s")) {
                assertThat(value).as(title).isBetween(0.001, 60.0);
            } else if (title.startsWith("memory") || title.startsWith("unreclaimable")) {
                assertThat(value).as(title).isBetween(20.0, 20_000.0);
            } else if (title.startsWith("file")) {
                assertThat(value).as(title).isBetween(0.01, 1000.0);
            } else {
                // A step can be too short to measure.
                assertThat(value).as(title).isBetween(0.0, 1e7);
            }
        });
        return figures;
    }
}

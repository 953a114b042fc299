package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.fuzz.planted.PlantedParser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the real Jazzer. The runs are bounded by executions, so that a slow machine does not change their
/// result.
@Tag("release")
final class JazzerRunTest {
    private static final Duration TIME_LIMIT = Duration.ofMinutes(5);

    private static FuzzTarget plantedTarget() {
        return FuzzTarget.of("planted", List.of("abcdefghijkl".getBytes(UTF_8)), Set.of(), PlantedParser::parse);
    }

    /// Jazzer's entry point for the planted target.
    public static final class PlantedHarness {
        private PlantedHarness() {}

        public static void fuzzerInitialize() {
            Harness.initialize(plantedTarget());
        }

        public static void fuzzerTestOneInput(byte[] generated) throws IOException {
            Harness.fuzzerTestOneInput(generated);
        }
    }

    @Test
    void findsABugBehindAMultiByteComparison(@TempDir Path evidence, @TempDir Path corpus) throws Exception {
        var corpusFile = Files.writeString(corpus.resolve("given"), "a longer input than the seed");
        var run = new JazzerRun(plantedTarget(), PlantedHarness.class, evidence, corpus);

        // libFuzzer limits its peak resident size, which it inherits from this JVM.
        var result = run.run(TIME_LIMIT, 1, "-runs=100000", "-rss_limit_mb=0");

        assertThat(result.executions()).isEqualTo(100_000);
        assertThat(result.edges()).isPositive();
        assertThat(result.findings()).hasSize(1);
        var finding = result.findings().getFirst();
        assertThat(ByteBuffer.wrap(Files.readAllBytes(finding)).getLong()).isEqualTo(PlantedParser.TRIGGER);
        assertThat(Path.of(finding + ".txt")).content(UTF_8).contains("IllegalStateException: planted");
        try (var files = Files.list(corpus)) {
            assertThat(files.toList()).containsExactly(corpusFile);
        }
    }

    @Test
    void aTargetThatCannotStartIsAnError(@TempDir Path evidence) {
        // The regular harness does not know the planted target.
        var run = new JazzerRun(plantedTarget(), Harness.class, evidence, null);

        assertThatThrownBy(() -> run.run(TIME_LIMIT, 1, "-runs=1"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("jazzer.log");
        assertThat(run.log()).content(UTF_8).contains("no target 'planted'");
    }
}

package dev.cetera.lab.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.ServerOptions;
import dev.cetera.lab.recipes.Job;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/// Checks that the suites produce figures. It does not judge them.
@Tag("release")
class CompareInteropTest {
    @Test
    void theGoClientTheApiServerAndTheCommandLineAreMeasured(@TempDir Path dir) {
        var out = new StringWriter();
        int code = new CommandLine(new CompareCommand(new ServerOptions(_ -> Program.underTest())))
                .setOut(new PrintWriter(out))
                .execute(
                        "restarts",
                        "one-restart",
                        "compiled",
                        "light",
                        "steady",
                        "three",
                        "serial",
                        "serial-large",
                        "delayed",
                        "apiserver",
                        "first-tls",
                        "first-idle",
                        "health-tls",
                        "bulk",
                        "maintenance",
                        "--rounds=1",
                        "--scale=0.01",
                        "--dir=" + dir);

        assertThat(code).isZero();
        assertThat(out.toString().lines().skip(2))
                .hasSize(140)
                .allMatch(row -> row.matches("\\| [^|]+ \\| [\\d,.]+ \\| - \\|"))
                .anyMatch(row -> row.matches("\\| 3 members: gets per second, after 50,000 \\| [1-9].*"));
    }

    @Test
    void everyRecipeIsMeasuredBesideCurator(@TempDir Path dir) {
        var out = new StringWriter();
        int code = new CommandLine(new CompareCommand(
                        new ServerOptions(_ -> Program.underTest().withDefaultRelease())))
                .setOut(new PrintWriter(out))
                .execute("recipes", "--compile=1000", "--rounds=2", "--scale=0.01", "--dir=" + dir);

        assertThat(code).isZero();
        assertThat(out.toString().lines().findFirst().orElseThrow()).endsWith(" | Curator | Ratio |");
        assertThat(out.toString().lines().skip(2))
                .hasSize(4 * Job.values().length)
                .filteredOn(row -> row.contains("per second") || row.contains("median"))
                .hasSize(Job.values().length)
                .allMatch(
                        row -> row.matches("\\| [^|]+( \\| [\\d,.]+ \\([\\d,.]+ to [\\d,.]+\\)){2} \\| [\\d,.]+ \\|"));
        assertThat(dir).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--jobs=lock,queue", "--compile=-1", "--warmup=-1", "--seconds=0", "--client-classes=missing/*"})
    void aWrongOptionOfRecipesIsAUsageError(String option) {
        var err = new StringWriter();
        int code = new CommandLine(new CompareCommand())
                .setErr(new PrintWriter(err))
                .execute("recipes", option);

        assertThat(code).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(err.toString().lines().findFirst().orElseThrow()).contains(option.substring(0, option.indexOf('=')));
    }
}

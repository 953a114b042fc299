package dev.cetera.lab.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.ServerOptions;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
}

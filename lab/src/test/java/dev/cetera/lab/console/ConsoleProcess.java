package dev.cetera.lab.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/// Runs `ceteractl console` on a free port until the end of a test. Stateless.
final class ConsoleProcess {
    private ConsoleProcess() {}

    /// Returns the URL that the command prints.
    ///
    /// @param name the name of the files that get its output
    static String start(TestScope scope, Cluster cluster, String name, List<String> flags) throws Exception {
        var command = new ArrayList<>(List.of(
                Program.repository().resolve("bin/ceteractl").toString(), "console", "--port=0", "--dial-timeout=60s"));
        command.addAll(flags);
        var out = scope.directory().resolve(name + ".out");
        var err = scope.directory().resolve(name + ".err");
        var builder = new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().put("CETERA_BUILD", "never");
        var process = builder.start();
        scope.<AutoCloseable>closing(() -> process.destroyForcibly().waitFor());
        cluster.eventually(
                "the console prints its URL",
                () -> !process.isAlive() || Files.readString(out).endsWith("\n"));
        assertThat(process.isAlive()).as(Files.readString(err)).isTrue();
        return Files.readString(out).strip();
    }
}

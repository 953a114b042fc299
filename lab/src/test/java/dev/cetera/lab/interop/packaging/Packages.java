package dev.cetera.lab.interop.packaging;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The packages under test: built once for all tests from the jars of the running build, or those in the directory
/// that the system property `cetera.packages` names. Thread-safe.
final class Packages {
    private static @Nullable Job build;

    private Packages() {}

    static synchronized Path directory() throws IOException, InterruptedException {
        var configuredDir = System.getProperty("cetera.packages");
        if (configuredDir != null) {
            return Program.repository().resolve(configuredDir);
        }
        var target = Files.createDirectories(Program.repository().resolve("lab/target"));
        var output = target.resolve("packages");
        if (build == null) {
            var script = Program.repository().resolve("bin/package").toString();
            build = new Job(
                    target,
                    List.of(
                            "env",
                            "CETERA_BUILD=never",
                            script,
                            "--output",
                            output.toString(),
                            "deb",
                            "rpm",
                            "image",
                            "chart"));
        }
        var _ = build.result();
        return output;
    }

    /// Returns the file of the last build whose name has this ending.
    static Path file(String suffix) throws IOException, InterruptedException {
        return Files.readAllLines(directory().resolve("SHA256SUMS")).stream()
                .filter(line -> line.endsWith(suffix))
                .map(line -> line.substring(line.indexOf("  ") + 2))
                .findFirst()
                .map(directory()::resolve)
                .orElseThrow();
    }

    /// Returns that file's path in a [Sandbox].
    static String inSandbox(String suffix) throws IOException, InterruptedException {
        return "/packages/" + file(suffix).getFileName();
    }
}

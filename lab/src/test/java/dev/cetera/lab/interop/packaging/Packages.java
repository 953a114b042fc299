package dev.cetera.lab.interop.packaging;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The packages under test: built once for all tests from the jars of the running build, or those in the directory
/// that the system property `cetera.packages` names. Thread-safe.
final class Packages {
    private static @Nullable Job build;
    private static @Nullable Job earlierBuild;

    private Packages() {}

    static synchronized Path directory() throws IOException, InterruptedException {
        var configuredDir = System.getProperty("cetera.packages");
        if (configuredDir != null) {
            return Program.repository().resolve(configuredDir);
        }
        var output = Program.repository().resolve("lab/target/packages");
        if (build == null) {
            build = startBuild(output, List.of(), "deb", "rpm", "image", "chart");
        }
        var _ = build.result();
        return output;
    }

    /// Copies a host package of the same sources, but with the time of an earlier commit, to a sandbox's directory.
    ///
    /// @return its path in the [Sandbox]
    static synchronized String copyOfEarlierCommit(String suffix, Path sharedDirectory)
            throws IOException, InterruptedException {
        var output = Program.repository().resolve("lab/target/earlier-packages");
        if (earlierBuild == null) {
            earlierBuild = startBuild(output, List.of("SOURCE_DATE_EPOCH=1780000000"), "deb", "rpm");
        }
        var _ = earlierBuild.result();
        Files.copy(file(output, suffix), sharedDirectory.resolve("earlier" + suffix));
        return "/shared/earlier" + suffix;
    }

    private static Job startBuild(Path output, List<String> variables, String... parts) throws IOException {
        var command = new ArrayList<>(List.of("env", "CETERA_BUILD=never"));
        command.addAll(variables);
        command.addAll(List.of(Program.repository().resolve("bin/package").toString(), "--output", output.toString()));
        command.addAll(List.of(parts));
        return new Job(Files.createDirectories(Program.repository().resolve("lab/target")), command);
    }

    /// Returns the file of the last build whose name has this ending.
    static Path file(String suffix) throws IOException, InterruptedException {
        return file(directory(), suffix);
    }

    private static Path file(Path directory, String suffix) throws IOException {
        return Files.readAllLines(directory.resolve("SHA256SUMS")).stream()
                .filter(line -> line.endsWith(suffix))
                .map(line -> line.substring(line.indexOf("  ") + 2))
                .findFirst()
                .map(directory::resolve)
                .orElseThrow();
    }

    /// Returns that file's path in a [Sandbox].
    static String inSandbox(String suffix) throws IOException, InterruptedException {
        return "/packages/" + file(suffix).getFileName();
    }
}

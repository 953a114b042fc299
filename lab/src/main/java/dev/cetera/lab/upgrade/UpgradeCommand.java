package dev.cetera.lab.upgrade;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.upgrade.RollingUpgrade.MixedLeader;
import dev.cetera.lab.upgrade.RollingUpgrade.Step;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab upgrade` command. Confined to the main thread.
@Command(
        name = "upgrade",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Replaces three members one by one under writes and prints the longest write gap of each run.",
        mixinStandardHelpOptions = true)
public final class UpgradeCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--from",
            required = true,
            paramLabel = "PROGRAM",
            description = "The old server, for example \"$$(bin/reference etcd-3.2)/etcd\".")
    private String from = "";

    @Option(names = "--to", paramLabel = "PROGRAM", description = "The new server (default: ${DEFAULT-VALUE}).")
    private String to = "cetera";

    @Option(
            names = "--leading",
            split = ",",
            description = "Which program leads the mixed cluster: OLD, NEW or both (default: both).")
    private MixedLeader[] leading = MixedLeader.values();

    @Option(names = "--runs", description = "Runs for each value of --leading (default: ${DEFAULT-VALUE}).")
    private int runs = 10;

    @Option(
            names = "--limit-ms",
            description = "Exit with 1 if a gap is longer, and keep that run's files (default: ${DEFAULT-VALUE}).")
    private long limitMillis = 1000;

    @Option(names = "--dir", description = "Parent of the data directories (default: the temporary directory).")
    private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

    @Override
    public Integer call() throws IOException, InterruptedException {
        var command = Objects.requireNonNull(spec).commandLine();
        if (runs < 1) {
            throw new ParameterException(command, "--runs " + runs + ": expected at least 1");
        }
        var oldProgram = withVersion("old", Program.named(from));
        var newProgram = withVersion("new", Program.named(to));
        int stalls = 0;
        for (var leader : leading) {
            for (int run = 1; run <= runs; run++) {
                var title =
                        "run " + run + ", " + (leader == MixedLeader.OLD ? oldProgram : newProgram).name() + " leading";
                var root = Files.createTempDirectory(dir, "cetera-lab-");
                List<Step> steps;
                try (var cluster = Cluster.of(root, 3)) {
                    steps = new RollingUpgrade(cluster, oldProgram, newProgram).run(leader);
                }
                stalls += report(command.getOut(), title, steps, root) ? 0 : 1;
            }
        }
        command.getOut()
                .println(stalls + " of " + leading.length * runs + " runs had a gap above " + limitMillis + " ms");
        command.getOut().flush();
        return stalls == 0 ? 0 : 1;
    }

    private static Program withVersion(String role, Program program) {
        return new Program(role + " " + program.version(), program.command(), program.environment());
    }

    /// Prints a run and deletes its files, unless it exceeded the limit.
    ///
    /// @return whether it stayed within the limit
    private boolean report(PrintWriter out, String title, List<Step> steps, Path root) throws IOException {
        var longest =
                steps.stream().map(Step::longestGap).max(Duration::compareTo).orElseThrow();
        out.println(title + ": longest gap " + longest.toMillis() + " ms");
        for (var step : steps) {
            out.println("    " + step.description());
        }
        boolean withinLimit = longest.toMillis() <= limitMillis;
        if (withinLimit) {
            Directories.delete(root);
        } else {
            out.println("    logs: " + root);
        }
        out.flush();
        return withinLimit;
    }
}

package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.kubernetes.KubernetesCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab campaign` command.
@Command(
        name = "campaign",
        description = "Runs clusters of real processes under continuous load while injecting process, network, disk"
                + " and clock faults, then checks all guarantees. Exits with 1 on a violation.",
        mixinStandardHelpOptions = true,
        subcommands = KubernetesCommand.class)
public final class CampaignCommand implements Callable<Integer> {
    @Option(names = "--minutes", description = "Total duration in minutes (default: ${DEFAULT-VALUE}).")
    private double minutes = 5;

    @Option(names = "--seed", description = "Seed of the first round; later rounds increment it (default: random).")
    private @Nullable Long seed;

    @Option(names = "--members", description = "Members per cluster, 1 to 9 (default: ${DEFAULT-VALUE}).")
    private int members = 3;

    @Option(
            names = "--server",
            description = "Server to run: cetera, etcd, or the path of a program that accepts etcd's flags (default:"
                    + " ${DEFAULT-VALUE}).")
    private String server = "cetera";

    @Option(names = "--round", description = "Seconds of fault injection per cluster (default: ${DEFAULT-VALUE}).")
    private int round = 40;

    @Option(names = "--election-timeout", description = "Election timeout in milliseconds (default: ${DEFAULT-VALUE}).")
    private long electionTimeout = 1000;

    @Option(
            names = "--without",
            split = ",",
            description = "Faults to disable: ${COMPLETION-CANDIDATES} (default: only those this machine does not"
                    + " support).")
    private Set<Settings.Capability> without = EnumSet.noneOf(Settings.Capability.class);

    @Option(names = "--keep", description = "Also keep the files of rounds that passed.")
    private boolean keep;

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws IOException, InterruptedException {
        require(minutes >= 0, "--minutes", "0 or more");
        require(members >= 1 && members <= 9, "--members", "1 to 9");
        require(round >= 1, "--round", "1 or more");
        require(electionTimeout >= 50 && electionTimeout <= 50_000, "--election-timeout", "50 to 50000");
        Program program = program();
        Path directory = Files.createTempDirectory("cetera-campaign-");
        long firstSeed = seed != null ? seed : ThreadLocalRandom.current().nextLong(1L << 40);
        try (var progress = Progress.onStandardOutput()) {
            progress.println("seed " + firstSeed + ", members in " + directory);
            var settings = new Settings(
                    program,
                    members,
                    Duration.ofMillis(Math.round(minutes * 60_000)),
                    Duration.ofSeconds(round),
                    Duration.ofMillis(electionTimeout),
                    firstSeed,
                    directory,
                    capabilities(directory, progress),
                    keep ? Settings.FileRetention.KEPT : Settings.FileRetention.DELETED);
            try {
                progress.println(Campaign.run(settings, progress));
            } catch (AssertionError failure) {
                progress.println(String.valueOf(failure.getMessage()));
                return ExitCode.SOFTWARE;
            }
        }
        if (!keep) {
            Files.delete(directory);
        }
        return ExitCode.OK;
    }

    private void require(boolean condition, String option, String expected) {
        if (!condition) {
            throw usageError(option + " must be " + expected);
        }
    }

    private ParameterException usageError(String message) {
        return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }

    /// Returns the server program with automatic builds disabled. `bin/lab` has already built it, and a restarting
    /// member must not wait for the compiler.
    private Program program() {
        Program program = Program.named(server).withEnvironment(Map.of("CETERA_BUILD", "never"));
        try {
            var _ = program.version();
        } catch (UncheckedIOException | IllegalStateException e) {
            throw usageError("--server " + server + ": " + e.getMessage());
        }
        return program;
    }

    private Set<Settings.Capability> capabilities(Path directory, Progress progress)
            throws IOException, InterruptedException {
        var capabilities = EnumSet.noneOf(Settings.Capability.class);
        if (SmallDisk.isSupported(directory)) {
            capabilities.add(Settings.Capability.DISKS);
        } else {
            progress.println("disabled: full disks (this process cannot mount file systems)");
        }
        if (!server.equals("cetera")) {
            progress.println("disabled: clock steps (libfaketime works only for Cetera)");
        } else if (FakeTimeClock.library() == null) {
            progress.println("disabled: clock steps (libfaketime is not installed; Debian has it as faketime)");
        } else {
            capabilities.add(Settings.Capability.CLOCKS);
        }
        capabilities.removeAll(without);
        return capabilities;
    }
}

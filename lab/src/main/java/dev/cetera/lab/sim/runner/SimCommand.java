package dev.cetera.lab.sim.runner;

import dev.cetera.lab.sim.event.SimulationFailure;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `bin/lab sim` command.
@Command(
        name = "sim",
        description =
                "Simulates clusters with disk, clock and network faults, seed by seed, and checks all" + " guarantees.",
        mixinStandardHelpOptions = true)
public final class SimCommand implements Callable<Integer> {
    private static final List<Integer> CLUSTER_SIZES = List.of(1, 3, 5);
    private static final long DEFAULT_SEEDS = 1000;

    /// More seeds than any run can complete.
    private static final long ALL_SEEDS = 1L << 40;

    @Option(names = "--seeds", description = "Number of seeds to run (default: 1000, or as many as --minutes allows).")
    private @Nullable Long seeds;

    @Option(names = "--minutes", description = "Start no new seed after this many minutes (default: no limit).")
    private @Nullable Double minutes;

    @Option(names = "--seed", description = "First seed (default: random).")
    private @Nullable Long seed;

    @Option(names = "--members", description = "Initial number of members (default: 1, 3 and 5 in turn).")
    private @Nullable Integer members;

    @Option(names = "--autopilot", description = "Run only the simulation of autopilot.")
    private boolean onlyAutopilot;

    @Option(names = "--evidence", description = "Directory for failure artifacts (default: ${DEFAULT-VALUE}).")
    private Path artifactsDir = Path.of("sim-evidence");

    /// Disables logging, because thousands of members would each log their startup.
    public static void disableLogging() {
        Logger.getLogger("").setLevel(Level.OFF);
    }

    @Override
    public Integer call() throws InterruptedException {
        disableLogging();
        if (members != null && members < 1) {
            System.err.println("--members " + members + ": expected at least 1");
            return 2;
        }
        if (seeds != null && seeds < 1) {
            System.err.println("--seeds " + seeds + ": expected at least 1");
            return 2;
        }
        if (minutes != null && !(minutes > 0)) {
            System.err.println("--minutes " + minutes + ": expected more than 0");
            return 2;
        }
        long firstSeed = seed != null ? seed : ThreadLocalRandom.current().nextLong(ALL_SEEDS);
        long count = seeds != null ? seeds : minutes != null ? ALL_SEEDS : DEFAULT_SEEDS;
        boolean isBounded = count < ALL_SEEDS;
        System.out.println("seeds " + firstSeed + (isBounded ? " to " + (firstSeed + count - 1) : " and on"));
        var progress = SimProgress.start(isBounded ? "of " + count + " seeds" : "seeds", isTerminal());
        var result = new Seeds(this::membersOf, onlyAutopilot, progress)
                .run(firstSeed, count, minutes == null ? Double.POSITIVE_INFINITY : minutes * 60);
        progress.stop();
        System.out.print(result.sum().table());
        System.out.printf(
                "%d seeds in %.0f s, trace %016x%n",
                result.completed(), progress.seconds(), result.sum().traceHash());
        var stuckSeed = result.stuckSeed();
        if (stuckSeed != null) {
            System.err.println(stuckSeed);
        }
        var failure = result.failure();
        if (failure != null) {
            saveArtifacts(failure);
        }
        if (stuckSeed != null || failure != null) {
            return 1;
        }
        long undecided = result.sum().count("checks", "undecided");
        System.out.println(
                "no violation found" + (undecided == 0 ? "" : "; " + undecided + " histories are undecided"));
        return 0;
    }

    /// Reports a failure and saves as much evidence as the disk allows.
    private void saveArtifacts(SimulationFailure failure) {
        System.err.println(failure.getMessage());
        var cause = failure.getCause();
        if (cause != null && !(cause instanceof AssertionError)) {
            cause.printStackTrace();
        }
        try {
            var directory = SimEvidence.write(failure, artifactsDir);
            System.err.println(
                    "the artifacts are in " + directory + "; the replay for the full trace may take minutes");
            SimEvidence.replay(failure, directory);
        } catch (IOException e) {
            System.err.println("cannot save all artifacts: " + e);
        }
        System.err.println(
                "replay it with '" + SimulationFailure.replayCommand(failure.seed(), failure.members()) + "'");
    }

    private static boolean isTerminal() {
        return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
    }

    private int membersOf(long currentSeed) {
        return members != null
                ? members
                : CLUSTER_SIZES.get((int) Math.floorMod(currentSeed, (long) CLUSTER_SIZES.size()));
    }
}

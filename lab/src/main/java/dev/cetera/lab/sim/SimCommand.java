package dev.cetera.lab.sim;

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
    private static final List<Integer> MIX = List.of(1, 3, 5);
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
    private Path evidence = Path.of("sim-evidence");

    /// Disables logging, because thousands of members would each log their startup.
    static void silence() {
        Logger.getLogger("").setLevel(Level.OFF);
    }

    @Override
    public Integer call() throws InterruptedException {
        silence();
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
        long first = seed != null ? seed : ThreadLocalRandom.current().nextLong(ALL_SEEDS);
        long count = seeds != null ? seeds : minutes != null ? ALL_SEEDS : DEFAULT_SEEDS;
        boolean counted = count < ALL_SEEDS;
        System.out.println("seeds " + first + (counted ? " to " + (first + count - 1) : " and on"));
        var progress = SimProgress.start(counted ? "of " + count + " seeds" : "seeds", isTerminal());
        var result = new Seeds(this::membersOf, onlyAutopilot, progress)
                .run(first, count, minutes == null ? Double.POSITIVE_INFINITY : minutes * 60);
        progress.stop();
        System.out.print(result.sum().table());
        System.out.printf(
                "%d seeds in %.0f s, trace %016x%n",
                result.done(), progress.seconds(), result.sum().traceHash());
        var stuck = result.stuck();
        if (stuck != null) {
            System.err.println(stuck);
        }
        var failure = result.failure();
        if (failure != null) {
            saveEvidence(failure);
        }
        if (stuck != null || failure != null) {
            return 1;
        }
        long undecided = result.sum().of("checks", "undecided");
        System.out.println(
                "no violation found" + (undecided == 0 ? "" : "; " + undecided + " histories are undecided"));
        return 0;
    }

    /// Reports a failure and saves as much evidence as the disk allows.
    private void saveEvidence(SimulationFailure failure) {
        System.err.println(failure.getMessage());
        var cause = failure.getCause();
        if (cause != null && !(cause instanceof AssertionError)) {
            cause.printStackTrace();
        }
        try {
            var where = SimEvidence.write(failure, evidence);
            System.err.println("the artifacts are in " + where + "; the replay for the full trace may take minutes");
            SimEvidence.replay(failure, where);
        } catch (IOException full) {
            System.err.println("cannot save all artifacts: " + full);
        }
        System.err.println("replay it with '" + SimulationFailure.replay(failure.seed(), failure.members()) + "'");
    }

    private static boolean isTerminal() {
        return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
    }

    private int membersOf(long one) {
        return members != null ? members : MIX.get((int) Math.floorMod(one, (long) MIX.size()));
    }
}

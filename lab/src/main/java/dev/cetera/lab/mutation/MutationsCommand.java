package dev.cetera.lab.mutation;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `bin/lab mutations` command.
@Command(
        name = "mutations",
        description = "Applies deliberate bugs to the product, one at a time, and checks that the simulation"
                + " detects each.",
        mixinStandardHelpOptions = true)
public final class MutationsCommand implements Callable<Integer> {
    private static final int BASELINE_SEEDS = 20;
    private static final int MAX_MESSAGE_LENGTH = 200;
    private static final String NAME_FORMAT = "%-62s";
    private static final String RESULT_FORMAT = " %5s %6s  %s%n";
    private static final String ROW_FORMAT = NAME_FORMAT + RESULT_FORMAT;

    @Option(
            names = "--only",
            description = "Run only the mutations in this area (historic, raft, log, catch-up, bolt, store, index,"
                    + " transfer, lease, auth, watch, node, autopilot) or whose name contains this text.",
            paramLabel = "NAME")
    private @Nullable String only;

    @Option(names = "--seeds", description = "Maximum seeds per mutation (default: each mutation's own limit).")
    private @Nullable Integer seeds;

    @Option(names = "--list", description = "List the mutations without running them.")
    private boolean list;

    @Override
    public Integer call() throws InterruptedException {
        var selected = Mutations.all().stream().filter(this::isSelected).toList();
        if (selected.isEmpty()) {
            System.err.println(
                    "--only: there is no area and no mutation with '" + only + "' in its name; --list shows all");
            return CommandLine.ExitCode.USAGE;
        }
        if (seeds != null && seeds < 1) {
            System.err.println("--seeds: " + seeds + " is invalid; expected at least 1");
            return CommandLine.ExitCode.USAGE;
        }
        if (list) {
            selected.forEach(mutation -> System.out.println(mutation + "\n    " + mutation.description()));
            return CommandLine.ExitCode.OK;
        }
        Logger.getLogger("").setLevel(Level.OFF);
        return runAll(selected);
    }

    private boolean isSelected(Mutation mutation) {
        return only == null || mutation.area().equals(only) || mutation.name().contains(only);
    }

    private int runAll(List<Mutation> selected) throws InterruptedException {
        System.out.printf(ROW_FORMAT, "mutation", "seeds", "time", "noticed by");
        var failedNames = new ArrayList<String>();
        // The unmutated baseline runs only with the full list, because it is slow and irrelevant to a single mutation.
        for (int members : only == null ? new int[] {1, 3} : new int[0]) {
            var name = "none, with " + members + (members == 1 ? " member" : " members");
            if (runAndPrint(name, () -> Trial.baseline(members, BASELINE_SEEDS))) {
                failedNames.add(name);
            }
        }
        for (var mutation : selected) {
            int maxSeeds = seeds != null ? seeds : mutation.maxSeeds();
            if (!runAndPrint(mutation.name(), () -> Trial.of(mutation, maxSeeds))) {
                failedNames.add(mutation.name());
            }
        }
        System.out.println(selected.size() + " mutations"
                + (failedNames.isEmpty()
                        ? ", all detected"
                        : "; unexpected results: " + String.join(", ", failedNames)));
        return failedNames.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private interface TrialTask {
        Trial.Result run() throws InterruptedException;
    }

    /// Prints one row: the name before the trial runs, and the result afterward.
    ///
    /// @return whether the trial detected the expected failure
    private static boolean runAndPrint(String name, TrialTask task) throws InterruptedException {
        System.out.printf(NAME_FORMAT, name);
        System.out.flush();
        try {
            var result = task.run();
            var otherFailures =
                    result.otherFailures() > 0 ? " (%d other failures)".formatted(result.otherFailures()) : "";
            System.out.printf(
                    RESULT_FORMAT,
                    result.isDetected() ? result.seed() + 1 : "-",
                    result.elapsedNanos() / 1_000_000_000 + " s",
                    summarizeFailure(result) + otherFailures);
            return result.isDetected();
        } catch (MutationException e) {
            System.out.printf(RESULT_FORMAT, "-", "-", e.getMessage());
            return false;
        }
    }

    private static String summarizeFailure(Trial.Result result) {
        var message = result.failureMessage();
        if (message == null) {
            return "not detected";
        }
        var line = message.lines().findFirst().orElse("").replaceFirst("^(\\w+\\.)*(AssertionError|Violation): ", "");
        return line.length() > MAX_MESSAGE_LENGTH ? line.substring(0, MAX_MESSAGE_LENGTH) + "..." : line;
    }
}

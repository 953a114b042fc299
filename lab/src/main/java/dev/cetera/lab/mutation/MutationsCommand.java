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
    private static final String NAME = "%-62s";
    private static final String REST = " %5s %6s  %s%n";
    private static final String ROW = NAME + REST;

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
        var chosen = Mutations.all().stream().filter(this::isChosen).toList();
        if (chosen.isEmpty()) {
            System.err.println(
                    "--only: there is no area and no mutation with '" + only + "' in its name; --list shows all");
            return CommandLine.ExitCode.USAGE;
        }
        if (seeds != null && seeds < 1) {
            System.err.println("--seeds: " + seeds + " is invalid; expected at least 1");
            return CommandLine.ExitCode.USAGE;
        }
        if (list) {
            chosen.forEach(mutation -> System.out.println(mutation + "\n    " + mutation.story()));
            return CommandLine.ExitCode.OK;
        }
        Logger.getLogger("").setLevel(Level.OFF);
        return runAll(chosen);
    }

    private boolean isChosen(Mutation mutation) {
        return only == null || mutation.area().equals(only) || mutation.name().contains(only);
    }

    private int runAll(List<Mutation> chosen) throws InterruptedException {
        System.out.printf(ROW, "mutation", "seeds", "time", "noticed by");
        var failed = new ArrayList<String>();
        // The unmutated baseline runs only with the full list, because it is slow and irrelevant to a single mutation.
        for (int members : only == null ? new int[] {1, 3} : new int[0]) {
            var name = "none, with " + members + (members == 1 ? " member" : " members");
            if (runAndPrint(name, () -> Trial.unchanged(members, BASELINE_SEEDS))) {
                failed.add(name);
            }
        }
        for (var mutation : chosen) {
            int maxSeeds = seeds != null ? seeds : mutation.seeds();
            if (!runAndPrint(mutation.name(), () -> Trial.of(mutation, maxSeeds))) {
                failed.add(mutation.name());
            }
        }
        System.out.println(chosen.size() + " mutations"
                + (failed.isEmpty() ? ", all detected" : "; unexpected results: " + String.join(", ", failed)));
        return failed.isEmpty() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private interface Work {
        Trial.Result run() throws InterruptedException;
    }

    /// Prints one row: the name before the trial runs, and the result afterward.
    ///
    /// @return whether the trial detected the expected failure
    private static boolean runAndPrint(String name, Work work) throws InterruptedException {
        System.out.printf(NAME, name);
        System.out.flush();
        try {
            var result = work.run();
            var others = result.others() > 0 ? " (%d other failures)".formatted(result.others()) : "";
            System.out.printf(
                    REST,
                    result.isNoticed() ? result.seed() + 1 : "-",
                    result.nanos() / 1_000_000_000 + " s",
                    complaint(result) + others);
            return result.isNoticed();
        } catch (MutationException invalid) {
            System.out.printf(REST, "-", "-", invalid.getMessage());
            return false;
        }
    }

    private static String complaint(Trial.Result result) {
        var complaint = result.complaint();
        if (complaint == null) {
            return "not detected";
        }
        var line = complaint.lines().findFirst().orElse("").replaceFirst("^(\\w+\\.)*(AssertionError|Violation): ", "");
        return line.length() > MAX_MESSAGE_LENGTH ? line.substring(0, MAX_MESSAGE_LENGTH) + "..." : line;
    }
}

package dev.cetera.lab.failover;

import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Throwables;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.failover.Scenario.Auth;
import dev.cetera.lab.failover.Scenario.Length;
import dev.cetera.lab.failover.Scenario.Tokens;
import dev.cetera.lab.failover.Scenario.Variant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `bin/lab failover check` command. Its options do not change once it runs.
@Command(
        name = "check",
        sortOptions = false,
        mixinStandardHelpOptions = true,
        description = "Runs fault scenarios on Cetera and on etcd 3.7, and fails if a client fares worse with Cetera."
                + " Disk faults need root and strace.")
final class CheckCommand implements Callable<Integer> {
    private static final String OVERRIDES = "Overrides the seed's choice: ${COMPLETION-CANDIDATES}.";

    @Option(
            names = {"--seeds", "--seed"},
            split = ",",
            paramLabel = "N[-M]",
            description = "Seeds to run (default: the set that covers every pair of values).")
    private List<String> seeds = new ArrayList<>();

    @Option(names = "--list", description = "Prints the scenarios without running them.")
    private boolean list;

    @Option(names = "--parallel", description = "Scenarios at a time (default: ${DEFAULT-VALUE}).")
    private int parallel = 1;

    @Option(
            names = "--runs",
            description = "An outcome fails if it is worse in this many runs in a row (default: ${DEFAULT-VALUE}).")
    private int runs = 3;

    @Option(
            names = "--cetera",
            paramLabel = "PROGRAM",
            description = "The program under test; etcd-3.7 shows false alarms (default: ${DEFAULT-VALUE}).")
    private String cetera = "cetera";

    @Option(names = "--dir", description = "Parent of the logs and data (default: the system's temporary directory).")
    private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(names = "--keep", description = "Keeps the logs of scenarios that pass, too.")
    private boolean keep;

    @Option(names = "--voters", description = "Overrides the seed's number of voters.")
    private @Nullable Integer voters;

    @Option(names = "--variant", description = OVERRIDES)
    private @Nullable Variant variant;

    @Option(names = "--auth", description = OVERRIDES)
    private @Nullable Auth auth;

    @Option(names = "--tokens", description = OVERRIDES)
    private @Nullable Tokens tokens;

    @Option(names = "--fault", description = OVERRIDES)
    private @Nullable MemberFault fault;

    @Option(names = "--length", description = OVERRIDES)
    private @Nullable Length length;

    @Option(names = "--clients", split = ",", description = "Of: ${COMPLETION-CANDIDATES} (default: all).")
    private Set<Route.ClientKind> clients = EnumSet.allOf(Route.ClientKind.class);

    @Option(names = "--paths", split = ",", description = "Of: ${COMPLETION-CANDIDATES} (default: all).")
    private Set<Route.PathKind> paths = EnumSet.allOf(Route.PathKind.class);

    @Option(
            names = "--all-routes",
            description = "Runs each client on each path, in batches. Leaving out any client or path implies it.")
    private boolean allRoutes;

    @Override
    public Integer call() throws InterruptedException, ExecutionException {
        if (parallel < 1 || runs < 1 || !seeds.stream().allMatch(range -> range.matches("\\d{1,6}(-\\d{1,6})?"))) {
            System.err.println("expected --parallel and --runs of at least 1, and --seeds such as 0,4-7");
            return 2;
        }
        var program = Program.named(cetera).savingCpu();
        boolean isCrossProduct = allRoutes
                || clients.size() < Route.ClientKind.values().length
                || paths.size() < Route.PathKind.values().length;
        var comparisons = new LinkedHashMap<Integer, Comparison>();
        for (int seed : selectedSeeds().toArray()) {
            var scenario = withOverrides(Scenarios.of(seed));
            var routes = (isCrossProduct ? scenario.routes() : scenario.coveringRoutes())
                    .stream()
                            .filter(route -> clients.contains(route.client()) && paths.contains(route.path()))
                            .toList();
            if (!scenario.isValid() || routes.isEmpty()) {
                System.err.println("seed " + seed + " is incompatible with the options: " + scenario);
                return 2;
            }
            comparisons.put(seed, new Comparison(scenario, routes, program));
        }
        if (list) {
            comparisons.forEach(
                    (seed, comparison) -> System.out.println("--seed " + seed + " " + comparison.scenario()));
            return 0;
        }
        return checkAll(comparisons);
    }

    private IntStream selectedSeeds() {
        if (seeds.isEmpty()) {
            return IntStream.range(0, Scenarios.COVERING_SET.size());
        }
        return seeds.stream()
                .map(range -> Stream.of(range.split("-", 2))
                        .mapToInt(Integer::parseInt)
                        .summaryStatistics())
                .flatMapToInt(range -> IntStream.rangeClosed(range.getMin(), range.getMax()));
    }

    private Scenario withOverrides(Scenario seeded) {
        return new Scenario(
                requireNonNullElse(voters, seeded.voters()),
                requireNonNullElse(variant, seeded.variant()),
                requireNonNullElse(auth, seeded.auth()),
                requireNonNullElse(tokens, seeded.tokens()),
                requireNonNullElse(fault, seeded.fault()),
                requireNonNullElse(length, seeded.length()));
    }

    private int checkAll(Map<Integer, Comparison> comparisons) throws InterruptedException, ExecutionException {
        var statuses = new LinkedHashMap<Integer, Future<Status>>();
        try (var threads = Executors.newFixedThreadPool(parallel)) {
            comparisons.forEach(
                    (seed, comparison) -> statuses.put(seed, threads.submit(() -> check(seed, comparison))));
        }
        var summary = new TreeMap<Status, List<Integer>>();
        for (var entry : statuses.entrySet()) {
            summary.computeIfAbsent(entry.getValue().get(), _ -> new ArrayList<>())
                    .add(entry.getKey());
        }
        summary.forEach((status, matching) -> System.out.println(matching.size() + " " + status + ": " + matching));
        return switch (summary.lastKey()) {
            case PASSED -> 0;
            case INCOMPLETE -> 3;
            case FAILED -> 1;
        };
    }

    private Status check(int seed, Comparison comparison) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        var directory = Files.createTempDirectory(Files.createDirectories(dir), "cetera-failover-" + seed + "-");
        var statuses = EnumSet.noneOf(Status.class);
        var details = new StringBuilder();
        var firstRuns = new ArrayList<Verdict.Run>();
        var batches = Route.batches(comparison.routes());
        for (int i = 0; i < batches.size(); i++) {
            var batch = new Comparison(comparison.scenario(), batches.get(i), comparison.cetera());
            var name = "batch-" + (i + 1);
            details.append("  %s: %s%n".formatted(name, batch.routes()));
            try {
                var verdict = batch.run(runs, Files.createDirectory(directory.resolve(name)));
                statuses.add(verdict.alwaysWorse().isEmpty() ? Status.PASSED : Status.FAILED);
                details.append(verdict.report());
                firstRuns.add(verdict.runs().getFirst());
            } catch (ExecutionException e) {
                statuses.add(Status.INCOMPLETE);
                details.append(Throwables.getStackTraceAsString(e));
            }
        }
        if (comparison.scenario().measuresGains() && !firstRuns.isEmpty()) {
            details.append(GainTable.format(firstRuns));
        }
        var status = Collections.max(statuses);
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        var report = "%s in %d s: --seed %d %s%n%s".formatted(status, seconds, seed, comparison.scenario(), details);
        if (status == Status.PASSED && !keep) {
            Directories.delete(directory);
        } else {
            Files.writeString(directory.resolve("report.txt"), report);
            report += "  logs: " + directory + "\n";
        }
        System.out.print(report);
        return status;
    }

    /// In the order of severity.
    private enum Status {
        PASSED,
        INCOMPLETE,
        FAILED
    }
}

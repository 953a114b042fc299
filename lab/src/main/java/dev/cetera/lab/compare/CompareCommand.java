package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.ServerOptions;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `bin/lab compare`: runs each suite on each server, on fresh clusters. Confined to the calling thread.
@Command(
        name = "compare",
        sortOptions = false,
        usageHelpWidth = 110,
        description = {
            "Measures the steady state, startup, puts and gets, a delayed network, Kubernetes, the command line and"
                    + " bulk jobs, with load from etcd's Go client. Prints medians and ranges as a Markdown table.",
            "The suite recipes compares Cetera's Java client with Curator on ZooKeeper. Its table has means."
        },
        mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            paramLabel = "SUITE",
            description = "Any of ${COMPLETION-CANDIDATES} (default: all but leases, which needs root).")
    private List<Suite> suites = new ArrayList<>();

    @Mixin
    private ServerOptions serverOptions;

    @Option(
            names = "--baseline",
            paramLabel = "PATH",
            description = "A further server to compare with, such as bin/etcd of an earlier package.")
    private @Nullable Path baseline;

    @Option(
            names = "--from",
            paramLabel = "PROGRAM",
            description = "The server with which leases and one-restart begin (default: ${DEFAULT-VALUE}).")
    private String from = "etcd-3.7";

    @Option(
            names = "--rounds",
            description = "Runs per suite and server; the servers take turns (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(
            names = "--scale",
            description = "Factor for request counts and durations, to try the command quickly; the names of the"
                    + " figures assume 1 (default: ${DEFAULT-VALUE}).")
    private double scale = 1;

    @Option(names = "--plot", paramLabel = "FILE.svg", description = "Also plot the CPU time per request to this file.")
    private @Nullable Path plot;

    @Mixin
    private RecipesOptions recipesOptions = new RecipesOptions();

    public CompareCommand() {
        this(new ServerOptions());
    }

    CompareCommand(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (rounds < 1) {
            throw new ParameterException(commandLine, "--rounds " + rounds + ": expected at least 1");
        }
        if (!(scale > 0)) {
            throw new ParameterException(commandLine, "--scale " + scale + ": expected more than 0");
        }
        recipesOptions.validate(commandLine);
        var servers = new ArrayList<>(serverOptions.programs());
        if (baseline != null) {
            if (!Files.isRegularFile(baseline) || !Files.isExecutable(baseline)) {
                throw new ParameterException(commandLine, "--baseline " + baseline + ": expected a program");
            }
            servers.add(
                    new Program("baseline", List.of(baseline.toAbsolutePath().toString()), Map.of()));
        }
        var programs = servers.stream()
                .map(program -> program.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "latest")))
                .toList();
        var names = programs.stream().map(Program::name).toList();
        var results = new Results(names, commandLine.getErr());
        var recipes = new Results(
                Stream.concat(names.stream(), Stream.of(RecipesSuite.CURATOR)).toList(), commandLine.getErr());
        for (var suite : suites.isEmpty() ? Suite.all() : suites) {
            if (suite == Suite.RECIPES) {
                // With the default release, as users start them.
                new RecipesSuite(serverOptions, recipesOptions, rounds, scale, recipes).measure(servers);
                continue;
            }
            for (int round = 0; round < rounds; round++) {
                var order = new ArrayList<>(programs);
                // In COMPILED, the first server determines the load of etcd.
                Collections.rotate(order, suite == Suite.COMPILED ? 0 : -round);
                runRound(suite, order, results);
            }
        }
        var tables = Stream.of(results.figures(), recipes.figures())
                .filter(figures -> !figures.isEmpty())
                .map(Figures::table);
        commandLine.getOut().print(tables.collect(Collectors.joining("\n")));
        commandLine.getOut().flush();
        if (plot != null) {
            Files.writeString(plot, results.curves().svg());
        }
        return 0;
    }

    private void runRound(Suite suite, List<Program> programs, Results results)
            throws IOException, InterruptedException {
        var runs = programs.stream()
                .<Callable<Program>>map(program -> () -> {
                    run(suite, program, results);
                    return program;
                })
                .toList();
        try (var threads = Executors.newFixedThreadPool(suite.runsServersTogether() ? programs.size() : 1)) {
            for (var run : threads.invokeAll(runs)) {
                var _ = run.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(suite + " failed: " + e.getCause(), e);
        }
    }

    /// Starts all members, and returns the seconds until they are healthy.
    private static double start(Cluster cluster, Program program) throws IOException {
        try (var probe = new GoLoad(cluster)) {
            long startNanos = System.nanoTime();
            for (var member : cluster.members()) {
                member.launch(program);
            }
            probe.awaitHealthy();
            return (System.nanoTime() - startNanos) / 1e9;
        }
    }

    private void run(Suite suite, Program program, Results results) throws IOException, InterruptedException {
        ServerOptions.ClusterAction measurement = cluster -> {
            double startSeconds = start(cluster, suite.isUpgrade() ? Program.named(from) : program);
            Objects.requireNonNull(suite.measurement)
                    .measure(new Run(suite.title, program, cluster, startSeconds, scale, results));
        };
        switch (suite.links) {
            case PLAINTEXT -> serverOptions.withNewCluster(suite.members, measurement);
            case DELAYED -> serverOptions.withNewDelayedCluster(suite.members, ROUND_TRIP, measurement);
            case MUTUAL_TLS -> serverOptions.withNewTlsCluster(suite.members, measurement);
        }
    }
}

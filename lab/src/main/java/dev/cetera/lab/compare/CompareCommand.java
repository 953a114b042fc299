package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.ServerOptions;
import dev.cetera.lab.stats.Figures;
import dev.cetera.lab.stats.Figures.Figure;
import dev.cetera.lab.stats.RatioPlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `bin/lab compare`: runs each suite on both servers in turn, on fresh clusters. Confined to the calling thread.
@Command(
        name = "compare",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures a steady load, startup, cold and warm requests, large requests, a delayed network, TLS,"
                + " Kubernetes and the command line, with load from"
                + " etcd's Go client. Prints medians and ranges as a Markdown table.",
        mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(paramLabel = "SUITE", description = "Any of ${COMPLETION-CANDIDATES} (default: all).")
    private List<Suite> suites = new ArrayList<>();

    @Mixin
    private ServerOptions serverOptions;

    @Option(
            names = "--rounds",
            description = "Runs per suite and server; the servers alternate going first (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(
            names = "--scale",
            description = "Factor for request counts and durations, to try the command quickly; the names of the"
                    + " figures assume 1 (default: ${DEFAULT-VALUE}).")
    private double scale = 1;

    @Option(names = "--plot", paramLabel = "FILE.svg", description = "Also plot the ratios to this file.")
    private @Nullable Path plot;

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
        var programs = serverOptions.programs().stream()
                .map(program -> program.withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "latest")))
                .toList();
        var names = programs.stream().map(Program::name).toList();
        var figures = new Figures(names);
        for (var suite : suites.isEmpty() ? Suite.all() : suites) {
            for (int round = 0; round < rounds; round++) {
                for (var program : round % 2 == 0 ? programs : programs.reversed()) {
                    run(suite, program, (figure, value) -> {
                        var titled = new Figure(suite.title + ": " + figure.name(), figure.better());
                        figures.add(titled, program.name(), value);
                        commandLine
                                .getErr()
                                .printf(Locale.ROOT, "%s, %s: %.3f%n", program.name(), titled.name(), value);
                    });
                }
            }
        }
        commandLine.getOut().print(figures.table());
        commandLine.getOut().flush();
        if (plot != null) {
            var caption = String.join(" divided by ", names) + ", logarithmic; a bar to the right favours the first";
            Files.writeString(plot, RatioPlot.svg(caption, figures));
        }
        return 0;
    }

    private void run(Suite suite, Program program, ObjDoubleConsumer<Figure> results)
            throws IOException, InterruptedException {
        ServerOptions.ClusterAction measurement = cluster -> {
            long startNanos = System.nanoTime();
            cluster.start(Collections.nCopies(suite.members, program));
            double startSeconds = (System.nanoTime() - startNanos) / 1e9;
            suite.measurement.measure(new Run(program, cluster, startSeconds, scale, results));
        };
        switch (suite.links) {
            case PLAINTEXT -> serverOptions.withNewCluster(suite.members, measurement);
            case DELAYED -> serverOptions.withNewDelayedCluster(suite.members, ROUND_TRIP, measurement);
            case MUTUAL_TLS -> serverOptions.withNewTlsCluster(suite.members, measurement);
        }
    }
}

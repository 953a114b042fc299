package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.Trial.Target;
import dev.cetera.lab.stats.RatioPlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `bin/lab bench` command, which runs workloads against servers and reports the results.
@Command(
        name = "bench",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures a server's throughput, latency, CPU time per operation and memory under load."
                + " Without --endpoints, starts bin/cetera on a fresh data directory; with --against, also runs"
                + " the same load on a second server, in turn. Writes keys to the server under test. Prints each"
                + " row as it is measured (and writes it to --csv), then a table of the main figures.",
        footerHeading = "%nWorkloads (default: all, plus put@1, put@100, put@16000):%n",
        modelTransformer = Bench.WorkloadList.class,
        mixinStandardHelpOptions = true,
        version = "Cetera lab 0.1.0")
public final class Bench implements Callable<Integer> {
    /// The divisor of the warm-up time for every workload after a server's first, when the server is already partly
    /// warm.
    private static final int WARM_UP_DIVISOR = 3;

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            paramLabel = "WORKLOAD",
            description = "Workloads to run; see below. put@16000 runs put with 16000 clients.")
    private List<String> workloads = new ArrayList<>();

    @Option(
            names = "--endpoints",
            split = ",",
            paramLabel = "URL",
            description = "Endpoints of servers that are already running.")
    private List<String> endpoints = new ArrayList<>();

    @Option(names = "--pid", description = "Process ID of the server at --endpoints, to measure its CPU and memory.")
    private @Nullable Long pid;

    @Mixin
    private ServerOptions serverOptions;

    @Option(
            names = "--rounds",
            description = "Number of rounds, each on fresh data; the servers alternate going first. The table"
                    + " has their medians and ranges (default: ${DEFAULT-VALUE}).")
    private int rounds = 1;

    @Option(
            names = "--clients",
            description = "Number of clients, each with one request in flight (default: ${DEFAULT-VALUE}).")
    private int clients = 1000;

    @Option(
            names = {"--connections", "--conns"},
            description = "Number of connections shared by the clients (default: ${DEFAULT-VALUE}).")
    private int connections = 100;

    @Option(names = "--total", description = "Requests per workload, instead of a duration; skips the warm-up.")
    private long totalRequests;

    @Option(
            names = "--duration",
            paramLabel = "SECONDS",
            description = "Measurement time per workload (default: ${DEFAULT-VALUE}).")
    private double durationSeconds = 4;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            description = "Warm-up before a server's first workload, for JIT compilation; later workloads get a third"
                    + " of it (default: ${DEFAULT-VALUE}).")
    private double warmUpSeconds = 9;

    @Option(
            names = "--rate",
            description = "Total requests per second, with latency measured from each request's scheduled time (0:"
                    + " unlimited).")
    private long rate;

    @Option(
            names = "--members",
            description = "Members in the started cluster, all on this machine (default: ${DEFAULT-VALUE}).")
    private int members = 1;

    @Option(names = "--tls", description = "Use mutual TLS for clients and peers, with RSA keys of 2,048 bits.")
    private boolean tls;

    @Option(
            names = "--cold",
            description = "With --total, measure from the first request after the start: do not write the keys first.")
    private boolean cold;

    @Mixin
    private DatasetOptions datasetOptions = new DatasetOptions(100_000);

    @Option(
            names = "--list-keys",
            description = "Keys per response in the list-* workloads (default: ${DEFAULT-VALUE}).")
    private int listKeys = 1000;

    @Option(names = "--watchers", description = "Watchers in the watch-* workloads (default: ${DEFAULT-VALUE}).")
    private int watchers = 10_000;

    @Option(
            names = "--history",
            description = "Revisions by which the watchers of watch-catchup start behind (default: ${DEFAULT-VALUE}).")
    private int history = 500_000;

    @Option(names = "--seed", description = "Random seed for key selection (default: ${DEFAULT-VALUE}).")
    private long seed = 1;

    @Option(names = "--csv", paramLabel = "FILE", description = "Also write the results to this CSV file.")
    private @Nullable Path csv;

    @Option(
            names = "--plot",
            paramLabel = "FILE.svg",
            description = "With --against, also plot the ratios to this file.")
    private @Nullable Path plot;

    private final Progress progress = Progress.onStandardError();

    public Bench() {
        this(new ServerOptions());
    }

    Bench(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    /// Lists the workloads at the end of the help.
    static final class WorkloadList implements IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec spec) {
            spec.usageMessage()
                    .footer(Stream.of(Workload.values())
                            .map(workload -> String.format(
                                            Locale.ROOT, "  %-20s %s", workload.title(), workload.description())
                                    .replace("%", "%%"))
                            .toArray(String[]::new));
            return spec;
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Settings settings;
        List<Row> rows;
        List<Program> programs;
        try {
            settings = settings();
            Settings base = settings;
            rows = workloads.isEmpty()
                    ? Row.all(base)
                    : workloads.stream().map(title -> Row.of(title, base)).toList();
            endpoints.forEach(Connections::parse);
            validateOptions();
            programs = serverOptions.programs();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), e.getMessage(), e);
        }
        String caption = caption(settings);
        progress.println(caption);
        progress.println(Report.header().stripTrailing());
        var trial = new Trial(settings, progress);
        Results results = new Results();
        if (endpoints.isEmpty()) {
            for (int round = 0; round < rounds; round++) {
                for (Program program : round % 2 == 0 ? programs : programs.reversed()) {
                    runOnNewCluster(program, trial, rows, results);
                }
            }
        } else {
            var target = new Target("server", endpoints, pid == null ? List.of() : List.of(pid));
            runAll(target, trial, rows, results);
        }
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        var figures = Report.figures(results.rounds);
        out.print(figures.table() + Report.errors(results.inOrder()));
        out.flush();
        if (plot != null) {
            Files.writeString(plot, RatioPlot.svg(caption, figures));
        }
        return results.inOrder().stream().allMatch(result -> result.errorCount() == 0) ? 0 : 1;
    }

    private void validateOptions() {
        if (!endpoints.isEmpty() && serverOptions.hasSecondServer()) {
            throw new IllegalArgumentException(
                    "--against starts both servers itself; it cannot be used with --endpoints");
        }
        if (!endpoints.isEmpty() && tls) {
            throw new IllegalArgumentException(
                    "--tls generates the server's certificates; it cannot be used with --endpoints");
        }
        if (plot != null && !serverOptions.hasSecondServer()) {
            throw new IllegalArgumentException("--plot: expected --against as well");
        }
        if (cold && totalRequests == 0) {
            throw new IllegalArgumentException("--cold: expected --total as well");
        }
        if (members < 1) {
            throw new IllegalArgumentException("--members " + members + ": expected at least 1");
        }
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds " + rounds + ": expected at least 1");
        }
        if (pid != null && ProcessHandle.of(pid).isEmpty()) {
            throw new IllegalArgumentException("--pid " + pid + ": there is no such process");
        }
    }

    private Settings settings() {
        return new Settings(
                clients,
                Math.min(connections, clients),
                totalRequests,
                Duration.ofMillis(Math.round(durationSeconds * 1000)),
                Duration.ofMillis(Math.round(warmUpSeconds * 1000)),
                rate,
                datasetOptions.keySize(),
                datasetOptions.valueSize(),
                datasetOptions.keys(),
                listKeys,
                watchers,
                history,
                seed);
    }

    /// Returns a description of the parameters and the machine that the results depend on.
    private String caption(Settings settings) throws IOException {
        String location = endpoints.isEmpty()
                ? "data on " + Files.getFileStore(serverOptions.dir()).type()
                : "servers " + String.join(",", endpoints);
        return String.format(
                Locale.ROOT,
                "%d clients on %d %sconnections, %d-byte keys, %d-byte values, %d keys, %s; %s; %d processors, %s %s",
                settings.clients(),
                settings.connections(),
                tls ? "TLS " : "",
                settings.keySize(),
                settings.valueSize(),
                settings.keys(),
                totalRequests > 0
                        ? totalRequests + " requests"
                        : durationSeconds + " s after " + warmUpSeconds + " s of warm-up, a third of it later",
                location,
                Runtime.getRuntime().availableProcessors(),
                System.getProperty("os.name"),
                System.getProperty("os.version"));
    }

    private void runOnNewCluster(Program program, Trial trial, List<Row> rows, Results results)
            throws IOException, InterruptedException {
        ServerOptions.ClusterAction benchmark = cluster -> {
            cluster.start(Collections.nCopies(members, program));
            var target = new Target(
                    program.name(),
                    cluster.members().stream().map(Member::endpoint).toList(),
                    cluster.members().stream().map(Member::pid).toList(),
                    cluster.tls());
            runAll(target, trial, rows, results);
        };
        if (tls) {
            serverOptions.withNewTlsCluster(members, benchmark);
        } else {
            serverOptions.withNewCluster(members, benchmark);
        }
    }

    private void runAll(Target target, Trial trial, List<Row> rows, Results results)
            throws IOException, InterruptedException {
        if (!cold) {
            trial.fill(target);
        }
        Duration warmUp = rows.getFirst().settings().warmUp();
        for (Row row : rows) {
            Result result = trial.run(target, row, warmUp);
            warmUp = row.settings().warmUp().dividedBy(WARM_UP_DIVISOR);
            results.add(result);
            // Print and save each result immediately, so that an interrupted run keeps its results so far.
            progress.println(Report.row(result).stripTrailing());
            if (csv != null) {
                Report.writeCsv(csv, results.inOrder());
            }
        }
    }

    /// The key by which the rounds of one server and workload are merged.
    private record Key(String server, String workload) {}

    private static final class Results {
        private final Map<Key, Result> byKey = new LinkedHashMap<>();
        private final List<Result> rounds = new ArrayList<>();

        void add(Result result) {
            rounds.add(result);
            byKey.merge(new Key(result.server(), result.workload()), result, Result::merge);
        }

        List<Result> inOrder() {
            return List.copyOf(byKey.values());
        }
    }
}

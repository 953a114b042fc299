package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The `bin/lab footprint` command, which measures one member's resource use and startup time.
@Command(
        name = "footprint",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures one member's startup time, memory and disk use: empty, loaded, with watchers and"
                + " after overwrites.",
        mixinStandardHelpOptions = true)
public final class Footprint implements Callable<Integer> {
    /// The field index in a block device's `stat` file.
    private static final int SECTORS_WRITTEN = 6;

    /// The unit of the kernel's sector counts, regardless of the device's sector size.
    private static final int SECTOR_BYTES = 512;

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions serverOptions;

    @Mixin
    private DatasetOptions datasetOptions = new DatasetOptions(1_000_000);

    @Option(
            names = "--overwrites",
            description = "Number of overwriting puts, with ten compactions in between; 0 skips them (default:"
                    + " ${DEFAULT-VALUE}).")
    private int overwrites = 1_000_000;

    @Option(names = "--watchers", description = "Number of watchers, one key each (default: ${DEFAULT-VALUE}).")
    private int watchers = 10_000;

    @Option(names = "--sockets", description = "Number of idle connections (default: ${DEFAULT-VALUE}).")
    private int sockets = 10_000;

    @Option(
            names = "--log-entries",
            description = "Puts just before the member is killed, as many as occur between two snapshots (default:"
                    + " ${DEFAULT-VALUE}).")
    private int logEntries = 100_000;

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            description = "Delay before measuring memory, for garbage collection and page write-back (default:"
                    + " ${DEFAULT-VALUE}).")
    private double settle = 5;

    private final Progress progress = Progress.onStandardError();

    public Footprint() {
        this(new ServerOptions());
    }

    Footprint(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var figures = new LinkedHashMap<String, List<Double>>();
        List<Program> programs = serverOptions.programs();
        for (Program program : programs) {
            serverOptions.fresh(1, cluster -> new Measurement(program, cluster, figures).run());
        }
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        out.print(table(programs, figures));
        out.flush();
        return 0;
    }

    /// The measurement of one server.
    private final class Measurement {
        private final Program program;
        private final Member member;
        private final Map<String, List<Double>> figures;
        private final Settings writing;

        Measurement(Program program, Cluster cluster, Map<String, List<Double>> figures) {
            this.program = program;
            this.member = cluster.member(0);
            this.figures = figures;
            this.writing = Settings.plain(datasetOptions, Math.max(1, overwrites / 10));
        }

        void run() throws IOException, InterruptedException {
            empty();
            full();
            if (overwrites > 0) {
                overwritten();
            }
            withWatchers();
            withIdleConnections();
            killed();
        }

        private void empty() throws IOException, InterruptedException {
            addFigure("start with nothing, s", secondsToServing());
            Stopwatch.pass(settle);
            addMemoryFigure("memory with nothing, MB");
        }

        private void full() throws IOException, InterruptedException {
            println("writes " + datasetOptions.keys() + " keys");
            new Trial(writing, progress).fill(target());
            Stopwatch.pass(settle);
            addMemoryFigure("memory with the keys, MB");
            addFigure("file with the keys, MB", databaseBytes() / 1e6);
            addFigure("  end, s", Stopwatch.seconds(member::terminate));
            addFigure("  start with the keys, s", secondsToServing());
            Stopwatch.pass(settle);
            addMemoryFigure("  memory after that start, MB");
        }

        private void overwritten() throws IOException, InterruptedException {
            println("overwrites them");
            long written = writtenBytes();
            long before = ProcessFigures.of(member.pid()).cpuNanos();
            try (var connections = new Connections(target().endpoints(), 100)) {
                for (int i = 0; i < 10; i++) {
                    CatchUpLoad.write(writing, connections);
                    Pauses.compact(connections.channel(0));
                }
            }
            double puts = 10.0 * writing.history();
            addFigure("written to disk per put, bytes", (writtenBytes() - written) / puts);
            addFigure("processor per put, us", (ProcessFigures.of(member.pid()).cpuNanos() - before) / 1e3 / puts);
            Stopwatch.pass(settle);
            addMemoryFigure("memory after the overwrites, MB");
            addFigure("file after the overwrites, MB", databaseBytes() / 1e6);
        }

        private void withWatchers() throws IOException {
            println("is watched by " + watchers);
            try (var scheduler = Meter.timer();
                    var connections = new Connections(target().endpoints(), 100);
                    var _ = new WatchLoad(
                            writing,
                            connections,
                            new Meter(0, scheduler),
                            Math.min(watchers, datasetOptions.keys()),
                            1,
                            1)) {
                addMemoryFigure("memory with watchers, MB");
                scheduler.shutdownNow();
            }
        }

        private void withIdleConnections() throws IOException {
            int clients = Sockets.capByFileLimit(sockets, progress);
            println("is connected to by " + clients + " who say nothing");
            try (var _ = new Sockets(member.endpoint(), clients, progress)) {
                addMemoryFigure("memory with connections, MB");
            }
        }

        private void killed() throws IOException, InterruptedException {
            println("is killed");
            try (var connections = new Connections(target().endpoints(), 100)) {
                CatchUpLoad.write(Settings.plain(datasetOptions, logEntries), connections);
            }
            member.kill();
            addFigure("start after a kill, s", secondsToServing());
        }

        private Trial.Target target() {
            return new Trial.Target(program.name(), List.of(member.endpoint()), List.of(member.pid()));
        }

        private double secondsToServing() throws IOException, InterruptedException {
            return Stopwatch.seconds(() -> member.start(program));
        }

        private void addMemoryFigure(String title) throws IOException {
            addFigure(title, ProcessFigures.of(member.pid()).residentBytes() / 1e6);
        }

        private void addFigure(String title, double value) {
            figures.computeIfAbsent(title, _ -> new ArrayList<>()).add(value);
            println(title + String.format(Locale.ROOT, ": %.2f", value));
        }

        private void println(String what) {
            progress.println("  " + program.name() + " " + what.strip());
        }

        private long databaseBytes() throws IOException {
            return Files.size(member.dataDir().resolve("member/snap/db"));
        }

        /// Returns the bytes that all processes have written to the data directory's block device, or 0 if the
        /// file system has no such device. The kernel's per-process counter is unsuitable: it counts pages as
        /// they become dirty, so large folios inflate every small write.
        private long writtenBytes() throws IOException {
            long device = (Long) Files.getAttribute(member.dataDir(), "unix:dev");
            long major = (device >> 8 & 0xfff) | (device >> 32 & ~0xfff);
            long minor = (device & 0xff) | (device >> 12 & ~0xff);
            var counts = Path.of("/sys/dev/block", major + ":" + minor, "stat");
            if (!Files.exists(counts)) {
                return 0;
            }
            var fields = Files.readString(counts).strip().split("\\s+", -1);
            return Long.parseLong(fields[SECTORS_WRITTEN]) * SECTOR_BYTES;
        }
    }

    private static String table(List<Program> programs, Map<String, List<Double>> figures) {
        var out = new StringBuilder(String.format(Locale.ROOT, "%-32s", ""));
        programs.forEach(program -> out.append(String.format(Locale.ROOT, " %12s", program.name())));
        out.append(programs.size() == 2 ? "    ratio\n" : "\n");
        figures.forEach((title, values) -> {
            out.append(String.format(Locale.ROOT, "%-32s", title));
            values.forEach(value -> out.append(String.format(Locale.ROOT, " %,12.2f", value)));
            if (values.size() == 2 && values.get(1) > 0) {
                out.append(String.format(Locale.ROOT, "    x%.2f", values.get(0) / values.get(1)));
            }
            out.append('\n');
        });
        return out.toString();
    }
}

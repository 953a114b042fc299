package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab capacity` command. For each [CapacityRow] it finds how much a reference server serves within a memory
/// bound, and requires the same of the server under test. With `--size` it runs a load of that size instead.
@Command(
        name = "capacity",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Finds how much of each kind of load the --against server (default: etcd-3.7) serves within a"
                + " memory bound, and runs --server with the same load. Fails if that serves less.",
        mixinStandardHelpOptions = true)
public final class Capacity implements Callable<Integer> {
    private static final String FORMAT = "%-12s %-10s %11s %8s %8s %8s %12s  %s%n";

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions serverOptions;

    @Mixin
    private CapacityOptions options = new CapacityOptions();

    private final PrintStream progress = System.err;

    public Capacity() {
        this(new ServerOptions());
    }

    Capacity(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (!options.areValid()) {
            throw new ParameterException(commandLine, "--memory, --size, --leases and --members: expected at least 1");
        }
        var out = commandLine.getOut();
        var programs = serverOptions.programs();
        out.printf(FORMAT, "load", "server", "size", "peak MiB", "total s", "delete s", "max read ms", "result");
        boolean allServed = true;
        for (var row : options.rows) {
            allServed &=
                    options.size == null ? compare(row, programs, out) : runFixed(row, programs, options.size, out);
        }
        return allServed ? 0 : 1;
    }

    /// Returns whether the first program served the load.
    private boolean runFixed(CapacityRow row, List<Program> programs, int size, PrintWriter out)
            throws IOException, InterruptedException {
        var outcome = run(row, programs.getFirst(), size);
        print(out, row, programs.getFirst(), outcome, outcome.result());
        for (var other : programs.subList(1, programs.size())) {
            var otherOutcome = run(row, other, size);
            print(out, row, other, otherOutcome, otherOutcome.result());
        }
        return outcome.isServed();
    }

    /// Returns whether the first program served at least as much as the reference.
    private boolean compare(CapacityRow row, List<Program> programs, PrintWriter out)
            throws IOException, InterruptedException {
        var reference = programs.size() > 1 ? programs.getLast() : Program.etcd("3.7");
        int size = row.isIncremental() ? grow(row, reference, out) : search(row, reference, out);
        var outcome = run(row, programs.getFirst(), size);
        print(out, row, programs.getFirst(), outcome, outcome.result());
        return outcome.isServed();
    }

    /// Adds load to one member until it fails, and returns the size that it reached.
    private int grow(CapacityRow row, Program reference, PrintWriter out) throws IOException, InterruptedException {
        int maxSize = row == CapacityRow.CONNECTIONS
                ? Sockets.capByFileLimit(Integer.MAX_VALUE, progress)
                : Integer.MAX_VALUE;
        var outcome = run(row, reference, maxSize);
        print(
                out,
                row,
                reference,
                outcome,
                outcome.isServed()
                        ? "served; the open-file limit allows no more"
                        : "served, then " + outcome.failure());
        return Math.max(1, outcome.size());
    }

    /// Tries sizes on new members, and returns the smallest that failed. That is the size to match, so the search's
    /// imprecision never favours the server under test.
    private int search(CapacityRow row, Program reference, PrintWriter out) throws IOException, InterruptedException {
        var search = new CapacitySearch(row.firstSize(options.boundBytes()), options.boundBytes());
        while (!search.isDone()) {
            search.add(run(row, reference, search.nextSize()));
        }
        var largestServed = search.largestServed();
        var smallestFailed = search.smallestFailed();
        String failureText = String.format(Locale.ROOT, "%,d: %s", smallestFailed.size(), smallestFailed.failure());
        print(
                out,
                row,
                reference,
                largestServed == null ? smallestFailed : largestServed,
                largestServed == null ? failureText : "served; " + failureText);
        return smallestFailed.size();
    }

    private CapacityRun.Outcome run(CapacityRow row, Program program, int size)
            throws IOException, InterruptedException {
        var result = new AtomicReference<CapacityRun.Outcome>();
        serverOptions.withNewCluster(
                options.members, cluster -> result.set(CapacityRun.measure(cluster, program, options, row, size)));
        var outcome = Objects.requireNonNull(result.get());
        progress.println(String.format(
                Locale.ROOT,
                "  %s %s %,d: %s, %d MiB",
                program.name(),
                row,
                outcome.size(),
                outcome.result(),
                outcome.peakBytes() >> 20));
        return outcome;
    }

    private static void print(
            PrintWriter out, CapacityRow row, Program program, CapacityRun.Outcome outcome, String result) {
        var deletion = outcome.deletion();
        out.printf(
                FORMAT,
                row,
                program.name(),
                String.format(Locale.ROOT, "%,d", outcome.size()),
                outcome.peakBytes() >> 20,
                String.format(Locale.ROOT, "%.1f", outcome.seconds()),
                deletion == null ? "" : String.format(Locale.ROOT, "%.2f", deletion.seconds()),
                deletion == null ? "" : String.format(Locale.ROOT, "%.1f", deletion.longestReadMillis()),
                deletion == null ? result : result + (deletion.termChanged() ? "; TERM CHANGED" : "; same term"));
        out.flush();
    }
}

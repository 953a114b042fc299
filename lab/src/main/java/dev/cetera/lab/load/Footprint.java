package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab footprint` command, which measures what a store of a given size costs one member. Each server gets a
/// [FootprintRun], and its data is deleted before the next one starts.
@Command(
        name = "footprint",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Fills one member with keys and measures its startup time, memory and disk use, and the cost of"
                + " requests, compaction and defragmentation.",
        mixinStandardHelpOptions = true)
public final class Footprint implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions serverOptions;

    @Mixin
    private DatasetOptions datasetOptions = new DatasetOptions(1_000_000);

    @Mixin
    private FootprintOptions options = new FootprintOptions();

    public Footprint() {
        this(new ServerOptions());
    }

    Footprint(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (options.rounds < 1 || options.requests < 1) {
            throw new ParameterException(commandLine, "--rounds and --requests: expected at least 1");
        }
        var dataset = new Dataset(Settings.saturating(datasetOptions, 1), options.keyLayout);
        var figures =
                new Figures(serverOptions.programs().stream().map(Program::name).toList());
        for (Program program : serverOptions.programs()) {
            serverOptions.withNewCluster(
                    1,
                    cluster ->
                            new FootprintRun(options, dataset, program.withHeap(options.heap), cluster, figures).run());
        }
        commandLine.getOut().print(figures.table());
        commandLine.getOut().flush();
        return 0;
    }
}

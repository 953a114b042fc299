package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.FootprintOptions.Phase;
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
/// [FootprintRun], and its data is deleted before the next one starts. A [TakeoverRun] comes last.
@Command(
        name = "footprint",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Fills one member with keys and measures its startup time, memory and disk use.",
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
        var programs = serverOptions.programs().stream()
                .map(program -> program.withHeap(options.heap))
                .toList();
        if (options.phases.contains(Phase.TAKEOVER) && programs.size() < 2) {
            throw new ParameterException(commandLine, "--phases takeover: expected --against");
        }
        var dataset = new Dataset(Settings.saturating(datasetOptions, 1), options.keyLayout);
        var figures = new Figures(programs.stream().map(Program::name).toList());
        if (options.phases.contains(Phase.RESTART) || options.phases.contains(Phase.KILL)) {
            for (Program program : programs) {
                serverOptions.withNewCluster(
                        1, cluster -> new FootprintRun(options, dataset, program, cluster, figures).run());
            }
        }
        if (options.phases.contains(Phase.TAKEOVER)) {
            new TakeoverRun(dataset, programs.getFirst(), programs.getLast(), figures).run(serverOptions);
        }
        commandLine.getOut().print(figures.table());
        commandLine.getOut().flush();
        return 0;
    }
}

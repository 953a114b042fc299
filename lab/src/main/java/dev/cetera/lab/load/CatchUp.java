package dev.cetera.lab.load;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.load.CatchUpOptions.Phase;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab catch-up` command, which measures how long a member with a large store needs until it serves. The first
/// server fills a directory once, and each server gets a [CatchUpRun] on its own copy.
@Command(
        name = "catch-up",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Measures how a new and a returning member catch up with a large store under writes, and the"
                + " first start on a directory that the --against server wrote last.",
        mixinStandardHelpOptions = true)
public final class CatchUp implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions serverOptions;

    @Mixin
    private DatasetOptions datasetOptions = new DatasetOptions(1_000_000);

    @Mixin
    private CatchUpOptions options = new CatchUpOptions();

    public CatchUp() {
        this(new ServerOptions());
    }

    CatchUp(ServerOptions serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (options.writeSize < 1
                || options.writeBytesPerSecond < options.writeSize
                || Math.min(options.killIntervalSeconds, options.timeoutSeconds) <= 0) {
            throw new ParameterException(
                    commandLine,
                    "expected a positive --kill-every and --timeout, and a --write-size from 1 to --write-rate");
        }
        List<Program> programs = serverOptions.programs().stream()
                .map(program -> program.withHeap(options.heap))
                .toList();
        var dataset = new Dataset(Settings.saturating(datasetOptions, 1), KeyLayout.KUBERNETES);
        var figures =
                new Figures(serverOptions.programs().stream().map(Program::name).toList());
        Path temporary = Files.createTempDirectory(serverOptions.dir(), "cetera-lab-");
        try {
            var store = new FilledStore(Objects.requireNonNullElse(options.filledDir, temporary), dataset);
            if (!store.exists()) {
                serverOptions.withNewCluster(1, cluster -> store.fill(cluster.member(0), programs));
            }
            for (Program program : programs) {
                Program successor = program.equals(programs.getFirst()) ? null : programs.getFirst();
                if (successor != null || options.has(Phase.JOIN) || options.has(Phase.RETURN)) {
                    serverOptions.withNewCluster(
                            1, cluster -> new CatchUpRun(options, store, program, cluster, figures).run(successor));
                }
            }
        } finally {
            Directories.delete(temporary);
            commandLine.getOut().print(figures.table());
            commandLine.getOut().flush();
        }
        return 0;
    }
}

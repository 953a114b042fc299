package dev.cetera.lab.kubernetes;

import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab campaign kubernetes` command.
@Command(
        name = "kubernetes",
        description = "Runs a Kubernetes control plane on three members, migrates them from etcd, and then injects one"
                + " fault at a time. Needs root and strace. Exits with 1 on a violation.",
        mixinStandardHelpOptions = true)
public final class KubernetesCommand implements Callable<Integer> {
    @Option(
            names = "--minutes",
            description = "Duration of the load (default: ${DEFAULT-VALUE}). Each kind of fault occurs at least once.")
    private int minutes = 120;

    @Option(names = "--pause", description = "Seconds between two faults (default: ${DEFAULT-VALUE}).")
    private int pause = 120;

    @Option(names = "--package", description = "An unpacked archive of bin/package (default: this checkout).")
    private Path installation = Program.repository();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (minutes < 0 || pause < 0) {
            throw new ParameterException(commandLine, "--minutes and --pause must be 0 or more");
        }
        if (!Files.isExecutable(installation.resolve("bin/cetera"))) {
            throw new ParameterException(commandLine, "--package " + installation + " has no bin/cetera");
        }
        var directory = Files.createTempDirectory("cetera-kubernetes-");
        System.out.println("logs and data in " + directory);
        var violations = KubernetesCampaign.run(
                new Tools(directory, installation), Duration.ofMinutes(minutes), Duration.ofSeconds(pause));
        violations.forEach(violation -> System.out.println("FAILED: " + violation));
        if (!violations.isEmpty()) {
            return ExitCode.SOFTWARE;
        }
        System.out.println("passed");
        return ExitCode.OK;
    }
}

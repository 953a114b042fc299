package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.load.ProcessFigures;
import java.io.IOException;
import java.nio.file.Path;

/// Measures `endpoint health`: of etcdctl 3.7 on etcd, and of each build's own command line on Cetera. Stateless.
final class CommandLineSuite {
    private static final int COMMANDS = 5;

    private CommandLineSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        var health = prepare(run, "endpoint", "health");
        long commands = run.scaled(COMMANDS);
        long cpuBefore = ProcessFigures.endedChildrenCpuNanos();
        for (long i = 0; i < commands; i++) {
            execute(health);
        }
        double cpuSeconds = (ProcessFigures.endedChildrenCpuNanos() - cpuBefore) / 1e9;
        run.record("endpoint health, CPU in s", cpuSeconds / (double) commands);
    }

    static Path goEtcdctl() {
        return ReferencePrograms.path("etcdctl-3.7", "etcdctl");
    }

    /// Runs a command once, which may train an AOT cache and warms up the member.
    private static ProcessBuilder prepare(Run run, String... arguments) throws IOException, InterruptedException {
        var program =
                run.commandLine(run.tool("etcdctl"), run.cluster().member(0)).withFlags(arguments);
        var builder = new ProcessBuilder(program.command())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().putAll(program.environment());
        execute(builder);
        run.idle(1_000);
        return builder;
    }

    private static void execute(ProcessBuilder builder) throws IOException, InterruptedException {
        int exitCode = builder.start().waitFor();
        if (exitCode != 0) {
            throw new IOException(builder.command().getFirst() + " exited with code " + exitCode);
        }
    }
}

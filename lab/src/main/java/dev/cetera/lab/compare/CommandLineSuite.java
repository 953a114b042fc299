package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Measures the elapsed time of one `get`, with etcdctl 3.7 on etcd and with `bin/ceteractl` on Cetera. Stateless.
final class CommandLineSuite {
    private static final int COMMANDS = 5;

    private CommandLineSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        var program = run.isEtcd()
                ? ReferencePrograms.path("etcdctl-3.7", "etcdctl")
                : Program.repository().resolve("bin/ceteractl");
        var endpoint = run.cluster().member(0).endpoint();
        var command = new ArrayList<>(List.of(program.toString(), "get", "key", "--endpoints=" + endpoint));
        var tls = run.cluster().tls();
        if (tls != null) {
            command.addAll(List.of("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key()));
        }
        var builder = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().putAll(run.program().environment());
        // The first command may have to train an AOT cache. It also warms up the member.
        timeCommand(builder);
        run.idle(1_000);
        for (long i = 0; i < run.scaled(COMMANDS); i++) {
            run.record("one get, s", timeCommand(builder));
        }
    }

    private static double timeCommand(ProcessBuilder builder) throws IOException, InterruptedException {
        long start = System.nanoTime();
        int exitCode = builder.start().waitFor();
        if (exitCode != 0) {
            throw new IOException(builder.command().getFirst() + " exited with code " + exitCode);
        }
        return (System.nanoTime() - start) / 1e9;
    }
}

package dev.cetera.lab.clientbench;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.stats.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab clients` command. Confined to one thread.
@Command(
        name = "clients",
        sortOptions = false,
        usageHelpWidth = 110,
        description = {
            "Compares Cetera's Java client with jetcd, against one etcd 3.7 without fsync.",
            "The clients alternate, each run in a fresh JVM: puts of " + ClientRun.VALUE_BYTES + " bytes with "
                    + ClientRun.PUTS_IN_FLIGHT + " in flight, then " + ClientRun.WATCHES
                    + " watches of one key. Prints the medians and ranges."
        },
        mixinStandardHelpOptions = true)
public final class ClientsCommand implements Callable<Integer> {
    private static final List<String> CLIENTS = List.of(MeasuredClient.CETERA, MeasuredClient.JETCD);
    private static final long GRACE_SECONDS = 120;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--runs", description = "Runs of each client (default: ${DEFAULT-VALUE}).")
    private int runs = 3;

    @Option(names = "--seconds", description = "Load per run, two thirds of it warm-up (default: ${DEFAULT-VALUE}).")
    private int seconds = 13;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        if (runs < 1 || seconds < 1) {
            throw new ParameterException(commandLine, "--runs and --seconds: expected at least 1");
        }
        var figures = new Figures(CLIENTS);
        var directory = Files.createTempDirectory("cetera-clients-");
        try (var member = Member.create(directory, "etcd")) {
            member.start(Program.etcd("3.7"), "--unsafe-no-fsync");
            for (int i = 0; i < runs; i++) {
                // The store grows, so neither client is always first.
                for (var client : i % 2 == 0 ? CLIENTS.reversed() : CLIENTS) {
                    for (var line : run(client, member.endpoint(), directory)) {
                        var fields = line.split("\t", -1);
                        figures.add(fields[0], client, Double.parseDouble(fields[1]));
                    }
                }
            }
        } finally {
            Directories.delete(directory);
        }
        commandLine.getOut().print(figures.table());
        commandLine.getOut().flush();
        return 0;
    }

    private List<String> run(String client, String endpoint, Path directory) throws IOException, InterruptedException {
        var output = directory.resolve("figures");
        var log = directory.resolve("client.log");
        var process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx512m",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ClientRun.class.getName(),
                        client,
                        endpoint,
                        String.valueOf(seconds))
                .redirectOutput(output.toFile())
                .redirectError(log.toFile())
                .start();
        try {
            if (!process.waitFor(seconds + GRACE_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException("the run of " + client + " failed or timed out:\n" + Files.readString(log));
            }
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(output);
    }
}

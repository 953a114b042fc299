package dev.cetera.lab.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ZooKeeperEnsemble;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The JVM with all clients of one side. It serves every round, and so keeps its compiled code. Not thread-safe.
public final class ClientProcess implements AutoCloseable {
    private static final String NAME = "clients";

    private final Processes processes;
    private final Process process;

    private ClientProcess(Path directory, String classPath, String library, List<String> endpoints, List<Long> pids)
            throws IOException {
        var program = Program.java(classPath, ClientMain.class.getName())
                .withFlags(
                        library,
                        String.join(",", endpoints),
                        pids.stream().map(String::valueOf).collect(joining(",")));
        processes = new Processes(directory);
        process = processes.start(NAME, program, Redirect.PIPE);
    }

    /// Starts Cetera's client for a running cluster.
    ///
    /// @param clientClasses a class path that precedes the lab's, or null
    public static ClientProcess cetera(Cluster cluster, @Nullable String clientClasses) throws IOException {
        var labClasses = System.getProperty("java.class.path");
        return new ClientProcess(
                cluster.member(0).log().resolveSibling(""),
                clientClasses == null ? labClasses : clientClasses + File.pathSeparator + labClasses,
                ClientMain.CETERA,
                cluster.members().stream().map(Member::endpoint).toList(),
                cluster.members().stream().map(Member::pid).toList());
    }

    /// Starts Curator for a running ensemble, without the lab's libraries.
    public static ClientProcess curator(ZooKeeperEnsemble ensemble) throws IOException {
        var ownClasses = ClientMain.class.getProtectionDomain().getCodeSource().getLocation();
        return new ClientProcess(
                ensemble.directory(),
                ZooKeeperEnsemble.classPath() + File.pathSeparator + Path.of(URI.create(ownClasses.toString())),
                ClientMain.CURATOR,
                ensemble.endpoints(),
                ensemble.pids());
    }

    /// Runs one round to completion.
    ///
    /// @param round a number that this job has not had before
    /// @throws IOException if an operation failed or had a wrong result, which also ends the process
    public Outcome run(Job job, int round, double warmUpSeconds, double seconds) throws IOException {
        var input = process.outputWriter(UTF_8);
        input.write(job.name() + " " + round + " " + warmUpSeconds + " " + seconds + "\n");
        input.flush();
        var line = process.inputReader(UTF_8).readLine();
        if (line == null) {
            throw new IOException(
                    "the clients ended in the job " + job + ":\n" + Files.readString(processes.logFile(NAME)));
        }
        return Outcome.parse(line);
    }

    @Override
    public void close() {
        processes.close();
    }
}

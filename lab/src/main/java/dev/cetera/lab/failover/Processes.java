package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The proxies and client programs of one [Side]. They end with it, or with this JVM. Thread-safe.
final class Processes implements AutoCloseable {
    static final String KEEPS_RUNNING = "process keeps running";

    private final Path directory;
    private final Map<String, Process> started = new ConcurrentHashMap<>();
    private final Thread shutdownHook = new Thread(this::kill);

    Processes(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /// Starts a program whose output goes to a log called `name`.
    Process start(String name, Program program) throws IOException {
        return start(name, program, log(name));
    }

    /// As [#start(String,Program)], with another destination for standard output.
    Process start(String name, Program program, Redirect output) throws IOException {
        var builder =
                new ProcessBuilder(program.command()).redirectOutput(output).redirectError(log(name));
        builder.environment().putAll(program.environment());
        var process = builder.start();
        started.put(name, process);
        return process;
    }

    private Redirect log(String name) {
        return Redirect.appendTo(directory.resolve(name + ".log").toFile());
    }

    static void awaitListening(String name, int port) {
        Await.await(name + " listens", Cluster.WAIT_TIMEOUT, () -> {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        });
    }

    /// Records which processes of the routes still run. Any other one is the lab's own, and must not have exited.
    void judge(List<Route> routes, Outcomes outcomes) throws IOException {
        for (var entry : started.entrySet()) {
            boolean alive = entry.getValue().isAlive();
            if (routes.stream().anyMatch(route -> route.subjects().contains(entry.getKey()))) {
                outcomes.of(entry.getKey())
                        .record(
                                KEEPS_RUNNING,
                                alive,
                                alive ? "" : "exit code " + entry.getValue().exitValue());
            } else if (!alive) {
                throw new IOException(entry.getKey() + " has exited");
            }
        }
    }

    private void kill() {
        // Unlike the process, its handle leaves the streams open for their readers.
        started.values().forEach(process -> process.toHandle().destroyForcibly());
    }

    @Override
    public void close() {
        kill();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }
}

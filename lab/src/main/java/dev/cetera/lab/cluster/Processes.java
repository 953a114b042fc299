package dev.cetera.lab.cluster;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The programs that run beside a cluster, such as proxies and clients. They end with [#close], or with this JVM.
/// Thread-safe.
public final class Processes implements AutoCloseable {
    private final Path directory;
    private final Map<String, Process> started = new ConcurrentHashMap<>();
    private final Thread shutdownHook = new Thread(this::kill);

    public Processes(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /// Starts a program whose output goes to a log called `name`.
    public Process start(String name, Program program) throws IOException {
        return start(name, program, log(name));
    }

    /// As [#start(String,Program)], with another destination for standard output.
    public Process start(String name, Program program, Redirect output) throws IOException {
        var builder =
                new ProcessBuilder(program.command()).redirectOutput(output).redirectError(log(name));
        builder.environment().putAll(program.environment());
        var process = builder.start();
        started.put(name, process);
        return process;
    }

    private Redirect log(String name) {
        return Redirect.appendTo(logFile(name).toFile());
    }

    public Path logFile(String name) {
        return directory.resolve(name + ".log");
    }

    public static void awaitListening(String name, int port) {
        Await.await(name + " listens", Cluster.WAIT_TIMEOUT, () -> {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        });
    }

    /// Returns the process that was started last under each name.
    public Map<String, Process> byName() {
        return Map.copyOf(started);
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

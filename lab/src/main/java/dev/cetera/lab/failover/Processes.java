package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Program;
/// The proxies and client programs of one [Side]. They end with it, or with this JVM. Thread-safe.
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

final class Processes implements AutoCloseable {
    static final String KEEPS_RUNNING = "process keeps running";

    private final Path directory;
    private final Map<String, Process> started = new ConcurrentHashMap<>();
    private final Thread shutdownHook = new Thread(this::kill);

    Processes(Path directory) {
        this.directory = directory;
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /// Starts a program whose standard error goes to a log called `name`.
    Process start(String name, Program program) throws IOException {
        var builder = new ProcessBuilder(program.command())
                .redirectError(directory.resolve(name + ".log").toFile());
        builder.environment().putAll(program.environment());
        var process = builder.start();
        started.put(name, process);
        return process;
    }

    static void awaitListening(String name, int port) {
        Await.await(name + " listens", Cluster.WAIT_TIMEOUT, () -> {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        });
    }

    void judge(Outcomes outcomes) {
        started.forEach((name, process) -> outcomes.of(name).record(KEEPS_RUNNING, process.isAlive(), "exited"));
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

package dev.cetera.junit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A member in a child process. A thread reads its log to detect readiness and to report why it exited.
///
/// Thread-safe.
final class ProcessServer implements Server {
    private static final String READY_MESSAGE = "ready to serve client requests";

    /// The number of leading log lines kept. An error is either at the end of the log, or at its start before the
    /// usage.
    private static final int FIRST_LINES = 2;

    private static final int LAST_LINES = 10;
    private static final long STOP_SECONDS = 60;
    private static final Path SHELL = Path.of("/bin/sh");

    private final Process process;
    private final Thread reader;
    private final CompletableFuture<Void> serving = new CompletableFuture<>();

    private ProcessServer(String name, Process process) {
        this.process = process;
        this.reader = Threads.daemon("log-" + name, () -> supervise(name));
    }

    /// See [Server.Launcher#launch].
    static Server launch(List<String> command, String name, List<String> flags) throws IOException {
        var commandLine = new ArrayList<>(command);
        commandLine.addAll(flags);
        var builder = new ProcessBuilder(commandLine).redirectErrorStream(true);
        // Drop variables that are meant for the developer's own etcd or for the test's JVM, such as agents and debug
        // ports.
        builder.environment()
                .keySet()
                .removeIf(key ->
                        key.matches("ETCD_.*|NOTIFY_SOCKET|JOURNAL_STREAM|JAVA_TOOL_OPTIONS|(JDK)?_JAVA_OPTIONS"));
        var server = new ProcessServer(name, builder.start());
        server.reader.start();
        return server;
    }

    private void supervise(String name) {
        var log = Logger.getLogger(LOG.getName() + "." + name);
        var retainedLines = new ArrayList<String>();
        Process watchdog = null;
        try (var lines = process.inputReader(StandardCharsets.UTF_8)) {
            watchdog = startWatchdog();
            for (var line = lines.readLine(); line != null; line = lines.readLine()) {
                log.info(line);
                if (line.contains(READY_MESSAGE)) {
                    serving.complete(null);
                }
                if (retainedLines.size() == FIRST_LINES + LAST_LINES) {
                    retainedLines.remove(FIRST_LINES);
                }
                retainedLines.add(line);
            }
        } catch (IOException e) {
            retainedLines.add(e.toString());
            process.destroyForcibly();
        }
        if (watchdog != null) {
            watchdog.destroyForcibly().onExit().join();
        }
        int code = process.onExit().join().exitValue();
        serving.completeExceptionally(new IOException("exit code " + code + "\n" + String.join("\n", retainedLines)));
    }

    /// Starts a shell that kills the member when the shell's standard input closes, which happens however this JVM
    /// exits. A shutdown hook would not run after `kill -9`.
    private @Nullable Process startWatchdog() throws IOException {
        if (!Files.isExecutable(SHELL)) {
            return null;
        }
        return new ProcessBuilder(SHELL.toString(), "-c", "read line; kill -9 " + process.pid())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    @Override
    public CompletableFuture<Void> serving() {
        return serving;
    }

    @Override
    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void stop() {
        // Process.destroy would also close the log.
        process.toHandle().destroy();
        try {
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("the member has not stopped within " + STOP_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            kill();
        }
    }

    @Override
    public void kill() {
        if (process.isAlive()) {
            // A launcher script may run the server as a child process instead of using exec.
            var descendants = process.descendants().toList();
            process.toHandle().destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
        }
        Threads.join(reader);
    }
}

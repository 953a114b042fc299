package dev.cetera.ctl.session;

import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/// Runs the child processes of commands. They share this process's output streams, and get its [Inheritance].
/// Thread-safe.
public final class Exec {
    static final boolean HAS_POSIX_SPAWN = "Linux".equals(System.getProperty("os.name"))
            && List.of("amd64", "aarch64").contains(System.getProperty("os.arch"));
    private static final Inheritance INHERITANCE = Inheritance.ofThisProcess();

    private Exec() {}

    /// How a child process ended.
    ///
    /// @param code as Go reports it: 255 after a signal, and 1 if the program could not be started
    /// @param failure empty on success, and otherwise a text such as `exit status 1`
    public record Outcome(int code, String failure) {
        static Outcome ofExit(int code) {
            return new Outcome(code, code == 0 ? "" : "exit status " + code);
        }

        /// Returns the outcome of a program that could not be started or awaited.
        public static Outcome ofError(Exception cause) {
            return new Outcome(1, String.valueOf(cause.getMessage()));
        }
    }

    /// A process that has been started.
    public record Child(long pid, Future<Outcome> outcome) {}

    /// Runs a program and waits for it to exit.
    public static Outcome run(Session session, List<String> command, Map<String, String> extraEnvironment)
            throws InterruptedException {
        session.terminal().out().flush();
        try {
            return start(command, extraEnvironment).outcome().get();
        } catch (IOException | ExecutionException e) {
            return Outcome.ofError(e);
        }
    }

    /// Starts a program with additional variables.
    ///
    /// @throws IOException with Go's message, if it cannot be started
    public static Child start(List<String> command, Map<String, String> extraEnvironment) throws IOException {
        var file = findProgram(command.getFirst());
        if (command.stream().anyMatch(argument -> argument.contains("\0"))) {
            throw new IOException("fork/exec " + file + ": invalid argument");
        }
        if (!HAS_POSIX_SPAWN) {
            var builder = builder(command).inheritIO().redirectInput(new File("/dev/null"));
            builder.environment().putAll(extraEnvironment);
            var process = builder.start();
            return new Child(process.pid(), process.onExit().thenApply(_ -> Outcome.ofExit(process.exitValue())));
        }
        var variables = new TreeMap<>(INHERITANCE.environment());
        variables.putAll(extraEnvironment);
        var entries = new ArrayList<String>();
        variables.forEach((name, value) -> entries.add(name + "=" + value));
        int pid = PosixSpawn.start(file, command, entries, INHERITANCE.descriptors());
        var outcome = new FutureTask<>(() -> PosixSpawn.await(pid));
        Thread.ofPlatform().name("child").daemon().start(outcome);
        return new Child(pid, outcome);
    }

    /// Returns a builder with the user's variables, for a program that needs pipes.
    public static ProcessBuilder builder(List<String> command) {
        // Java would replace bytes that are not text with question marks, which a shell treats as wildcards.
        var builder = new ProcessBuilder(
                command.stream().map(RawText::toDisplayString).toList());
        builder.environment().clear();
        builder.environment().putAll(INHERITANCE.environment());
        return builder;
    }

    private static String findProgram(String name) throws IOException {
        if (name.contains("/")) {
            return name;
        }
        var path = INHERITANCE.environment().getOrDefault("PATH", "/bin:/usr/bin");
        for (var directory : path.split(":", -1)) {
            var file = new File(directory.isEmpty() ? "." : directory, name);
            if (file.isFile() && file.canExecute()) {
                return file.getPath();
            }
        }
        throw new IOException("exec: " + GoStrconv.quote(name) + ": executable file not found in $PATH");
    }
}

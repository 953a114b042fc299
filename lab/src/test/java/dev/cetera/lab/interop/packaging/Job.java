package dev.cetera.lab.interop.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// A child process whose output goes to files. Confined to the test's thread.
final class Job {
    private static final Duration TIMEOUT = Duration.ofMinutes(15);

    private final List<String> command;
    private final Path out;
    private final Path err;
    private final Process process;

    /// Starts a command.
    ///
    /// @param directory receives the output files
    Job(Path directory, List<String> command) throws IOException {
        this.command = command;
        out = Files.createTempFile(directory, "job-", ".out");
        err = Path.of(out + ".err");
        process = new ProcessBuilder(command)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        process.getOutputStream().close();
    }

    /// Runs a command that must succeed, and returns its standard output.
    static String run(Path directory, String... command) throws IOException, InterruptedException {
        return new Job(directory, List.of(command)).result();
    }

    /// Waits for the end, which must be a success, and returns the standard output without surrounding white space.
    String result() throws IOException, InterruptedException {
        if (exitCode() != 0) {
            throw new AssertionError(command + " ended with " + process.exitValue() + ":\n" + log());
        }
        return Files.readString(out).strip();
    }

    /// Waits for the end.
    int exitCode() throws IOException, InterruptedException {
        return exitCode(TIMEOUT);
    }

    int exitCode(Duration timeout) throws IOException, InterruptedException {
        if (!process.waitFor(timeout)) {
            kill();
            throw new AssertionError(command + " did not end:\n" + log());
        }
        return process.exitValue();
    }

    /// Returns both outputs so far.
    String log() throws IOException {
        return Files.readString(out) + Files.readString(err);
    }

    void kill() {
        if (process.isAlive()) {
            var processes = Stream.concat(process.descendants(), Stream.of(process.toHandle()))
                    .toList();
            processes.forEach(ProcessHandle::destroyForcibly);
            process.onExit().join();
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /// Returns the innermost process: the server behind the programs that set up its namespaces.
    ProcessHandle server() {
        return process.descendants()
                .filter(descendant -> descendant.children().findAny().isEmpty())
                .findFirst()
                .orElseThrow();
    }

    /// Sends SIGTERM to the [#server], and returns the exit code.
    int terminate() throws IOException, InterruptedException {
        server().destroy();
        return exitCode();
    }
}

package dev.cetera.lab.interop;

import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Debian's etcdctl (3.4, API 3), one process a command.
///
/// Immutable.
public final class Etcdctl {
    private static final long TIMEOUT_SECONDS = 60;

    private final Member member;
    private final Path directory;

    /// @param directory holds the output files of the commands
    public Etcdctl(Member member, Path directory) {
        this.member = member;
        this.directory = directory;
    }

    /// The exit code and both outputs, stripped.
    public record Result(int code, String out, String err) {
        /// The last line on standard error: what scripts look at.
        public String lastError() {
            return err.substring(err.lastIndexOf('\n') + 1);
        }
    }

    /// Standard output of a command that must succeed.
    public String runOk(String... arguments) throws IOException, InterruptedException {
        return runOkWithInput("", arguments);
    }

    public String runOkWithInput(String input, String... arguments) throws IOException, InterruptedException {
        Result result = run(input, arguments);
        if (result.code() != 0) {
            throw new AssertionError("etcdctl " + String.join(" ", arguments) + " ended with " + result.code() + ": "
                    + result.err() + "\nlog of the server:\n" + member.logTail());
        }
        return result.out();
    }

    public Result run(String input, String... arguments) throws IOException, InterruptedException {
        Path in = Files.createTempFile(directory, "ctl-", ".in");
        Path out = Files.createTempFile(directory, "ctl-", ".out");
        Path err = Files.createTempFile(directory, "ctl-", ".err");
        Files.writeString(in, input);
        Process process = start(in, out, err, arguments);
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError("etcdctl " + String.join(" ", arguments) + " ran for " + TIMEOUT_SECONDS + " s");
        }
        return new Result(process.exitValue(), read(out), read(err));
    }

    /// Starts a command without waiting for it. Its output goes to `out`.
    public Process start(Path in, Path out, Path err, String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("etcdctl", "--endpoints", member.endpoint()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command)
                .redirectInput(in.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().put("ETCDCTL_API", "3");
        return builder.start();
    }

    private static String read(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.UTF_8).strip();
    }
}

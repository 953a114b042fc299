package dev.cetera.lab.interop;

import dev.cetera.ctl.Ctl;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.version.Product;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Runs command lines with Debian's etcdctl, each in a new process, and with ceteractl in this JVM.
///
/// Confined to its test's thread.
public final class CommandLines {
    private static final long TIMEOUT_SECONDS = 60;
    private static final int TERMINAL_WIDTH = 80;

    private final String endpoint;
    private final Path directory;

    /// @param endpoint empty for commands on files
    /// @param directory holds the output files of the processes
    public CommandLines(String endpoint, Path directory) {
        this.endpoint = endpoint;
        this.directory = directory;
    }

    /// Space-separated arguments, with `''` for an empty one, and the standard input.
    public record Line(String args, String input) {
        public static Line of(String args) {
            return new Line(args, "");
        }

        /// Returns one command line for each line of the text.
        public static List<Line> parseAll(String text) {
            return text.lines().map(Line::of).toList();
        }

        public Line withFormat(String format) {
            return format.isEmpty() ? this : new Line(args + " -w " + format, input);
        }
    }

    /// The exit code and output. Standard output is decoded as ISO 8859-1, which preserves binary data.
    public record Result(int code, String out, String err) {}

    private List<String> arguments(Line line) {
        var result = new ArrayList<String>();
        if (!endpoint.isEmpty()) {
            result.add("--endpoints=" + endpoint);
        }
        Arrays.stream(line.args().split(" ", -1))
                .map(word -> word.equals("''") ? "" : word)
                .forEach(result::add);
        return result;
    }

    public Result ceteractl(Line line) {
        return ceteractl(Map.of("ETCDCTL_API", "3"), line);
    }

    public Result ceteractl(Map<String, String> environment, Line line) {
        return ceteractl(
                environment, line, new ByteArrayInputStream(line.input().getBytes(StandardCharsets.UTF_8)));
    }

    /// Under its own name, and unless the line selects a release, ceteractl prints like the etcdctl 3.3 that most
    /// tests compare it with.
    public Result ceteractl(Map<String, String> variables, Line line, InputStream in) {
        var environment = new HashMap<>(variables);
        if (!line.args().contains("--output-release") && !variables.containsKey(Product.PROGRAM_VARIABLE)) {
            environment.putIfAbsent("CETERACTL_OUTPUT_RELEASE", "3.3");
        }
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var terminal = new Terminal(
                in,
                new PrintStream(out, false, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                environment,
                Optional::empty,
                _ -> {},
                () -> TERMINAL_WIDTH,
                () -> false);
        int code = new Ctl(terminal).run(arguments(line));
        return new Result(code, out.toString(StandardCharsets.ISO_8859_1), err.toString(StandardCharsets.UTF_8));
    }

    public Result etcdctl(Line line) throws IOException, InterruptedException {
        return runProcess(List.of("etcdctl"), Map.of("ETCDCTL_API", "3"), line);
    }

    /// Runs a line in a new process.
    ///
    /// @param program the command, to which the line's arguments are appended
    public Result runProcess(List<String> program, Map<String, String> environment, Line line)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(program);
        command.addAll(arguments(line));
        var out = Files.createTempFile(directory, "line-", ".out");
        var err = Files.createTempFile(directory, "line-", ".err");
        var in = Files.writeString(Files.createTempFile(directory, "line-", ".in"), line.input());
        var builder = new ProcessBuilder(command)
                .redirectInput(in.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().putAll(environment);
        var process = builder.start();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError(line + " ran for " + TIMEOUT_SECONDS + " s");
        }
        return new Result(
                process.exitValue(),
                Files.readString(out, StandardCharsets.ISO_8859_1),
                withoutLog(Files.readString(err, StandardCharsets.UTF_8)));
    }

    /// Since 3.4 etcdctl's client logs on standard error, line by line in JSON; 3.3's did not.
    private static String withoutLog(String text) {
        return text.replaceAll("(?m)^\\{\"level\":.*\\R", "");
    }
}

package dev.cetera.ctl;

import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.ProcessTree;
import dev.cetera.ctl.session.Signals;
import dev.cetera.ctl.session.Terminal;
import dev.cetera.ctl.session.Termination;
import dev.cetera.disk.StandardStream;
import dev.cetera.golang.RawText;
import java.io.BufferedOutputStream;
import java.io.Console;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entry point of `ceteractl`.
public final class Main {
    /// A strong reference, because a logger that is garbage collected loses its level.
    private static final Logger GRPC_LOGGER = Logger.getLogger("io.grpc");

    private static final int BUFFER_BYTES = 1 << 16;
    private static final int DEFAULT_WIDTH = 80;

    private Main() {}

    private static Optional<Console> console() {
        return Optional.ofNullable(System.console()).filter(Console::isTerminal);
    }

    /// Returns the terminal width from `stty`, because Java has no API for it.
    private static int terminalWidth() {
        try {
            var stty = new ProcessBuilder("stty", "size")
                    .redirectInput(new File("/dev/tty"))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            var size = new String(stty.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip();
            int columns = Integer.parseInt(size.substring(size.indexOf(' ') + 1));
            return columns > 0 ? columns : DEFAULT_WIDTH;
        } catch (IOException | NumberFormatException e) {
            return DEFAULT_WIDTH; // no stty or no terminal; the progress bar may have the wrong width
        }
    }

    /// Sets terminal echo with `stty`. Java's console can do so only if standard output is also a terminal.
    private static void setEcho(Terminal.Echo mode) {
        try {
            var _ = new ProcessBuilder("stty", mode == Terminal.Echo.ON ? "echo" : "-echo")
                    .redirectInput(ProcessBuilder.Redirect.INHERIT)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .waitFor();
        } catch (IOException e) {
            return; // no stty; the password can still be typed, but is echoed
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Asks the descriptor itself, which needs no procfs. Some systems give a terminal a position, but no size.
    private static boolean isInputPartlyRead() {
        try {
            var input = new FileInputStream(FileDescriptor.in).getChannel(); // closing it would close the input
            long position = input.position();
            return position > 0 && position < input.size();
        } catch (IOException _) {
            return false; // a pipe, a socket or a terminal
        }
    }

    /// Returns the arguments with their original bytes. Java replaces invalid UTF-8 with U+FFFD, which would
    /// corrupt binary keys and values.
    private static List<String> rawArguments(String[] arguments) {
        if (Stream.of(arguments).noneMatch(argument -> argument.contains("\ufffd"))) {
            return List.of(arguments);
        }
        try {
            // Arguments are NUL-terminated, and the JVM's own come first.
            var bytes = Files.readAllBytes(Path.of("/proc/self/cmdline"));
            var processArguments = new String(bytes, StandardCharsets.ISO_8859_1).split("\0", -1);
            return Stream.of(processArguments)
                    .limit(processArguments.length - 1)
                    .skip(processArguments.length - 1 - arguments.length)
                    .map(RawText::ofLatin1)
                    .toList();
        } catch (IOException e) {
            return List.of(arguments); // no procfs on this system
        }
    }

    /// Reports lost output, unless the reader has closed the pipe, and returns the final exit code.
    private static int reportWriteFailure(int code, @Nullable IOException failure, PrintStream err) {
        if (failure == null) {
            return code;
        }
        var reason = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
        if (reason.equals("broken pipe") || reason.equals("connection reset by peer")) {
            return code;
        }
        err.println("Error: write /dev/stdout: " + reason);
        return code == ExitCode.SUCCESS.code() || code == ExitCode.BROKEN_PIPE.code() ? ExitCode.IO.code() : code;
    }

    public static void main(String[] arguments) {
        Signals.restoreDefaultAction();
        ProcessTree.claimProcess();
        // The JDK would withhold the user of an S3 proxy's URL from CONNECT. It reads this at the first HTTP request.
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
        // Library logs appear only with --debug. The commands report failures themselves.
        if (!List.of(arguments).contains("--debug")) {
            GRPC_LOGGER.setLevel(Level.OFF);
        }
        var stdout = new StandardStream(FileDescriptor.out);
        var in = new StandardStream(FileDescriptor.in).input();
        var out =
                new PrintStream(new BufferedOutputStream(stdout.output(), BUFFER_BYTES), false, StandardCharsets.UTF_8);
        var err = new PrintStream(new StandardStream(FileDescriptor.err).output(), true, StandardCharsets.UTF_8);
        var terminal = new Terminal(
                in,
                out,
                err,
                System.getenv(),
                Main::console,
                Main::setEcho,
                Main::terminalWidth,
                Main::isInputPartlyRead);
        int code = reportWriteFailure(new Ctl(terminal).run(rawArguments(arguments)), stdout.failure(), err);
        // Halt, because the commands have released their resources and nothing else needs an orderly shutdown. The JVM
        // waits up to 300 ms for threads in native code, such as network I/O threads, but those have already stopped.
        Runtime.getRuntime().halt(Termination.complete(code));
    }
}

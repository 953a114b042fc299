package dev.cetera.ctl.session;

import java.io.Console;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/// The standard streams and the environment of an invocation.
///
/// @param console the console for reading passwords; without one they are read from `in`
/// @param echo turns the echo of `in` on or off; does nothing if the input is not interactive
/// @param width the terminal's width in characters
/// @param isInputPartlyRead whether `in` is a file whose position is neither its start nor its end
public record Terminal(
        InputStream in,
        PrintStream out,
        PrintStream err,
        Map<String, String> environment,
        Supplier<Optional<Console>> console,
        Consumer<Echo> echo,
        IntSupplier width,
        BooleanSupplier isInputPartlyRead) {
    private static final DateTimeFormatter LOG_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT);

    public Terminal {
        environment = Map.copyOf(environment);
    }

    /// Returns why standard input must not be taken as a value, before any of it is read. In a `while read` loop,
    /// an empty value without quotes is no argument, and the input holds the loop's remaining lines.
    public Optional<String> whyInputIsNoValue() {
        return isInputPartlyRead.getAsBoolean()
                ? Optional.of("the value is missing, and standard input is a partly read file, as in a 'while read'"
                        + " loop. Put quotes around a value that may be empty. To store the rest of the file, put"
                        + " 'cat |' before the command")
                : Optional.empty();
    }

    /// Writes a line to standard error in the server's log format, after flushing standard output.
    ///
    /// @param level the letter of the log level
    public void log(char level, String text) {
        out.flush();
        err.println(LOG_TIME_FORMAT.format(LocalDateTime.now(ZoneId.systemDefault())) + " " + level + " | " + text);
    }

    /// Returns the directory for temporary files: `TMPDIR`, or else the JVM's.
    public Path temporaryDirectory() {
        var tmpDir = environment.getOrDefault("TMPDIR", "");
        return Path.of(tmpDir.isEmpty() ? System.getProperty("java.io.tmpdir") : tmpDir);
    }

    /// Whether the terminal echoes input.
    public enum Echo {
        ON,
        OFF
    }
}

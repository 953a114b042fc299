package dev.cetera.ctl.session;

import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import dev.cetera.version.Product;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Runs the child processes of commands. They share this process's output streams.
public final class Exec {
    /// The variable in which `bin/ceteractl` saves the user's `LC_ALL` before overriding it for Java.
    private static final String SAVED_LOCALE_VARIABLE = "CETERA_LC_ALL";

    /// The offset that Java adds to the signal number in the exit code of a killed process.
    private static final int SIGNAL_EXIT_OFFSET = 128;

    private Exec() {}

    /// Returns Go's name for a terminating signal.
    private static String signalName(int number) {
        return switch (number) {
            case 1 -> "hangup";
            case 2 -> "interrupt";
            case 3 -> "quit";
            case 6 -> "aborted";
            case 9 -> "killed";
            case 11 -> "segmentation fault";
            case 13 -> "broken pipe";
            case 14 -> "alarm clock";
            case 15 -> "terminated";
            default -> "signal " + number;
        };
    }

    /// Restores the user's `LC_ALL` in a child's environment.
    private static void restoreLocale(Map<String, String> environment) {
        var locale = environment.remove(SAVED_LOCALE_VARIABLE);
        if (locale == null) {
            return;
        }
        if (locale.isEmpty()) {
            environment.remove("LC_ALL");
        } else {
            environment.put("LC_ALL", locale);
        }
    }

    /// How a child process ended.
    ///
    /// @param code as Go reports it: 255 after a signal, and 1 if the program could not be started
    /// @param failure empty on success, and otherwise a text such as `exit status 1`
    public record Outcome(int code, String failure) {}

    /// Runs a program and waits for it to exit.
    public static Outcome run(Session session, List<String> command, Map<String, String> extraEnvironment)
            throws InterruptedException {
        session.terminal().out().flush();
        try {
            int code = start(command, extraEnvironment).waitFor();
            return code > SIGNAL_EXIT_OFFSET
                    ? new Outcome(255, "signal: " + signalName(code - SIGNAL_EXIT_OFFSET))
                    : new Outcome(code, code == 0 ? "" : "exit status " + code);
        } catch (IOException e) {
            return new Outcome(1, String.valueOf(e.getMessage()));
        }
    }

    /// Starts a program with additional variables.
    ///
    /// @throws IOException with Go's message, if it cannot be started
    public static Process start(List<String> command, Map<String, String> extraEnvironment) throws IOException {
        // Java passes only text as arguments and would replace other bytes with question marks, which a shell treats as
        // wildcards.
        var builder = new ProcessBuilder(
                        command.stream().map(RawText::toDisplayString).toList())
                .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")))
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        restoreLocale(builder.environment());
        builder.environment().remove(Product.PROGRAM_VARIABLE);
        builder.environment().putAll(extraEnvironment);
        try {
            return builder.start();
        } catch (IOException e) {
            var program = command.getFirst();
            throw new IOException(
                    program.contains("/")
                            ? "fork/exec " + program + ": no such file or directory"
                            : "exec: " + GoStrconv.quote(program) + ": executable file not found in $PATH",
                    e);
        }
    }
}

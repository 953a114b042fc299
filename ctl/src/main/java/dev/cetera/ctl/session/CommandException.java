package dev.cetera.ctl.session;

import org.jspecify.annotations.Nullable;

/// Signals that a command failed. The message is printed to standard error after `Error: `.
public final class CommandException extends Exception {
    private static final long serialVersionUID = 1;
    private final ExitCode exitCode;
    private final int code;
    private final boolean reported;

    public CommandException(ExitCode exitCode, @Nullable String message) {
        this(exitCode, exitCode.code(), message);
    }

    private CommandException(ExitCode exitCode, int code, @Nullable String message) {
        super(String.valueOf(message), null, false, false);
        this.exitCode = exitCode;
        this.code = code;
        this.reported = false;
    }

    private CommandException(ExitCode exitCode) {
        super("", null, false, false);
        this.exitCode = exitCode;
        this.code = exitCode.code();
        this.reported = true;
    }

    public static CommandException badArguments(String message) {
        return new CommandException(ExitCode.BAD_ARGUMENTS, message);
    }

    /// Returns an exception for a failure that has already been printed.
    public static CommandException alreadyReported(ExitCode exitCode) {
        return new CommandException(exitCode);
    }

    /// Returns an exception for a failed child process, whose exit code becomes this program's.
    public static CommandException ofChild(Exec.Outcome outcome) {
        return new CommandException(ExitCode.ERROR, outcome.code(), outcome.failure());
    }

    /// Returns the exit code of the process.
    public int code() {
        return code;
    }

    public ExitCode exitCode() {
        return exitCode;
    }

    public boolean isReported() {
        return reported;
    }
}

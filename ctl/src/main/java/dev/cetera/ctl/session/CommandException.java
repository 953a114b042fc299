package dev.cetera.ctl.session;

import org.jspecify.annotations.Nullable;

/// Signals that a command failed. The message is printed to standard error after `Error: `.
public final class CommandException extends Exception {
    private static final long serialVersionUID = 1;
    private final ExitCode exit;
    private final int code;
    private final boolean reported;

    public CommandException(ExitCode exit, @Nullable String message) {
        this(exit, exit.code(), message);
    }

    private CommandException(ExitCode exit, int code, @Nullable String message) {
        super(String.valueOf(message), null, false, false);
        this.exit = exit;
        this.code = code;
        this.reported = false;
    }

    private CommandException(ExitCode exit) {
        super("", null, false, false);
        this.exit = exit;
        this.code = exit.code();
        this.reported = true;
    }

    public static CommandException badArguments(String message) {
        return new CommandException(ExitCode.BAD_ARGUMENTS, message);
    }

    /// Returns an exception for a failure that has already been printed.
    public static CommandException told(ExitCode exit) {
        return new CommandException(exit);
    }

    /// Returns an exception for a failed child process, whose exit code becomes this program's.
    public static CommandException ofChild(Exec.Outcome outcome) {
        return new CommandException(ExitCode.ERROR, outcome.code(), outcome.failure());
    }

    /// Returns the exit code of the process.
    public int code() {
        return code;
    }

    public ExitCode exit() {
        return exit;
    }

    public boolean isTold() {
        return reported;
    }
}

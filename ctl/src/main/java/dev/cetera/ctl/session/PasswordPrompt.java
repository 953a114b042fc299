package dev.cetera.ctl.session;

import dev.cetera.golang.RawText;
import java.io.IOException;
import java.util.Objects;

/// Prompts for passwords without echoing them. Reads from the terminal if there is one, and otherwise one line per
/// password from standard input.
public final class PasswordPrompt {
    private final Terminal terminal;
    private final InputLines input;

    public PasswordPrompt(Terminal terminal) {
        this.terminal = terminal;
        this.input = new InputLines(terminal);
    }

    public String readPassword(String prompt) throws IOException {
        return RawText.toDisplayString(readRaw(prompt));
    }

    private String readRaw(String prompt) throws IOException {
        var console = terminal.console().get();
        if (console.isPresent()) {
            // With a shutdown hook open, the JVM handles signals and restores terminal echo on exit.
            try (var _ = Signals.onSignalWithoutGrace(() -> {})) {
                var chars = console.get().readPassword("%s", prompt);
                return chars == null ? "" : new String(chars);
            }
        }
        terminal.out().print(prompt);
        terminal.out().flush();
        var line = readWithoutEcho();
        terminal.out().println();
        return line;
    }

    /// Reads a line with echo off. The input may be a terminal even without a console, which Java also withholds if
    /// only the output is redirected.
    private String readWithoutEcho() throws IOException {
        // Restore echo on a signal too.
        var signals = Signals.onSignalWithoutGrace(() -> terminal.echo().accept(Terminal.Echo.ON));
        try {
            terminal.echo().accept(Terminal.Echo.OFF);
            var line = Objects.requireNonNullElse(input.next(), "");
            return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
        } finally {
            terminal.echo().accept(Terminal.Echo.ON);
            signals.close();
        }
    }

    /// Prompts for a new password and its confirmation.
    public String readNewPassword(String user) throws IOException, CommandException {
        var password = requireUtf8(readRaw("Password of " + user + ": "));
        if (password.isEmpty()) {
            throw CommandException.badArguments("empty password");
        }
        if (!readPassword("Type password of " + user + " again for confirmation: ")
                .equals(password)) {
            throw CommandException.badArguments("given passwords are different.");
        }
        return password;
    }

    /// Returns a new password that was read from standard input.
    ///
    /// @throws CommandException if it is not UTF-8, because the member would get another password
    public static String requireUtf8(String password) throws CommandException {
        if (!RawText.isValidUtf8(password)) {
            throw CommandException.badArguments("the password on standard input is not UTF-8; convert it");
        }
        return password;
    }
}

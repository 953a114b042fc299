package dev.cetera.ctl.session;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/// Prompts for passwords without echoing them. Reads from the terminal if there is one, and otherwise one line per
/// password from standard input.
public final class PasswordPrompt {
    private final Terminal terminal;

    public PasswordPrompt(Terminal terminal) {
        this.terminal = terminal;
    }

    public String readPassword(String prompt) throws IOException {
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
            return readLine(terminal.in());
        } finally {
            terminal.echo().accept(Terminal.Echo.ON);
            signals.close();
        }
    }

    /// Prompts for a new password and its confirmation.
    public String readNewPassword(String user) throws IOException, CommandException {
        var password = readPassword("Password of " + user + ": ");
        if (password.isEmpty()) {
            throw CommandException.badArguments("empty password");
        }
        if (!readPassword("Type password of " + user + " again for confirmation: ")
                .equals(password)) {
            throw CommandException.badArguments("given passwords are different.");
        }
        return password;
    }

    /// Reads a line of standard input and returns its first word.
    public String readWord() throws IOException {
        var line = readLine(terminal.in()).strip();
        int end = 0;
        while (end < line.length() && !Character.isWhitespace(line.charAt(end))) {
            end++;
        }
        return line.substring(0, end);
    }

    private static String readLine(InputStream in) throws IOException {
        var bytes = new java.io.ByteArrayOutputStream();
        for (int nextByte = in.read(); nextByte >= 0 && nextByte != '\n'; nextByte = in.read()) {
            bytes.write(nextByte);
        }
        var line = bytes.toString(StandardCharsets.UTF_8);
        return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
    }
}

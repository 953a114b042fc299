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

    public String ask(String prompt) throws IOException {
        var console = terminal.console().get();
        if (console.isPresent()) {
            // If the JVM takes a signal, this leaves a terminal that shows what is typed next.
            try (var _ = Signals.last(() -> {})) {
                var typed = console.get().readPassword("%s", prompt);
                return typed == null ? "" : new String(typed);
            }
        }
        terminal.out().print(prompt);
        terminal.out().flush();
        var line = unseen();
        terminal.out().println();
        return line;
    }

    /// Somebody may be typing all the same: if only the output goes elsewhere there is no console either.
    private String unseen() throws IOException {
        // A signal too must leave a terminal that shows what is typed next.
        var signals = Signals.last(() -> terminal.echo().accept(Terminal.Echo.ON));
        try {
            terminal.echo().accept(Terminal.Echo.OFF);
            return line(terminal.in());
        } finally {
            terminal.echo().accept(Terminal.Echo.ON);
            signals.close();
        }
    }

    /// A new password, typed twice.
    public String choose(String user) throws IOException, CommandException {
        var password = ask("Password of " + user + ": ");
        if (password.isEmpty()) {
            throw CommandException.badArguments("empty password");
        }
        if (!ask("Type password of " + user + " again for confirmation: ").equals(password)) {
            throw CommandException.badArguments("given passwords are different.");
        }
        return password;
    }

    /// The first word of the input.
    public String word() throws IOException {
        var line = line(terminal.in()).strip();
        int end = 0;
        while (end < line.length() && !Character.isWhitespace(line.charAt(end))) {
            end++;
        }
        return line.substring(0, end);
    }

    private static String line(InputStream in) throws IOException {
        var bytes = new java.io.ByteArrayOutputStream();
        for (int each = in.read(); each >= 0 && each != '\n'; each = in.read()) {
            bytes.write(each);
        }
        var line = bytes.toString(StandardCharsets.UTF_8);
        return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
    }
}

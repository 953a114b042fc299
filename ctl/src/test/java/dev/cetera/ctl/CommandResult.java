package dev.cetera.ctl;

import dev.cetera.ctl.session.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The exit code and the output of one command line.
record CommandResult(int code, String out, String err) {
    static CommandResult runCtl(String... arguments) {
        return runCtl(Map.of(), arguments);
    }

    static CommandResult runCtl(Map<String, String> environment, String... arguments) {
        return runCtl(environment, new ByteArrayOutputStream(), arguments);
    }

    /// @param err may be read while the command runs
    static CommandResult runCtl(Map<String, String> environment, ByteArrayOutputStream err, String... arguments) {
        return runCtl(environment, InputStream.nullInputStream(), err, arguments);
    }

    static CommandResult runCtl(
            Map<String, String> environment, InputStream in, ByteArrayOutputStream err, String... arguments) {
        var out = new ByteArrayOutputStream();
        var terminal = new Terminal(
                in,
                new PrintStream(out, false, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                environment,
                Optional::empty,
                _ -> {},
                () -> 80,
                () -> false);
        int code = new Ctl(terminal).run(List.of(arguments));
        return new CommandResult(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}

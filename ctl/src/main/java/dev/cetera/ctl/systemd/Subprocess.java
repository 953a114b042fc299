package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Exec;
import dev.cetera.ctl.session.ExitCode;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Runs systemd's tools, without a shell. Stateless.
final class Subprocess {
    private Subprocess() {}

    /// Returns the standard output of a command.
    ///
    /// @throws CommandException with the standard error, if it cannot be started or fails
    static String run(List<String> command) throws CommandException, InterruptedException {
        var builder = Exec.builder(command).redirectInput(new File("/dev/null"));
        builder.environment().put("SYSTEMD_COLORS", "0");
        String failure;
        try {
            var process = builder.start();
            var errors = new FutureTask<>(() -> process.getErrorStream().readAllBytes());
            Thread.ofVirtual().start(errors);
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.waitFor() == 0) {
                return output;
            }
            failure = new String(errors.get(), UTF_8).strip();
        } catch (IOException | ExecutionException e) {
            failure = String.valueOf(e.getMessage());
        }
        throw new CommandException(ExitCode.ERROR, command.getFirst() + " " + command.get(1) + " failed: " + failure);
    }
}

package dev.cetera.ctl.command.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.systemd.DropIn;
import dev.cetera.ctl.systemd.Launch;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;

/// Runs the installed Cetera with `--check-config` and the settings of a running process, so that no member is stopped
/// for a start that would be refused. A check that cannot run fails too. Stateless.
///
/// The check gets no `CETERA_JAVA_OPTS`, whose agents and log files would collide with those of a running member.
final class SettingsCheck {
    private static final String CETERA = "/usr/lib/cetera/bin/cetera";
    private static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    /// Marks a warning about a setting. Those about unused variables have another source.
    private static final String WARNING = " W | etcdmain: ";

    private static final int TIMEOUT_SECONDS = 60;
    private static final int MAX_OUTPUT_BYTES = 64 << 10;

    private SettingsCheck() {}

    /// The `service check-config` command.
    static void run(Session session) throws CommandException, IOException, InterruptedException {
        var unit = Move.unitOf(session);
        var state = unit.state();
        var launch = Launch.find(state)
                .orElseThrow(() -> Move.refusal("no process of " + unit + " is a member; the unit is "
                        + state.describe() + ". Run 'cetera --check-config' with its settings instead"));
        var progress = new Progress(session.terminal().out());
        var command = launch.arguments().stream().findFirst().filter(word -> !word.startsWith("-"));
        if (command.isPresent()) {
            progress.line(unit + " runs '" + command.get() + "', which has no settings of a member.");
            return;
        }
        requireAccepted(launch, session.terminal().err());
        progress.line("Cetera accepts the settings with which " + unit + " runs.");
    }

    /// Fails unless Cetera accepts the settings, and then first prints its verdict. Otherwise prints its warnings.
    static void requireAccepted(Launch launch, PrintStream err) throws CommandException, InterruptedException {
        try {
            var process = start(launch);
            try {
                var output = new FutureTask<>(() -> process.getInputStream().readNBytes(MAX_OUTPUT_BYTES));
                Thread.ofVirtual().start(output);
                var verdict = new String(output.get(TIMEOUT_SECONDS, SECONDS), UTF_8);
                if (process.waitFor(TIMEOUT_SECONDS, SECONDS) && process.exitValue() == 0) {
                    verdict.lines().filter(line -> line.contains(WARNING)).forEach(new Progress(err)::line);
                    return;
                }
                verdict.lines().forEach(new Progress(err)::line);
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        } catch (IOException | ExecutionException e) {
            throw Move.refusal("cannot run 'cetera --check-config': " + e.getMessage());
        } catch (TimeoutException _) {
            throw Move.refusal("'cetera --check-config' has not ended within " + TIMEOUT_SECONDS + " s");
        }
        throw Move.refusal("'cetera --check-config' has failed with the settings of the running process, and nothing"
                + " was changed. Correct the cause above"
                + (launch.isCetera() ? " before the next start" : ", restart etcd, and repeat the command"));
    }

    private static Process start(Launch launch) throws IOException {
        var command = new ArrayList<>(launch.commandPrefix());
        command.add(launch.isCetera() ? CETERA : DropIn.FORWARDER);
        command.add("--check-config");
        command.addAll(launch.arguments());
        var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectInput(new File("/dev/null"));
        builder.environment().clear();
        builder.environment().putAll(launch.variables());
        builder.environment().put("PATH", PATH);
        return builder.start();
    }
}

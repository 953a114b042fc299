package dev.cetera.ctl.command;

import dev.cetera.client.ClientConfig;
import dev.cetera.console.ConsoleOptions;
import dev.cetera.console.ConsoleServer;
import dev.cetera.console.Finding;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.ctl.doctor.Doctor;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.rpc.CertificateUser;
import dev.cetera.ctl.rpc.ConnectionDiagnosis;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.InterruptibleWait;
import dev.cetera.ctl.session.Session;
import java.io.IOException;
import java.net.BindException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The `console` command, which serves the web console until a signal arrives.
final class ConsoleCommand {
    /// A fixed default, so that bookmarks stay valid across restarts.
    private static final int DEFAULT_PORT = 2390;

    private static final Duration DIAGNOSIS_TIMEOUT = Duration.ofSeconds(3);

    static final Command<Session> CONSOLE = Command.of(
            "console [options]",
            "Serves a web console for the cluster on loopback",
            session -> Launcher.run(session),
            Flag.bool("allow-writes", false, "allow the console to change keys and to run maintenance"),
            Flag.number("port", DEFAULT_PORT, "port on 127.0.0.1; 0 for a free one"));

    private ConsoleCommand() {}

    /// A separate class, so that other commands do not load the console's classes.
    private static final class Launcher {
        private Launcher() {}

        static void run(Session session) throws CommandException, IOException {
            long port = session.flags().number("port");
            session.require(session.args().isEmpty(), "console takes no arguments");
            session.require(port >= 0 && port <= 65535, "--port must be from 0 to 65535, not " + port);
            session.require(session.timeout().isPositive(), "--command-timeout must be positive");
            try (var server = listen(session, (int) port)) {
                session.println(server.url());
                session.warn(
                        session.flags().isTrue("allow-writes")
                                ? "Open this URL in a browser. Changes are allowed. Press Ctrl-C to stop."
                                : "Open this URL in a browser. The console is read-only without --allow-writes."
                                        + " Press Ctrl-C to stop.");
                server.checkCluster().stream().flatMap(String::lines).forEach(line -> session.warn("Warning: " + line));
                var _ = InterruptibleWait.untilSignalOr(new CompletableFuture<Void>());
            }
        }

        private static ConsoleServer listen(Session session, int port) throws CommandException, IOException {
            var target = session.target();
            var timeout = session.timeout();
            var client = session.client(withBoundedResponses(target));
            boolean allowWrites = session.flags().isTrue("allow-writes");
            var reports = new ConsoleReports(target, timeout);
            session.onClose(reports::close);
            try {
                return ConsoleServer.start(
                        client,
                        new ConsoleOptions(
                                port,
                                allowWrites,
                                timeout,
                                target.sslContext(),
                                () -> findings(target, timeout),
                                reports::status,
                                reports::usage,
                                () -> diagnose(target),
                                CertificateUser.of(target)));
            } catch (BindException e) {
                throw new CommandException(
                        ExitCode.ERROR,
                        "cannot listen on 127.0.0.1:" + port + ": " + e.getMessage() + "; choose another with --port");
            }
        }

        private static Target withBoundedResponses(Target target) {
            var limits = target.limits();
            int receiveBytes = Math.min(limits.receiveBytes(), ConsoleServer.MAX_RECEIVE_BYTES);
            return target.withTls(new ClientConfig.Limits(Math.min(limits.sendBytes(), receiveBytes), receiveBytes));
        }

        private static List<String> diagnose(Target target) {
            var diagnoses = new ArrayList<Supplier<Optional<String>>>();
            for (var endpoint : target.endpoints()) {
                diagnoses.add(() -> ConnectionDiagnosis.of(endpoint, target.encryption()));
            }
            try {
                return ConnectionDiagnosis.runAll(DIAGNOSIS_TIMEOUT, diagnoses);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return List.of();
            }
        }

        private static List<Finding> findings(Target target, Duration timeout) {
            try {
                return Doctor.examine(target, timeout, null).stream()
                        .map(finding -> new Finding(
                                finding.severity().name(), finding.member(), finding.message(), finding.remedy()))
                        .toList();
            } catch (CommandException e) {
                throw new ConsoleException(ConsoleException.Reason.REFUSED, String.valueOf(e.getMessage()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new ConsoleException(ConsoleException.Reason.INTERNAL, "the console is stopping");
            }
        }
    }
}

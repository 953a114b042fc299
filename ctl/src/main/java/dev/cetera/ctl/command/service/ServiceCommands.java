package dev.cetera.ctl.command.service;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;
import java.util.List;

/// The `service` commands. etcdctl has none of them.
public final class ServiceCommands {
    private static final Flag YES = Flag.bool("yes", false, "carry out the plan instead of only printing it");
    private static final Flag WITHOUT_CHECK = Flag.bool(
            "without-check",
            false,
            "stop the member without the lease and the check of the voters, which may cost the quorum");
    private static final Flag DATA_DIR =
            Flag.text("data-dir", "", "the member's data directory, if no running process shows it");
    private static final Flag WAL_DIR = Flag.text("wal-dir", "", "its WAL directory likewise, if that is separate");

    private static final String DESCRIPTION = """
            Run it as root on the member's host. The default unit is etcd, and the member must be one of the endpoints.
            With authentication it needs the root role. After an interruption, repeat the command.

            """;

    public static final Command<Session> SERVICE = Command.group(
            "service <subcommand>",
            "Moves a systemd unit from etcd to Cetera, or back",
            List.of(),
            List.of(
                    Command.<Session>of(
                                    "take-over [unit]",
                                    "Makes a unit that runs etcd run Cetera, with the same settings and data",
                                    // A method reference would load the class at every start.
                                    session -> TakeOver.run(session),
                                    YES,
                                    WITHOUT_CHECK,
                                    Flag.bool(
                                            "confirm-no-mounts",
                                            false,
                                            "confirm that no ExecStartPre= or ExecCondition= of the unit mounts the data"),
                                    DATA_DIR,
                                    WAL_DIR)
                            .withDescription(DESCRIPTION),
                    Command.<Session>of(
                                    "hand-back [unit]",
                                    "Checks the data of a unit that was taken over, and makes it run etcd again",
                                    session -> HandBack.run(session),
                                    YES,
                                    WITHOUT_CHECK,
                                    DATA_DIR,
                                    WAL_DIR)
                            .withDescription(DESCRIPTION),
                    Command.<Session>of(
                                    "check-config [unit]",
                                    "Checks that the installed Cetera accepts the settings with which a unit runs",
                                    session -> SettingsCheck.run(session))
                            .withDescription("Run it as root. The default unit is etcd. It changes nothing.\n\n")));

    private ServiceCommands() {}
}

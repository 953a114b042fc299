package dev.cetera.ctl.command.cluster;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;
import java.util.List;

/// The `cluster` commands, which act on a cluster as a whole. etcdctl has none of them.
public final class ClusterCommands {
    public static final Command<Session> CLUSTER = Command.group(
            "cluster <subcommand>",
            "Examines or changes the cluster as a whole",
            List.of(),
            List.of(Command.<Session>of(
                            "doctor",
                            "Reports the cluster's problems and their remedies, without changing anything",
                            // A method reference would load the class at every start.
                            session -> DoctorCommand.run(session),
                            Flag.text(
                                    "target", "", "also judge whether a change to this release, such as 3.6, is safe"))
                    .telling("""
                            Exit codes: 0 healthy, 10 warning, 11 unsafe. Any other code means that the examination failed.

                            """)));

    private ClusterCommands() {}
}

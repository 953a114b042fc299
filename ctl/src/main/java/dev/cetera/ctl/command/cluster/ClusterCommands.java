package dev.cetera.ctl.command.cluster;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.line.Flag;
import dev.cetera.ctl.session.Session;
import dev.cetera.schema.Revision;
import java.util.List;

/// `top` and the `cluster` commands, which act on a cluster as a whole. etcdctl has none of them.
public final class ClusterCommands {
    public static final Command<Session> CLUSTER = Command.group(
            "cluster <subcommand>",
            "Examines or changes the cluster as a whole",
            List.of(),
            List.of(
                    Command.<Session>of(
                                    "doctor",
                                    "Reports the cluster's problems and their remedies, without changing anything",
                                    // A method reference would load the class at every start.
                                    session -> DoctorCommand.run(session),
                                    Flag.text(
                                            "target",
                                            "",
                                            "also judge whether a change to this release, such as 3.6, is safe"),
                                    Flag.list(
                                            "data-dir",
                                            "",
                                            "examine this stopped member's data directory instead of the live cluster; repeatable"),
                                    Flag.list(
                                            "wal-dir",
                                            "",
                                            "the WAL directory of each --data-dir, if they are separate"))
                            .withDescription("""
                            Exit codes: 0 healthy, 10 warning, 11 unsafe. Any other code means that the examination failed.

                            """),
                    Command.<Session>of(
                                    "status",
                                    "Shows each member's role, health and lag, and what autopilot is doing",
                                    session -> StatusCommand.run(session),
                                    Flag.bool(
                                            "wide",
                                            false,
                                            "also show each member's program, Cetera's commit, and the leader priorities"))
                            .withDescription("""
                            The exit code is 1 if the cluster has no quorum.

                            """),
                    Command.<Session>of(
                                    "check",
                                    "Checks that the endpoints serve the cluster's data, and that all voters are healthy",
                                    session -> ClusterCheckCommand.run(session),
                                    Flag.number("revision", 0, "fail if an endpoint has a lower revision than this"),
                                    Flag.number("members", 0, "fail if the cluster has another number of members"))
                            .withDescription("""
                            It works with etcd and with Cetera, and prints the values for its two options.
                            The exit code is 1 if the check fails.

                            """),
                    Command.<Session>of(
                            "certificates",
                            "Lists the certificates that clients have recently presented, with CA and expiry",
                            session -> StatusCommand.listCertificates(session)),
                    Command.<Session>of(
                            "recover",
                            "Makes a survivor the only member, after the permanent loss of the quorum",
                            session -> RecoverCommand.run(session),
                            Flag.text(
                                    "data-dir",
                                    "",
                                    "the survivor's data directory; the member may be running or stopped"),
                            Flag.text(
                                    "wal-dir",
                                    "",
                                    "its WAL directory, if that is separate and the member has not recorded it"),
                            Flag.number(
                                    "bump-revision",
                                    Revision.DEFAULT_BUMP,
                                    "raise the revision by this much, so that none is given twice; 0 keeps it and the history"),
                            Flag.bool(
                                    "mark-compacted",
                                    false,
                                    "not needed: a raised revision is always marked as compacted"),
                            Flag.bool("yes", false, "carry out the plan instead of only printing it")),
                    Command.<Session>of(
                            "leave <member>",
                            "Retires a member, given its name or ID, if the others keep a quorum",
                            session -> LeaveCommand.run(session),
                            Flag.bool("if-present", false, "succeed if there is no such member")),
                    changeRelease("upgrade", "Raises the release that the cluster presents, online", false),
                    changeRelease("downgrade", "Lowers the release that the cluster presents, online", true)));

    public static final Command<Session> TOP = Command.of(
            "top [options]",
            "Shows the busiest prefixes and clients of the last minute, and the largest prefixes",
            session -> TopCommand.run(session),
            Flag.text("sort", "requests", "the column to sort by: requests, read, written, events, time or keys"),
            Flag.number("limit", 10, "the number of rows of each table, at most 100"),
            Flag.bool("once", false, "print one report, also on a terminal"));

    private ClusterCommands() {}

    private static Command<Session> changeRelease(String name, String summary, boolean downgrade) {
        return Command.of(
                name + " <release>",
                summary,
                session -> ChangeReleaseCommand.run(session, downgrade),
                Flag.bool("dry-run", false, "run the checks and print the plan, without changing anything"),
                Flag.duration("timeout", "0s", "how long to wait for members; 0 waits without limit"));
    }
}

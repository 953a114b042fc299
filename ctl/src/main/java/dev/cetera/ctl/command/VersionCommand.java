package dev.cetera.ctl.command;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.session.Session;

/// The `version` command, which prints the compatible etcdctl version.
final class VersionCommand {
    static final Command<Session> COMMAND = Command.of(
            "version",
            "Prints the compatible etcdctl and API versions",
            session -> Program.versionLines(session.line().command().root(), session.outputRelease())
                    .forEach(session::println));

    private VersionCommand() {}
}

package dev.cetera.ctl.command;

import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.session.GlobalFlags;
import dev.cetera.ctl.session.Session;
import dev.cetera.version.Product;

/// The `version` command, which prints the compatible etcdctl version and that of Cetera.
final class VersionCommand {
    static final Command<Session> COMMAND =
            Command.of("version", "Prints the compatible etcdctl and API versions, and Cetera's", VersionCommand::run);

    private VersionCommand() {}

    private static void run(Session session) {
        Program.versionLines(session.line().command().root(), session.outputRelease())
                .forEach(session::println);
        // A script that selects a release gets exactly its lines.
        if (!session.flags().hasValue(GlobalFlags.OUTPUT_RELEASE)) {
            session.println(Product.versionLine());
        }
    }
}

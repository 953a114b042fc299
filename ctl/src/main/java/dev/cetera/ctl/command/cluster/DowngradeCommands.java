package dev.cetera.ctl.command.cluster;

import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.ctl.line.Command;
import dev.cetera.ctl.print.ClusterPrinter;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.Session;
import dev.cetera.ctl.session.SurplusArguments;
import dev.cetera.version.Releases;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/// The `downgrade` commands, which lower the cluster version by one minor version with etcd's Downgrade RPC.
public final class DowngradeCommands {
    public static final Command<Session> DOWNGRADE = Command.group(
            "downgrade <subcommand>",
            "Lowers the cluster version",
            List.of(),
            List.of(
                    Command.of(
                            "validate <TARGET_VERSION>",
                            "Checks that the cluster can be downgraded to a version",
                            session -> run(session, DowngradeAction.VALIDATE, targetVersion(session))),
                    Command.of(
                            "enable <TARGET_VERSION>",
                            "Starts a downgrade to a version",
                            session -> run(session, DowngradeAction.ENABLE, targetVersion(session))),
                    Command.of("cancel", "Cancels the downgrade in progress", DowngradeCommands::cancel)));

    private DowngradeCommands() {}

    private static String targetVersion(Session session) throws CommandException {
        session.require(!session.args().isEmpty(), "TARGET_VERSION not provided");
        session.require(session.args().size() == 1, "too many arguments");
        session.require(!session.arg(0).isEmpty(), "target version not provided");
        return session.arg(0);
    }

    /// Cancels a downgrade. etcd then raises the cluster version automatically, whereas Cetera raises it only on
    /// request.
    private static void cancel(Session session) throws CommandException, IOException {
        SurplusArguments.reject(session.line(), 0);
        run(session, DowngradeAction.CANCEL, "");
        var newest = Releases.NEWEST.shortText();
        var request = ChangeReleaseRequest.newBuilder()
                .setTarget(newest)
                .setDryRun(true)
                .build();
        try {
            var version =
                    Releases.byName(new ReleaseClient(session).change(request).getClusterVersion());
            if (version != null && !version.equals(Releases.NEWEST)) {
                session.warn("The cluster stays at release " + version.shortText()
                        + ", because Cetera raises it only on request: ceteractl cluster upgrade "
                        + VersionPolicy.nextMinor(version).shortText());
            }
        } catch (CommandException | ReleaseClient.UnavailableException _) {
            // No Cetera member responded, but the cancellation has succeeded.
        }
    }

    private static void run(Session session, DowngradeAction action, String version)
            throws CommandException, IOException {
        var request = DowngradeRequest.newBuilder()
                .setAction(action)
                .setVersion(version)
                .build();
        var response = session.callOnce(MaintenanceGrpc.getDowngradeMethod(), request);
        session.print(ClusterPrinter.downgrade(action.name().toLowerCase(Locale.ROOT), response));
    }
}

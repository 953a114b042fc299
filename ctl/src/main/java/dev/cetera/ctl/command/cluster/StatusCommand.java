package dev.cetera.ctl.command.cluster;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.ctl.print.ClusterStatusPrinter;
import dev.cetera.ctl.rpc.ClusterStatusQuery;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import java.io.IOException;

/// The `cluster status` command. Stateless.
final class StatusCommand {
    private StatusCommand() {}

    static void run(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "cluster status takes no arguments");
        var status = query(session);
        session.print(ClusterStatusPrinter.status(status));
        if (!status.getHasQuorum()) {
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
    }

    static ClusterStatusResponse query(Session session) throws CommandException, IOException {
        try {
            return ClusterStatusQuery.send(session.rpc(), session.timeout())
                    .orElseThrow(
                            () -> new CommandException(
                                    ExitCode.ERROR,
                                    "no Cetera member responds; for etcd, use 'endpoint status --cluster' and 'member remove'"));
        } catch (RpcException e) {
            throw new CommandException(ExitCode.ERROR, e.getMessage());
        }
    }
}

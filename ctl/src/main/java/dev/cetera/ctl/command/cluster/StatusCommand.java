package dev.cetera.ctl.command.cluster;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.ctl.print.ClientCertificatesPrinter;
import dev.cetera.ctl.print.ClusterStatusPrinter;
import dev.cetera.ctl.rpc.ClusterStatusQuery;
import dev.cetera.ctl.rpc.MemberHttp;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.prometheus.MemberMetrics;
import java.io.IOException;
import java.util.ArrayList;

/// The commands `cluster status` and `cluster certificates`. Stateless.
final class StatusCommand {
    private StatusCommand() {}

    static void run(Session session) throws CommandException, IOException, InterruptedException {
        session.require(session.args().isEmpty(), "cluster status takes no arguments");
        ClusterStatusResponse status;
        try {
            status = query(session);
        } catch (CommandException e) {
            requireLeader(session, e);
            throw e;
        }
        var width =
                session.flags().isTrue("wide") ? ClusterStatusPrinter.Width.WIDE : ClusterStatusPrinter.Width.NORMAL;
        session.print(ClusterStatusPrinter.status(status, width));
        if (!status.getHasQuorum()) {
            throw CommandException.alreadyReported(ExitCode.ERROR);
        }
    }

    /// Explains a failure that a lost quorum has caused. A login needs a quorum, and the metrics need no login.
    private static void requireLeader(Session session, CommandException failure)
            throws CommandException, IOException, InterruptedException {
        var target = session.target();
        if (target.login() == null && !Refusal.USER_EMPTY.text().equals(failure.getMessage())) {
            return;
        }
        var leaderless = new ArrayList<String>();
        try (var http = new MemberHttp(target, target.dialTimeout())) {
            for (var endpoint : target.endpoints()) {
                var hasLeader = MemberMetrics.parse(
                                http.get(endpoint, "/metrics").body(), "etcd_")
                        .value("etcd_server_has_leader");
                if (hasLeader.orElse(0) == 1) {
                    return;
                }
                hasLeader.ifPresent(_ -> leaderless.add(endpoint));
            }
        } catch (IllegalArgumentException _) {
            return; // the failure already names the invalid setting
        }
        if (!leaderless.isEmpty()) {
            throw new CommandException(
                    ExitCode.ERROR,
                    "the cluster has no quorum, as seen by " + String.join(", ", leaderless)
                            + ", so nobody can log in. Start the missing members with their data. If that is lost, run"
                            + " 'ceteractl cluster recover --data-dir DIR' on a survivor");
        }
    }

    static void listCertificates(Session session) throws CommandException, IOException {
        session.require(session.args().isEmpty(), "cluster certificates takes no arguments");
        session.print(ClientCertificatesPrinter.list(query(session).getClientCertificates()));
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

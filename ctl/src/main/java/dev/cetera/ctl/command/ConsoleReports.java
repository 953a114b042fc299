package dev.cetera.ctl.command;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.console.ClusterStatus;
import dev.cetera.console.UsageReport;
import dev.cetera.console.service.ConsoleException;
import dev.cetera.ctl.print.ClusterStatusPrinter;
import dev.cetera.ctl.rpc.ClusterStatusQuery;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import dev.cetera.ctl.rpc.UsageQuery;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Requests what only Cetera members report, for the console. It connects on first use, because the console also starts
/// while the cluster is down. Thread-safe.
final class ConsoleReports implements AutoCloseable {
    private final Target target;
    private final Duration timeout;
    private volatile @Nullable Rpc rpc;

    ConsoleReports(Target target, Duration timeout) {
        this.target = target;
        this.timeout = timeout;
    }

    private synchronized Rpc connect() {
        var connection = rpc;
        if (connection == null) {
            connection = Rpc.connect(target);
            rpc = connection;
        }
        return connection;
    }

    Optional<UsageReport> usage() {
        try {
            return UsageQuery.send(connect(), target.endpoints(), timeout);
        } catch (RpcException e) {
            var reason = e.isDenied() ? ConsoleException.Reason.NO_PERMISSION : ConsoleException.Reason.UNAVAILABLE;
            throw new ConsoleException(reason, String.valueOf(e.getMessage()));
        }
    }

    Optional<ClusterStatus> status() {
        try {
            return ClusterStatusQuery.sendToMajority(connect(), timeout).map(ConsoleReports::convert);
        } catch (RpcException _) {
            return Optional.empty(); // the list of members shows the cause
        }
    }

    private static ClusterStatus convert(ClusterStatusResponse status) {
        var members = status.getMembersList().stream()
                .map(member -> new ClusterStatus.Member(
                        Long.toHexString(member.getID()),
                        member.getName(),
                        member.getRole().name(),
                        member.getHealth().name(),
                        member.getLag(),
                        member.getAutopilot(),
                        ClusterStatusPrinter.program(member),
                        ClusterStatusPrinter.commit(member),
                        member.getLeaderPriority(),
                        member.getPriorityObstacle(),
                        List.copyOf(member.getFaultsList()),
                        member.hasClusterCa() ? ClusterStatusPrinter.trustedCaIds(member.getClusterCa()) : List.of()))
                .toList();
        return new ClusterStatus(
                status.getHasQuorum(), status.getFailureTolerance(), members, List.copyOf(status.getActivitiesList()));
    }

    @Override
    public void close() {
        var connection = rpc;
        if (connection != null) {
            connection.close();
        }
    }
}

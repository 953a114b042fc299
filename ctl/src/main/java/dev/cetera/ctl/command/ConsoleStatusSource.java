package dev.cetera.ctl.command;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.console.ClusterStatus;
import dev.cetera.ctl.rpc.ClusterStatusQuery;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Requests the cluster status for the console. It connects on first use, because the console also starts while the
/// cluster is down. Thread-safe.
final class ConsoleStatusSource implements Supplier<Optional<ClusterStatus>>, AutoCloseable {
    private final Target target;
    private final Duration timeout;
    private volatile @Nullable Rpc rpc;

    ConsoleStatusSource(Target target, Duration timeout) {
        this.target = target;
        this.timeout = timeout;
    }

    @Override
    public synchronized Optional<ClusterStatus> get() {
        try {
            var connected = rpc;
            if (connected == null) {
                connected = Rpc.to(target);
                rpc = connected;
            }
            return ClusterStatusQuery.send(connected, timeout).map(ConsoleStatusSource::convert);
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
                        member.getAutopilot()))
                .toList();
        return new ClusterStatus(
                status.getHasQuorum(), status.getFailureTolerance(), members, List.copyOf(status.getActivitiesList()));
    }

    @Override
    public void close() {
        var connected = rpc;
        if (connected != null) {
            connected.close();
        }
    }
}

package dev.cetera.lab.compare;

import dev.cetera.lab.cluster.Processes;
import java.io.IOException;
import java.util.ArrayList;

/// Counts the leases that are lost in a rolling upgrade from etcd, and in a rolling restart after it. Each member has a
/// CPU limit, and a Go client with that one endpoint. A member stops as soon as the one before is healthy. Stateless.
final class LeaseSuite {
    private static final double CORES = 0.5;
    private static final int TTL_SECONDS = 10;

    private LeaseSuite() {}

    static void measure(Run run) throws IOException, InterruptedException {
        try (var limits = new CpuLimits(run.cluster().members(), CORES)) {
            restartInTurn(run, limits, "rolling upgrade");
            restartInTurn(run, limits, "rolling restart");
        }
    }

    private static void restartInTurn(Run run, CpuLimits limits, String name) throws IOException, InterruptedException {
        var cluster = run.cluster();
        try (var processes = new Processes(cluster.member(0).log().resolveSibling(""));
                var probe = new GoLoad(cluster)) {
            var holders = new ArrayList<LeaseHolder>();
            for (var member : cluster.members()) {
                var etcdctl = run.commandLine(CommandLineSuite.goEtcdctl(), member);
                holders.add(LeaseHolder.start(processes, "client-" + member.name(), etcdctl, TTL_SECONDS));
            }
            long longestRestartNanos = 0;
            for (var member : cluster.members()) {
                long startNanos = System.nanoTime();
                member.terminate();
                limits.launch(member, run.program());
                probe.awaitHealthy();
                longestRestartNanos = Math.max(longestRestartNanos, System.nanoTime() - startNanos);
            }
            int lost = 0;
            double longestGap = 0;
            for (var holder : holders) {
                lost += holder.awaitNextRenewal() ? 0 : 1;
                longestGap = Math.max(longestGap, holder.longestGapSeconds());
            }
            run.record(name + ", leases of 10 s lost", lost);
            run.record(name + ", longest time without a renewal, s", longestGap);
            run.record(name + ", longest time from SIGTERM until healthy, s", longestRestartNanos / 1e9);
        }
    }
}

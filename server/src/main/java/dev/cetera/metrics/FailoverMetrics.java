package dev.cetera.metrics;

import dev.cetera.metrics.Registry.Sample;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/// The faults that failover hides from clients, and its actions. Thread-safe.
public final class FailoverMetrics {
    public final Counter handovers;
    public final Counter earlyElections;
    public final Counter repeatedProposals;
    public final Counter refusedCalls;
    public final Counter earlyApplies;
    public final Gauge slowDisk;
    public final Gauge stalled;
    public final Gauge unavailable;

    private final Registry registry;

    FailoverMetrics(Registry registry) {
        this.registry = registry;
        handovers = action(registry, "handover");
        earlyElections = action(registry, "early_election");
        repeatedProposals = action(registry, "repeated_proposal");
        refusedCalls = action(registry, "refused_call");
        earlyApplies = action(registry, "early_apply");
        slowDisk = registry.gauge("cetera_failover_slow_disk", "Whether a disk is slow or hangs: 1, else 0.");
        stalled = registry.gauge(
                "cetera_failover_stalled", "Whether the WAL or the backend makes no progress: 1, else 0.");
        unavailable =
                registry.gauge("cetera_failover_unavailable", "Whether the member redirects its clients: 1, else 0.");
    }

    private static Counter action(Registry registry, String action) {
        return registry.counter("cetera_failover_actions_total", "Actions that failover has taken.", "action", action);
    }

    /// Registers the gauge of the links to `peers`.
    public void bindCutLinks(Supplier<List<Long>> peers, LongPredicate isCut) {
        registry.collectedGauge(
                "cetera_failover_cut_link",
                "Whether only other members reach the peer: 1, else 0.",
                () -> peers.get().stream()
                        .map(id -> new Sample(isCut.test(id) ? 1 : 0, List.of("Remote", Long.toHexString(id))))
                        .toList());
    }
}

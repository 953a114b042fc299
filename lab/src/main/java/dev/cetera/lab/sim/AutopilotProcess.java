package dev.cetera.lab.sim;

import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.join.Damage;
import dev.cetera.node.join.Joiner;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.node.spi.NodeMetrics;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Runs a host as the launcher and a service manager run a member with `--autopilot`: each start examines the
/// directory, and joins a cluster first if that is needed. Confined to the simulation thread.
final class AutopilotProcess {
    private static final long ATTEMPT_PAUSE = 200 * EventQueue.MILLISECOND;

    final Host host;
    private final List<Host> hosts;
    private final Network network;
    private final Random random;
    private final NodeMetrics metrics;

    /// The damage at which the previous start has failed, or empty.
    private String foundDamage = "";

    /// Creates a process that is not running.
    ///
    /// @param actions receives what its joiners do
    AutopilotProcess(Host host, List<Host> hosts, Network network, Random random, Consumer<AutopilotAction> actions) {
        this.host = host;
        this.hosts = hosts;
        this.network = network;
        this.random = random;
        this.metrics = new NodeMetrics() {
            @Override
            public void autopilotActed(AutopilotAction action) {
                actions.accept(action);
            }
        };
    }

    void start() throws Exception {
        if (host.isRunning()) {
            return;
        }
        var environment = new Joiner.Environment(
                host.disk(), new WalOptions(Host.WAL_SEGMENT_BYTES), host.clock, random, metrics);
        var damage = foundDamage;
        foundDamage = "";
        Joiner joiner;
        try {
            joiner = Joiner.open(host.config(), environment, damage);
        } catch (SimulatedCrash | IOException failed) {
            host.stopped(failed);
            return;
        }
        if (joiner == null) {
            var _ = host.start();
        } else {
            host.startJoining(joiner);
            attempt(joiner);
        }
    }

    /// Returns whether a failure is damage, and if so passes it to the next start.
    boolean repairs(Throwable failure) {
        if (host.joiner() != null) {
            // A member without peers cannot be replaced, and exits at each start.
            return String.valueOf(failure.getMessage()).endsWith("no other member is known to replace it");
        }
        boolean damaged = Damage.causes(failure, host.config());
        foundDamage = damaged ? String.valueOf(failure.getMessage()) : "";
        return damaged;
    }

    /// Replaces the disk, and with it the damage that was found on it.
    void loseDisk() {
        foundDamage = "";
        host.loseDisk();
    }

    private void attempt(Joiner joiner) {
        int life = host.life();
        learnFromDialers(joiner);
        Executor blocking = task -> host.soon(life, random.nextInt(20_000) * EventQueue.MICROSECOND, task::run);
        var _ = joiner.attempt(new SimPeerClient(host, network), blocking)
                .whenComplete((ready, failed) -> host.soon(life, failed == null && !ready ? ATTEMPT_PAUSE : 0, () -> {
                    if (failed != null) {
                        host.stopped(CompletableFutures.cause(failed));
                    } else if (ready) {
                        host.joined();
                        var _ = host.start();
                    } else {
                        attempt(joiner);
                    }
                }));
    }

    /// Running members dial the peer URLs of their member list, and name their own.
    private void learnFromDialers(Joiner joiner) {
        var url = Host.peerUrl(host.name);
        for (var other : hosts) {
            if (network.connects(host, other)
                    && other.engine().membership().members().stream()
                            .anyMatch(member -> member.peerUrls().contains(url))) {
                joiner.learn(List.of(Host.peerUrl(other.name)));
            }
        }
    }
}

package dev.cetera.lab.sim;

import dev.cetera.disk.Fault;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/// Injects faults into the hosts of an [AutopilotSimulation], at random times and at the steps of a repair. Confined to
/// the simulation thread.
final class AutopilotFaults {
    private enum Kind {
        WIPE,
        BIT_FLIP,
        BACKEND_HEADER,
        WAL_LOST,
        KILL,
        POWER_LOSS,
        DISK_ERROR,
        CRASH_IN_WRITE,
        DISK_FULL,
        PAUSE,
        ISOLATE,
        CUT,
        LOSSY_NETWORK,
        HEAL_NETWORK
    }

    private static final Kind[] KINDS = Kind.values();

    /// The offsets of the magic numbers of a backend's two meta pages.
    private static final List<Integer> META_MAGIC = List.of(16, 4096 + 16);

    private final List<AutopilotProcess> processes;
    private final int initialMembers;
    private final AutopilotInvariants invariants;
    private final Network network;
    private final EventQueue eventQueue;
    private final Random random;
    private final Report.Counts counts;

    /// Whether data may be destroyed even if that costs the quorum.
    private final boolean reckless;

    private boolean quorumMayBeLost;
    private boolean ended;

    AutopilotFaults(
            List<AutopilotProcess> processes,
            int initialMembers,
            AutopilotInvariants invariants,
            Network network,
            EventQueue eventQueue,
            Random random,
            Report.Counts counts) {
        this.processes = processes;
        this.initialMembers = initialMembers;
        this.invariants = invariants;
        this.network = network;
        this.eventQueue = eventQueue;
        this.random = random;
        this.counts = counts;
        this.reckless = random.nextInt(3) == 0;
    }

    /// Returns whether so much data was destroyed that the cluster need not recover.
    boolean quorumMayBeLost() {
        return quorumMayBeLost;
    }

    void begin() {
        eventQueue.in(random.nextInt(4_000) * EventQueue.MILLISECOND, () -> {
            if (!ended) {
                inject(any());
                begin();
            }
        });
    }

    /// Sometimes injects a fault during or just after a step, into its host or another.
    void stepTaken(AutopilotProcess process) {
        if (random.nextInt(3) == 0) {
            var victim = random.nextBoolean() ? process : any();
            eventQueue.in(random.nextInt(1 << random.nextInt(20)) * EventQueue.MICROSECOND, () -> inject(victim));
        } else if (!ended && random.nextInt(4) == 0) {
            process.host.failSoon(Fault.CRASH, random.nextInt(40));
        }
    }

    void end() {
        ended = true;
        network.heal();
        processes.forEach(process -> process.host.heal());
    }

    private AutopilotProcess any() {
        return processes.get(random.nextInt(processes.size()));
    }

    private void inject(AutopilotProcess process) throws IOException {
        var host = process.host;
        var kind = random.nextInt(5) == 0 ? Kind.WIPE : KINDS[random.nextInt(KINDS.length)];
        if (ended || !isAllowed(kind, host)) {
            return;
        }
        counts.add("autopilot", kind.name(), 1);
        long duration = random.nextInt(6_000) * EventQueue.MILLISECOND;
        switch (kind) {
            case WIPE -> {
                invariants.emptied(host);
                process.loseDisk();
            }
            case BIT_FLIP, BACKEND_HEADER, WAL_LOST -> damage(kind, host);
            case KILL -> host.kill();
            case POWER_LOSS -> host.losePower();
            case DISK_ERROR -> host.failSoon(Fault.IO_ERROR, random.nextInt(30));
            case CRASH_IN_WRITE -> host.failSoon(Fault.CRASH, random.nextInt(30));
            case DISK_FULL -> host.fill(duration);
            case PAUSE -> host.pause(duration);
            case ISOLATE ->
                processes.forEach(other -> {
                    cut(host, other.host, duration);
                    cut(other.host, host, duration);
                });
            case CUT -> cut(host, any().host, duration);
            case LOSSY_NETWORK -> network.disturb(random.nextInt(100), random.nextInt(100), random.nextInt(100), 300);
            case HEAL_NETWORK -> network.heal();
        }
    }

    private void cut(Host from, Host to, long nanos) {
        network.cut(from, to);
        eventQueue.in(nanos, () -> network.reconnect(from, to));
    }

    private boolean isAllowed(Kind kind, Host host) {
        return switch (kind) {
            // If all initial members are empty, they rightly bootstrap a new cluster.
            case WIPE, WAL_LOST -> anotherInitialMemberHasData(host) && mayDestroy(host);
            case BIT_FLIP, BACKEND_HEADER -> host.isUp() && mayDestroy(host);
            default -> host.isRunning();
        };
    }

    private boolean anotherInitialMemberHasData(Host host) {
        return processes.subList(0, initialMembers).stream()
                .anyMatch(other -> other.host != host && invariants.hasData(other.host));
    }

    private boolean mayDestroy(Host host) {
        boolean survives = invariants.quorumSurvives(host, processes.size());
        quorumMayBeLost |= reckless && !survives;
        return reckless || survives;
    }

    private void damage(Kind kind, Host host) throws IOException {
        invariants.damaged(host);
        if (kind == Kind.BIT_FLIP) {
            host.flipBit();
            return;
        }
        host.losePower();
        var disk = host.disk();
        if (kind == Kind.BACKEND_HEADER) {
            host.indexChecks().expectDamage();
            for (int offset : META_MAGIC) {
                disk.flipBit(Host.BACKEND, offset, 0);
            }
        } else if (disk.exists(Host.LOG)) {
            invariants.emptied(host);
            for (var name : disk.list(Host.LOG)) {
                disk.delete(Host.LOG.resolve(name));
            }
            disk.syncDirectory(Host.LOG);
        }
    }
}

package dev.cetera.lab.sim.autopilot;

import dev.cetera.disk.Fault;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.network.Network;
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

    private final AutopilotWorld world;
    private final Network network;
    private final EventQueue eventQueue;
    private final Random random;

    /// The longest time between two faults. With few faults, the operator's procedures get further.
    private final int maxPauseMillis;

    private boolean stopped;

    AutopilotFaults(AutopilotWorld world) {
        this.world = world;
        this.network = world.network;
        this.eventQueue = world.eventQueue;
        this.random = world.childRandom();
        this.maxPauseMillis = random.nextBoolean() ? 4_000 : 12_000;
        world.onStep(this::onAutopilotStep);
    }

    void start() {
        eventQueue.schedule(random.nextInt(maxPauseMillis) * EventQueue.MILLISECOND, () -> {
            if (!stopped) {
                inject(randomProcess());
                start();
            }
        });
    }

    /// Sometimes injects a fault during or just after a step, into its host or another.
    private void onAutopilotStep(AutopilotProcess process) {
        int oneIn = maxPauseMillis / 1_000;
        if (random.nextInt(oneIn) == 0) {
            var victim = random.nextBoolean() ? process : randomProcess();
            eventQueue.schedule(random.nextInt(1 << random.nextInt(20)) * EventQueue.MICROSECOND, () -> inject(victim));
        } else if (!stopped && random.nextInt(oneIn) == 0) {
            process.host.faults.armDiskFault(Fault.CRASH, random.nextInt(40));
        }
    }

    void stop() {
        stopped = true;
        network.heal();
        world.processes.forEach(process -> process.host.heal());
    }

    private AutopilotProcess randomProcess() {
        return world.pickRandom(
                world.processes.stream().filter(process -> !process.isRetired()).toList());
    }

    private void inject(AutopilotProcess process) throws IOException {
        var host = process.host;
        var kind = random.nextInt(5) == 0 ? Kind.WIPE : KINDS[random.nextInt(KINDS.length)];
        if (stopped || !process.isEnabled() || !isAllowed(kind, process)) {
            return;
        }
        world.record(process, kind.name());
        long duration = random.nextInt(6_000) * EventQueue.MILLISECOND;
        switch (kind) {
            case WIPE -> process.loseDisk();
            case BIT_FLIP, BACKEND_HEADER, WAL_LOST -> damage(kind, process);
            case KILL -> host.kill();
            case POWER_LOSS -> host.losePower();
            case DISK_ERROR -> host.faults.armDiskFault(Fault.IO_ERROR, random.nextInt(30));
            case CRASH_IN_WRITE -> host.faults.armDiskFault(Fault.CRASH, random.nextInt(30));
            case DISK_FULL -> host.faults.fillDisk(duration);
            case PAUSE -> host.scheduler.pause(duration);
            case ISOLATE ->
                world.processes.forEach(other -> {
                    cut(host, other.host, duration);
                    cut(other.host, host, duration);
                });
            case CUT -> cut(host, randomProcess().host, duration);
            case LOSSY_NETWORK ->
                network.setFaultRates(random.nextInt(100), random.nextInt(100), random.nextInt(100), 300);
            case HEAL_NETWORK -> network.heal();
        }
        world.processes.forEach(AutopilotProcess::updateWitnesses);
    }

    private void cut(Host from, Host to, long nanos) {
        network.cut(from, to);
        eventQueue.schedule(nanos, () -> network.reconnect(from, to));
    }

    private static boolean isAllowed(Kind kind, AutopilotProcess process) {
        return switch (kind) {
            case WIPE, WAL_LOST -> !process.hasProtectedDisk() && process.deployment.mayLoseData(process);
            // A single member that is damaged must keep its directory, too.
            case BIT_FLIP, BACKEND_HEADER ->
                process.host.isUp()
                        && !process.hasProtectedDisk()
                        && (process.deployment.mayLoseData(process) || process.deployment.allowsStep(false));
            default -> process.host.isRunning();
        };
    }

    private void damage(Kind kind, AutopilotProcess process) throws IOException {
        var host = process.host;
        process.deployment.invariants.onDamaged(process);
        if (kind == Kind.BIT_FLIP) {
            host.faults.flipBit();
            return;
        }
        host.losePower();
        var disk = host.disk();
        if (kind == Kind.BACKEND_HEADER) {
            host.indexChecks().expectDamage();
            for (int offset : META_MAGIC) {
                disk.flipBit(Host.BACKEND, offset, 0);
            }
        } else if (disk.exists(Host.WAL_DIR)) {
            process.deployment.invariants.onEmptied(process);
            for (var name : disk.list(Host.WAL_DIR)) {
                disk.delete(Host.WAL_DIR.resolve(name));
            }
            disk.syncDirectory(Host.WAL_DIR);
        }
    }
}

package dev.cetera.lab.sim.autopilot;

import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.reference.ReferenceLog;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Simulates members with `--autopilot` from one seed. They bootstrap, join and replace each other while
/// [AutopilotFaults] destroys disks, [AutopilotOperator] changes the cluster by hand, and [AutopilotNeighbour] reuses
/// its addresses. [AutopilotInvariants] and [AutopilotClients] check safety throughout.
///
/// When the faults end, every process must become a serving voter. The operator helps only where autopilot cannot know
/// what to do, or a majority may have lost its data. A [RecoveryDrill] ends the run. Confined to one thread.
public final class AutopilotSimulation {
    private static final String RECOVERED = "recovered";
    private static final int TRACE_TAIL_LINES = 150;
    private static final long RECOVERY_LIMIT = 120 * EventQueue.SECOND;

    /// How long after the faults the operator begins to help.
    private static final long OPERATOR_DELAY = 15 * EventQueue.SECOND;

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final AutopilotFaults faults;
    private final AutopilotOperator operator;

    private AutopilotSimulation(long seed, int initialMembers, Trace.Reader reader) {
        this.world = new AutopilotWorld(seed, reader);
        var urls = Stream.generate(world::newAddress).limit(initialMembers).toList();
        var token = world.oneIn(3) ? AutopilotFlags.DEFAULT_TOKEN : "simulated";
        this.deployment = new AutopilotDeployment(world, "m", "m", token, urls, world.oneIn(4));
        this.faults = new AutopilotFaults(world);
        this.operator = new AutopilotOperator(world, deployment);
    }

    /// Runs one seed.
    ///
    /// @param members the number of initial members; up to two more join by themselves
    /// @throws SimulationFailure if a guarantee is violated
    public static Report run(long seed, int members) {
        return run(seed, members, Trace.Reader.NONE);
    }

    static Report run(long seed, int members, Trace.Reader reader) {
        var simulation = new AutopilotSimulation(seed, members, reader);
        try {
            return simulation.run();
        } catch (Exception | Error e) {
            throw new SimulationFailure(
                    seed, members, replayReader -> run(seed, members, replayReader), e, simulation.artifacts());
        } finally {
            simulation.world.processes.forEach(process -> process.host.scheduler.finishBackgroundWork());
        }
    }

    private Report run() throws Exception {
        for (int i = world.random.nextInt(3); i > 0; i--) {
            world.scheduleWithin(8_000, deployment.addJoiner(world.newAddress())::enable);
        }
        faults.start();
        operator.start();
        for (int i = 20 + world.random.nextInt(30); i > 0 && !isUndecidable(); i--) {
            runSecond();
        }
        world.trace.add("the faults end");
        faults.stop();
        operator.stop();
        var outcome = awaitRecovery();
        world.record(deployment, outcome);
        if (outcome.equals(RECOVERED) && deployment.isComplete()) {
            new RecoveryDrill(world, deployment).run();
        }
        return world.counts
                .add("autopilot", "writes", deployment.clients.acknowledgedCount())
                .report(world.trace.hash());
    }

    private void runSecond() throws Exception {
        world.eventQueue.runUntil(world.now() + EventQueue.SECOND);
        world.deployments.forEach(AutopilotDeployment::updateQuorumRisk);
    }

    private boolean isUndecidable() {
        return world.deployments.stream().anyMatch(candidate -> candidate.invariants.isUndecidable());
    }

    /// Returns the outcome of the run.
    private String awaitRecovery() throws Exception {
        long sinceNanos = world.now();
        var outcome = RECOVERED;
        while (!isUndecidable() && !hasRecovered(sinceNanos)) {
            long waitedNanos = world.now() - sinceNanos;
            ReferenceLog.check(
                    waitedNanos < RECOVERY_LIMIT,
                    () -> "autopilot does not repair the cluster"
                            + (operator.isBusy() ? ", and the operator is blocked: " : ": ") + describe());
            if (waitedNanos >= OPERATOR_DELAY) {
                operator.applyRemedies();
            }
            if (waitedNanos >= 2 * OPERATOR_DELAY && deployment.quorumMayBeLost()) {
                if (!operator.recover()) {
                    return "no usable data";
                }
                outcome = "recovered by hand";
                sinceNanos = world.now();
            }
            runSecond();
        }
        if (isUndecidable()) {
            return "cluster unreachable";
        }
        var readChecks = world.deployments.stream()
                .map(candidate -> candidate.clients.readAll())
                .toList();
        for (int i = 0; !readChecks.stream().allMatch(reads -> reads.getAsBoolean()); i++) {
            ReferenceLog.check(i < 3, () -> "the repaired cluster does not serve every read");
            runSecond();
        }
        return outcome;
    }

    private boolean hasRecovered(long sinceNanos) {
        return !operator.isBusy()
                && world.deployments.stream()
                        .allMatch(candidate -> candidate.isComplete() && candidate.clients.hasServedSince(sinceNanos));
    }

    private List<String> describe() {
        return world.deployments.stream()
                .flatMap(candidate -> candidate.processes().stream())
                .map(AutopilotProcess::describe)
                .toList();
    }

    private SimulationFailure.Artifacts artifacts() {
        var disks = new TreeMap<String, FakeDisk>();
        world.processes.forEach(process -> disks.put(process.host.name, process.host.disk()));
        var noHistory = new History(List.of(), List.of(), false, disks.size());
        return new SimulationFailure.Artifacts(
                world.trace.tail(TRACE_TAIL_LINES), noHistory, disks, world.trace.hash());
    }
}

package dev.cetera.lab.sim.autopilot;

import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.network.SimPeerClient;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.bootstrap.AcceptedRecovery;
import dev.cetera.node.bootstrap.RecoveryPlanner;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Takes the quorum from a healthy deployment, and runs `cluster recover` on all survivors. Checks that at most one
/// recovers, and that a crash at any disk operation does not change the result. It runs without other faults, because
/// no plan is safe in a partition. Confined to the simulation thread.
final class RecoveryDrill {
    private static final Path MEMBER_DIR = Host.DATA.resolve("member");
    private static final long REVISION_BUMP = 1_000_000;
    private static final long PAUSE =
            RecoveryPlanner.PAUSE_ELECTIONS * Host.ELECTION_TICKS * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    /// The longest delay of a command or a restart. It exceeds [#PAUSE], so a plan can miss a survivor.
    private static final int MAX_DELAY_MILLIS = 8_000;

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final Set<AutopilotProcess> accepted = new HashSet<>();
    private final Set<AutopilotProcess> recovered = new HashSet<>();

    /// Stopped survivors that start with a request just when another one goes down to carry out its plan.
    private final List<AutopilotProcess> rivals = new ArrayList<>();

    RecoveryDrill(AutopilotWorld world, AutopilotDeployment deployment) {
        this.world = world;
        this.deployment = deployment;
    }

    void run() throws Exception {
        var processes = new ArrayList<>(deployment.processes());
        if (processes.size() < 2) {
            return;
        }
        Collections.shuffle(processes, world.random);
        var survivors = processes.subList(0, processes.size() / 2);
        processes.subList(survivors.size(), processes.size()).forEach(AutopilotProcess::disable);
        world.eventQueue.runUntil(world.now() + PAUSE);
        for (var survivor : survivors) {
            survivor.configure(survivor.flags().withForceNewCluster(false));
            deployment.invariants.expectRemoval(survivor);
            deployment.clients.forgetAfter(deployment.invariants.durableRevision(survivor));
        }
        boolean atOnce = survivors.size() == 1 || world.oneIn(3);
        for (var survivor : survivors) {
            if (!atOnce && !world.oneIn(3)) {
                survivor.disable();
                if (survivor != survivors.getFirst() && !world.oneIn(4)) {
                    rivals.add(survivor);
                    continue;
                }
            }
            world.scheduleWithin(atOnce ? 1 : MAX_DELAY_MILLIS, () -> request(survivor));
        }
        world.eventQueue.runUntil(world.now() + 4 * (MAX_DELAY_MILLIS * EventQueue.MILLISECOND + PAUSE));
        if (atOnce) {
            ReferenceLog.check(accepted.size() == 1, () -> accepted.size() + " survivors accept a plan at once");
            ReferenceLog.check(
                    recovered.stream().anyMatch(AutopilotProcess::isServing), () -> "no survivor has recovered");
        }
        if (survivors.size() > 1) {
            world.record(deployment, accepted.size() > 1 ? "RIVAL_RECOVERIES" : "CONCURRENT_RECOVER");
        }
    }

    /// Starts a survivor if it is stopped, and lets it serve the request after its replay.
    private void request(AutopilotProcess survivor) throws Exception {
        survivor.enable();
        var host = survivor.host;
        int incarnation = host.incarnation();
        if (!host.isUp()) {
            return;
        }
        var planner = new RecoveryPlanner(
                host.node()::report,
                host.node()::members,
                new SimPeerClient(host, world.network),
                task -> host.schedule(incarnation, PAUSE, task::run));
        host.schedule(incarnation, EventQueue.SECOND, () -> {
            var _ = planner.plan(REVISION_BUMP)
                    .thenAccept(plan -> world.eventQueue.schedule(0, () -> {
                        world.trace.add(host.name, "has planned a recovery:", plan.refusal());
                        if (plan.refusal().isEmpty() && host.incarnation() == incarnation) {
                            accept(survivor, plan);
                        }
                    }));
        });
    }

    private void accept(AutopilotProcess survivor, RecoveryPlan plan) throws Exception {
        long revision = survivor.host.node().revision() + unappliedPuts(survivor.host) + REVISION_BUMP;
        accepted.add(survivor);
        survivor.disable();
        if (deployment.processes().size() < 4 && world.oneIn(4)) {
            crashAtEachOperation(survivor, plan, revision);
        }
        AcceptedRecovery.accept(survivor.host.disk(), MEMBER_DIR, plan);
        int downMillis = world.random.nextInt(MAX_DELAY_MILLIS);
        if (!rivals.isEmpty()) {
            request(rivals.removeLast());
            downMillis += MAX_DELAY_MILLIS * 3 / 4; // enough for the rival's plan
        }
        world.eventQueue.schedule(downMillis * EventQueue.MILLISECOND, () -> {
            if (world.oneIn(2)) {
                survivor.host.faults.armDiskFault(Fault.CRASH, 1 + world.random.nextInt(80));
                var _ = survivor.host.start();
                survivor.host.losePower();
            }
            if (isPending(survivor.host)) {
                world.scheduleWithin(MAX_DELAY_MILLIS, () -> restart(survivor, revision));
            } else {
                restart(survivor, revision);
            }
        });
    }

    /// Counts the puts that a recovery applies besides those that the member has. Each must take one revision.
    private static long unappliedPuts(Host host) throws Exception {
        host.log().readNewRecords();
        long count = 0;
        for (long index = host.state().appliedIndex() + 1; index <= host.state().recoverableIndex(); index++) {
            count += host.log().putAt(index) == null ? 0 : 1;
        }
        return count;
    }

    private void restart(AutopilotProcess survivor, long revision) throws Exception {
        survivor.enable();
        if (survivor.host.isUp() && reportsSuccess(survivor.host)) {
            checkResult(survivor.host, revision);
            recovered.add(survivor);
            ReferenceLog.check(recovered.size() == 1, () -> survivor + " is the second survivor that recovers");
        } else {
            survivor.disable();
        }
    }

    /// Tries each crash on a copy of the disk, while no time passes.
    private void crashAtEachOperation(AutopilotProcess survivor, RecoveryPlan plan, long revision) throws Exception {
        var host = survivor.host;
        var original = host.disk();
        for (int operation = 1; ; operation++) {
            survivor.replaceDisk(original.copy());
            host.faults.armDiskFault(Fault.CRASH, operation);
            try {
                AcceptedRecovery.accept(host.disk(), MEMBER_DIR, plan);
                if (host.start()) {
                    break;
                }
            } catch (SimulatedCrash _) {
                host.losePower();
                if (!isPending(host)) {
                    continue; // the member has promised nothing yet
                }
            }
            world.record(survivor, "CRASH_IN_RECOVERY");
            ReferenceLog.check(
                    host.start() && reportsSuccess(host), () -> host + " does not complete its recovery after a crash");
            checkResult(host, revision);
        }
        survivor.replaceDisk(original);
    }

    private static boolean isPending(Host host) {
        return host.disk().exists(MEMBER_DIR.resolve(RecoveryFiles.ACCEPTED));
    }

    private static boolean reportsSuccess(Host host) throws IOException {
        return !isPending(host)
                && RecoveryFiles.parseFailure(host.disk().bytes(MEMBER_DIR.resolve(RecoveryFiles.RESULT)))
                        .isEmpty();
    }

    private static void checkResult(Host host, long revision) {
        var view = host.engine().machine().store().view();
        ReferenceLog.check(
                view.revision() == revision
                        && view.compactRevision() == revision
                        && host.state().membership().ids().equals(List.of(host.memberId())),
                () -> host + " reports a recovery to revision " + revision + ", but is at " + view.revision()
                        + " with the members " + host.state().membership().ids());
    }
}

package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.Member;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Changes a deployment by hand while autopilot and the faults go on. It follows one random procedure at a time, which
/// begins at a random time or at a step of autopilot. Confined to the simulation thread.
final class AutopilotOperator {
    private enum Step {
        MEMBER_ADD,
        MEMBER_REMOVE,
        MEMBER_REPLACE,
        MEMBER_UPDATE,
        MEMBER_PROMOTE,
        MOVE_EMPTY,
        NO_CREDENTIAL,
        SCALE_TO_ONE,
        VOLUME_MISSING,
        FAILING_DISK,
        FORCE_NEW_CLUSTER,
        RECOVER,
        RESTORE_ALL,
        RESTORE_ONE,
        RESTORE_STRAY
    }

    private static final int MAX_PROCESSES = 6;

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final AutopilotInvariants invariants;
    private final AutopilotProcedure procedure;
    private final AutopilotCommands commands;
    private final AutopilotRemedies remedies;
    private final AutopilotRecovery recovery;
    private final AutopilotNeighbour neighbour;

    /// The steps of this run. With few of them, each occurs repeatedly and in combination with the others.
    private final List<Step> steps;

    private boolean stopped;

    AutopilotOperator(AutopilotWorld world, AutopilotDeployment deployment) {
        this.world = world;
        this.deployment = deployment;
        this.invariants = deployment.invariants;
        this.procedure = new AutopilotProcedure(world);
        this.commands = new AutopilotCommands(world, deployment);
        this.remedies = new AutopilotRemedies(world, deployment);
        this.recovery = new AutopilotRecovery(world, deployment, procedure);
        this.neighbour = new AutopilotNeighbour(world, deployment);
        this.steps = Arrays.stream(Step.values()).filter(_ -> world.oneIn(3)).toList();
        world.onStep(_ -> {
            if (world.oneIn(4)) {
                world.scheduleWithin(1 << world.random.nextInt(9), this::startRandomProcedure);
            }
        });
    }

    void start() {
        world.scheduleWithin(4_000, () -> {
            startRandomProcedure();
            start();
        });
    }

    /// Begins no further procedure.
    void stop() {
        stopped = true;
    }

    boolean isBusy() {
        return procedure.isInProgress();
    }

    void applyRemedies() {
        remedies.apply(!isBusy());
        neighbour.applyRemedies();
    }

    /// Recovers from a loss of the quorum, and returns false if no member has usable data.
    boolean recover() throws Exception {
        var survivors = recovery.survivors();
        if (!survivors.isEmpty()) {
            recovery.forceNewCluster(world.pickRandom(survivors));
        }
        return !survivors.isEmpty();
    }

    private void startRandomProcedure() throws Exception {
        if (stopped || steps.isEmpty() || isBusy() || !invariants.hasCluster()) {
            return;
        }
        var step = world.pickRandom(steps);
        var joining = deployment.processesWhere(process -> process.isEnabled() && !process.isServing());
        var process = world.pickRandom(joining.isEmpty() || world.oneIn(2) ? deployment.processes() : joining);
        if (process.isEnabled() && isPossible(step, process)) {
            world.record(process, step.name());
            runStep(step, process);
        }
    }

    private boolean isPossible(Step step, AutopilotProcess process) {
        int size = deployment.processes().size();
        boolean isSurvivor = recovery.survivors().contains(process);
        return switch (step) {
            case MEMBER_ADD -> size < MAX_PROCESSES && mayAdd(size + 1);
            case MEMBER_REMOVE, MEMBER_REPLACE -> isSurvivor && process.isServing() && mayRemove(process);
            case MEMBER_UPDATE -> isSurvivor && process.isServing() && deployment.allowsStep(size != 2);
            case MEMBER_PROMOTE -> deployment.members().stream().anyMatch(Member::learner);
            case MOVE_EMPTY, VOLUME_MISSING, FAILING_DISK -> deployment.mayLoseData(process);
            case NO_CREDENTIAL -> world.processes.size() < 2 * MAX_PROCESSES && world.oneIn(3);
            case SCALE_TO_ONE -> size > 1 && isSurvivor && deployment.isComplete();
            case FORCE_NEW_CLUSTER, RECOVER, RESTORE_ALL, RESTORE_ONE ->
                isSurvivor && deployment.processes().stream().allMatch(AutopilotProcess::isEnabled);
            case RESTORE_STRAY -> !recovery.survivors().isEmpty() && deployment.mayLoseData(process);
        };
    }

    private void runStep(Step step, AutopilotProcess process) throws Exception {
        switch (step) {
            case MEMBER_ADD -> add(deployment.addJoiner(world.newAddress()));
            case MEMBER_REMOVE -> remove(process, () -> retire(process));
            case MEMBER_REPLACE -> remove(process, () -> restartEmpty(List.of(process)));
            case MEMBER_UPDATE -> update(process);
            case MEMBER_PROMOTE ->
                deployment.members().stream()
                        .filter(Member::learner)
                        .forEach(learner -> commands.promote(learner.id()));
            case MOVE_EMPTY -> moveEmpty(process);
            case NO_CREDENTIAL -> startWithoutCredential(deployment.addJoiner(world.newAddress()));
            case SCALE_TO_ONE -> scaleDown(process, List.of());
            case VOLUME_MISSING -> unmount(process);
            case FAILING_DISK -> breakDisk(process);
            case FORCE_NEW_CLUSTER -> recovery.forceNewCluster(process);
            case RECOVER -> recovery.recover(process);
            case RESTORE_ALL -> recovery.restore(process, deployment.processes());
            case RESTORE_ONE -> recovery.restore(process, List.of(world.pickRandom(deployment.processes())));
            case RESTORE_STRAY -> recovery.restoreStray(world.pickRandom(recovery.survivors()), process);
        }
    }

    // Adding

    private boolean mayAdd(int size) {
        return deployment.allowsStep(invariants.quorumSurvives(null, size == 2 ? 1 : size));
    }

    /// Runs `member add`, and starts the process with the settings that it prints.
    private void add(AutopilotProcess process) throws Exception {
        procedure.repeat(
                () -> commands.add(process.flags().peerUrl(), Feature.LEARNERS.in(world.release) && world.oneIn(2)),
                () -> unstartedMember(process).isPresent(),
                () -> {
                    remedies.onManuallyAdded(
                            unstartedMember(process).orElseThrow().id());
                    var initialCluster = new TreeMap<String, String>();
                    deployment.latestMembers().stream()
                            .filter(Member::isStarted)
                            .forEach(member -> initialCluster.put(
                                    member.name(), member.peerUrls().getFirst()));
                    initialCluster.put(process.flags().name(), process.flags().peerUrl());
                    process.configure(process.flags().afterMemberAdd(initialCluster));
                    procedure.continueWithin(2_000, process::enable);
                });
    }

    private Optional<Member> unstartedMember(AutopilotProcess process) {
        return deployment.latestMembers().stream()
                .filter(member -> !member.isStarted() && process.matches(member))
                .findFirst();
    }

    private void startWithoutCredential(AutopilotProcess process) throws Exception {
        process.removeCertificate();
        process.enable();
        procedure.continueWithin(4_000, process::retire);
    }

    // Removing

    private boolean mayRemove(AutopilotProcess process) {
        if (deployment.processes().size() == 2 && deployment.isComplete()) {
            // As in etcd, the removed member may exit before the other one knows that the removal is committed.
            deployment.riskQuorum();
            return deployment.processes().stream().allMatch(invariants::isIntact);
        }
        return deployment.mayLoseData(process);
    }

    /// Runs `member remove`. The process may be restarted with its directory for a while, and must then stay out.
    private void remove(AutopilotProcess process, EventQueue.Action next) throws Exception {
        long id = process.host.memberId();
        invariants.expectRemoval(process);
        process.protectDisk(true);
        procedure.repeat(
                () -> commands.remove(id),
                () -> deployment
                        .leader()
                        .filter(leader -> leader.state().membership().isRemoved(id))
                        .isPresent(),
                () -> procedure.continueWithin(4_000, () -> {
                    ReferenceLog.check(
                            process.host.memberId() == id,
                            () -> process + " has joined again after the operator removed it");
                    process.disable();
                    process.loseDisk();
                    next.run();
                }));
    }

    private void retire(AutopilotProcess process) {
        process.retire();
        releaseAddress(process.flags().peerUrl());
    }

    /// Starts removed processes with empty directories, as they are or after `member add`.
    private void restartEmpty(List<AutopilotProcess> removed) throws Exception {
        if (removed.size() == 1
                && world.oneIn(2)
                && mayAdd(deployment.processes().size())) {
            add(removed.getFirst());
        } else if (!removed.isEmpty()) {
            procedure.continueWithin(1_000, () -> {
                removed.getFirst().enable();
                restartEmpty(removed.subList(1, removed.size()));
            });
        }
    }

    /// Removes all members but one, and then starts them anew.
    private void scaleDown(AutopilotProcess survivor, List<AutopilotProcess> removed) throws Exception {
        var others = deployment.processesWhere(process -> process != survivor);
        var next = others.isEmpty() ? null : world.pickRandom(others);
        if (next != null && next.isServing() && invariants.isIntact(next) && mayRemove(next)) {
            var allRemoved = new ArrayList<>(removed);
            allRemoved.add(next);
            remove(next, () -> {
                next.retire();
                scaleDown(survivor, allRemoved);
            });
        } else {
            if (others.isEmpty()) {
                world.record(survivor, "SCALED_TO_ONE");
            }
            removed.forEach(AutopilotProcess::disable);
            restartEmpty(removed);
        }
    }

    // Addresses

    /// Runs `member update`, and restarts the process at its new address.
    private void update(AutopilotProcess process) throws Exception {
        var oldPeerUrl = process.flags().peerUrl();
        var url = world.newAddress();
        world.network.assign(url, process.host);
        process.protectDisk(true);
        procedure.repeat(
                () -> commands.update(process.host.memberId(), url),
                () -> deployment.members().stream()
                        .anyMatch(member -> member.peerUrls().contains(url)),
                () -> {
                    process.protectDisk(false);
                    deployment.move(process, url);
                    process.host.kill();
                    releaseAddress(oldPeerUrl);
                });
    }

    /// Ends a process, which comes back empty and at another address, as a pod does.
    private void moveEmpty(AutopilotProcess process) {
        var oldPeerUrl = process.flags().peerUrl();
        process.disable();
        process.loseDisk();
        deployment.move(process, world.newAddress());
        releaseAddress(oldPeerUrl);
        procedure.continueWithin(world.oneIn(2) ? 1_000 : 10_000, process::enable);
    }

    private void releaseAddress(String url) {
        world.network.release(url);
        if (world.oneIn(2)) {
            neighbour.reuseAddress(url);
        }
    }

    // Disks

    /// Starts a process without its volume, and later with it.
    private void unmount(AutopilotProcess process) {
        var directory = invariants.onUnmounted(process);
        process.host.kill();
        var volume = process.host.disk();
        process.replaceDisk(new FakeDisk(world.random.nextLong()));
        procedure.continueWithin(
                12_000,
                () -> procedure.await(() -> deployment.mayLoseData(process), () -> {
                    world.record(process, "VOLUME_RETURNS");
                    invariants.onMounted(process, directory);
                    process.replaceDisk(volume);
                }));
    }

    private void breakDisk(AutopilotProcess process) {
        process.breakDisk();
        long deadlineNanos = world.now() + (world.oneIn(4) ? 80 : 15) * EventQueue.SECOND;
        procedure.continueWithin(
                1,
                () -> procedure.await(() -> world.now() > deadlineNanos || !process.hasFailingDisk(), () -> {
                    if (process.hasFailingDisk()) {
                        process.loseDisk();
                    }
                }));
    }
}

package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.Member;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// What the operator does for a cluster that has not recovered. Each remedy covers one case in which autopilot cannot
/// know what to do, so this class lists all exemptions from the check that it repairs the cluster. Confined to the
/// simulation thread.
final class AutopilotRemedies {
    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final AutopilotCommands commands;

    /// The IDs that `member add` has created. They have no name until they start.
    private final Set<Long> manuallyAddedIds = new HashSet<>();

    AutopilotRemedies(AutopilotWorld world, AutopilotDeployment deployment) {
        this.world = world;
        this.deployment = deployment;
        this.commands = new AutopilotCommands(world, deployment);
    }

    void onManuallyAdded(long id) {
        manuallyAddedIds.add(id);
    }

    /// Applies the remedies that are due.
    ///
    /// @param isMembershipStable whether no procedure is changing the member list
    void apply(boolean isMembershipStable) {
        var members = deployment.members();
        for (var process : deployment.processes()) {
            switch (process.exitReason()) {
                case DISK -> {
                    world.record(process, "remedy: new disk");
                    process.loseDisk();
                }
                case FORCE_FLAG -> {
                    world.record(process, "remedy: no flag");
                    process.configure(process.flags().withForceNewCluster(false));
                }
                case REMOVED, OTHER -> {}
            }
            if (isMembershipStable && !members.isEmpty()) {
                reconcile(process, members);
            }
        }
        for (var member : members) {
            if ((isMembershipStable || !member.isStarted())
                    && (manuallyAddedIds.contains(member.id())
                            || (!member.isStarted() && deployment.invariants.isFromRestore(member.id())))
                    && deployment
                            .processesWhere(process -> process.matches(member))
                            .isEmpty()) {
                // Its process has moved before it started.
                world.record(deployment, "remedy: remove");
                commands.remove(member.id());
            }
        }
    }

    /// Empties the directories of initial members that wait for a caller which no longer exists.
    void unblockBootstrap() {
        if (!deployment.invariants.hasCluster()
                && deployment.processes().stream().anyMatch(AutopilotRemedies::waitsForMissingPeer)) {
            world.record(deployment, "remedy: empty all");
            deployment.processes().forEach(AutopilotProcess::loseDisk);
        }
    }

    private static boolean waitsForMissingPeer(AutopilotProcess process) {
        return process.describe().contains("if it is gone for good");
    }

    private void reconcile(AutopilotProcess process, List<Member> members) {
        var url = process.flags().peerUrl();
        if (process.exitReason() == AutopilotProcess.ExitReason.REMOVED
                && members.stream().noneMatch(process::matches)) {
            // A removal without a successor looks like `cluster leave`.
            world.record(process, "remedy: wipe");
            process.loseDisk();
        } else if (process.host.joiner() != null && !canFindCluster(process.flags())) {
            world.record(process, "remedy: --join");
            deployment.move(process, url);
            process.host.kill();
        }
        for (var member : members) {
            if (process.isServing()
                    && member.id() == process.host.memberId()
                    && !member.peerUrls().contains(url)) {
                // A recovery has interrupted or undone a move.
                world.record(process, "remedy: update");
                commands.update(member.id(), url);
            }
        }
    }

    /// Returns whether the flags name the URL of a member that serves, or are those of the cluster's initial members.
    private boolean canFindCluster(AutopilotFlags flags) {
        return !deployment
                        .processesWhere(other -> other.isServing()
                                && flags.contacts().contains(other.flags().peerUrl()))
                        .isEmpty()
                || (!flags.existing()
                        && deployment.invariants.hasListed(
                                flags.initialCluster().values()));
    }
}

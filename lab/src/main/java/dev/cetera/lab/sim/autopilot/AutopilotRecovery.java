package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.ctl.snapshot.Restore;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.node.bootstrap.AcceptedRecovery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// The operator's procedures that start a cluster anew from one member's data: `cluster recover`,
/// `--force-new-cluster` and `snapshot restore`.
/// The flags of all other members stay as they are. Confined to the simulation thread.
final class AutopilotRecovery {
    private static final long REVISION_BUMP = 1_000;

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final AutopilotInvariants invariants;
    private final AutopilotProcedure procedure;
    private int restoreCount;

    AutopilotRecovery(AutopilotWorld world, AutopilotDeployment deployment, AutopilotProcedure procedure) {
        this.world = world;
        this.deployment = deployment;
        this.invariants = deployment.invariants;
        this.procedure = procedure;
    }

    /// Returns the processes that have the data of a member which has caught up once.
    List<AutopilotProcess> survivors() {
        return deployment.processesWhere(process -> invariants.isIntact(process)
                && invariants.durableRevision(process) > 0
                && invariants.membersKnownTo(process).stream()
                        .anyMatch(member -> member.id() == process.host.memberId()
                                && !member.clientUrls().isEmpty()));
    }

    /// Recovers a survivor as if it had accepted `cluster recover`, and then starts the others.
    void recover(AutopilotProcess survivor) throws Exception {
        loseOthers(survivor);
        survivor.configure(survivor.flags().withForceNewCluster(false));
        survivor.host.heal(); // a member with a full disk could not have accepted
        // Without a bound on the commit index, only the deletion of the file keeps the recovery from being repeated.
        new AcceptedRecovery(Long.MAX_VALUE, world.oneIn(3) ? 0 : REVISION_BUMP)
                .write(survivor.host.disk(), Host.DATA.resolve("member"));
        survivor.enable();
        procedure.await(survivor::isServing, this::enableAll);
    }

    /// Stops all processes. The others lose their disks, except that one may come back with its directory.
    private void loseOthers(AutopilotProcess survivor) {
        var members = invariants.membersKnownTo(survivor);
        var returning = survivors().stream()
                .filter(other -> other != survivor
                        && !other.flags().forceNewCluster()
                        && members.stream().anyMatch(member -> member.id() == other.host.memberId())
                        && invariants.membersKnownTo(other).stream()
                                        .filter(member -> !member.learner())
                                        .count()
                                > 2
                        && world.oneIn(4))
                .findFirst();
        stopAll(survivor);
        for (var process : deployment.processesWhere(process -> process != survivor)) {
            if (returning.isPresent() && returning.get() == process) {
                invariants.expectRemoval(process);
            } else {
                process.loseDisk();
            }
        }
    }

    /// Starts a survivor with the flag, and then the others.
    void forceNewCluster(AutopilotProcess survivor) throws Exception {
        loseOthers(survivor);
        // A flag that the last start had too would first wait for the other members.
        if (survivor.host.disk().exists(Host.DATA.resolve("member/forced-new-cluster"))) {
            survivor.host.disk().delete(Host.DATA.resolve("member/forced-new-cluster"));
            survivor.host.disk().syncDirectory(Host.DATA.resolve("member"));
        }
        survivor.configure(survivor.flags().withForceNewCluster(true));
        survivor.enable();
        procedure.await(survivor::isServing, () -> {
            if (world.oneIn(2)) {
                world.record(survivor, "FORCE_LEFT_ON");
            } else {
                survivor.configure(survivor.flags().withForceNewCluster(false));
            }
            enableAll();
        });
    }

    /// Restores a backup of `source` on some processes. The others lose their disks.
    void restore(AutopilotProcess source, List<AutopilotProcess> targets) throws Exception {
        var backup = source.host.disk().bytes(Host.BACKEND);
        long revision = invariants.durableRevision(source);
        stopAll(source);
        deployment.processes().forEach(AutopilotProcess::loseDisk);
        var cluster = newCluster(targets);
        for (var target : targets) {
            target.configure(target.flags().withForceNewCluster(false));
            restore(target, backup, cluster, revision, false);
            target.enable();
        }
        procedure.await(() -> targets.stream().anyMatch(AutopilotProcess::isServing), this::enableAll);
    }

    /// Restores one member while the others keep running, which is a mistake: it has no quorum in its new cluster.
    void restoreStray(AutopilotProcess source, AutopilotProcess target) throws Exception {
        var backup = source.host.disk().bytes(Host.BACKEND);
        target.configure(target.flags().withForceNewCluster(false));
        restore(target, backup, newCluster(deployment.processes()), 0, true);
        procedure.continueWithin(15_000, () -> {
            // A fault may have destroyed it, and the process may be a member again.
            if (invariants.isStray(target) || deployment.mayLoseData(target)) {
                target.loseDisk();
            }
        });
    }

    private void stopAll(AutopilotProcess source) {
        procedure.abandon();
        deployment.processes().forEach(AutopilotProcess::disable);
        deployment.clients.forgetAfter(invariants.durableRevision(source));
        deployment.onQuorumRestored();
    }

    private void enableAll() {
        var disabled = new ArrayList<>(deployment.processesWhere(process -> !process.isEnabled()));
        if (!disabled.isEmpty()) {
            var next = world.pickRandom(disabled);
            procedure.continueWithin(1_000, () -> {
                next.enable();
                enableAll();
            });
        }
    }

    private InitialCluster.Resolved newCluster(List<AutopilotProcess> members) throws BadClusterException {
        var urls = new TreeMap<String, String>();
        members.forEach(member -> urls.put(member.flags().name(), member.flags().peerUrl()));
        // The token determines the IDs, so only one restore may use that of the flags.
        boolean usesFlagToken = restoreCount++ == 0 && world.oneIn(2);
        return InitialCluster.parse(AutopilotFlags.format(urls))
                .bootstrap(usesFlagToken ? members.getFirst().flags().token() : "restore-" + restoreCount);
    }

    private void restore(
            AutopilotProcess target, byte[] backup, InitialCluster.Resolved cluster, long revision, boolean stray)
            throws IOException {
        long id = cluster.members().stream()
                .filter(target::matches)
                .findFirst()
                .orElseThrow()
                .id();
        var disk = new FakeDisk(world.random.nextLong());
        disk.put(Host.BACKEND, backup);
        new Restore(disk, Host.SNAPSHOTS, Host.WAL_DIR, cluster, id, 0).run();
        target.replaceDisk(disk);
        invariants.onRestored(target, cluster, id, revision, stray);
    }
}

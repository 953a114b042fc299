package dev.cetera.lab.sim;

import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Decides from the seed which release a cluster starts with and how it changes, and makes those changes. Confined to
/// the simulation thread.
final class ReleasePlan {
    /// One in this many clusters that support Downgrade is downgraded during the faults.
    private static final int DOWNGRADE_ONE_IN = 3;

    /// One cluster in so many changes its release repeatedly; never one that is downgraded by etcd's protocol.
    private static final int RELEASE_CHANGE_ONE_IN = 3;

    /// One cluster in so many is upgraded by `--auto-upgrade-release`; never one whose release changes otherwise.
    private static final int AUTO_UPGRADE_ONE_IN = 6;

    /// The interval at which the operator cancels a downgrade that is still enabled after the faults.
    private static final long CANCEL_INTERVAL = 300 * EventQueue.MILLISECOND;

    private final List<Host> hosts;
    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final Trace trace;

    private final Version release;
    private final boolean downgrades;
    private final boolean changesRelease;
    private final boolean upgradesAutomatically;

    /// The value of `--auto-upgrade-release` for the members that start from now on.
    private String autoUpgrade = "off";

    private @Nullable ReleaseChanges releaseChanges;

    ReleasePlan(long seed, List<Host> hosts, ReferenceLog referenceLog, EventQueue eventQueue, Trace trace) {
        this.hosts = hosts;
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.release = Releases.ALL.get(Math.floorMod(seed, Releases.ALL.size()));
        this.downgrades = Feature.DOWNGRADE.in(release) && Math.floorMod(seed, DOWNGRADE_ONE_IN) == 0;
        this.changesRelease = Math.floorMod(seed, RELEASE_CHANGE_ONE_IN) == 2;
        this.upgradesAutomatically = Math.floorMod(seed, AUTO_UPGRADE_ONE_IN) == 4;
    }

    Version initialRelease() {
        return release;
    }

    String autoUpgrade() {
        return autoUpgrade;
    }

    /// Returns whether the cluster has a feature from the start, or may get it by a requested change of release.
    boolean mayHave(Feature feature) {
        return changesRelease || feature.in(release);
    }

    boolean mayHaveLearners() {
        return mayHave(Feature.LEARNERS) || upgradesAutomatically;
    }

    /// Schedules the changes of the fault phase, which lasts until `end`.
    ///
    /// @param needsV2 whether every release must have the v2 API
    void schedule(long end, boolean needsV2, Random random) {
        if (downgrades) {
            eventQueue.scheduleAt(end - (1 + random.nextInt(9)) * EventQueue.SECOND, this::downgrade);
        }
        if (changesRelease) {
            var targets = Releases.ALL.stream()
                    .filter(target -> !needsV2 || Feature.V2_API.in(target))
                    .toList();
            releaseChanges =
                    new ReleaseChanges(eventQueue, trace, new Random(random.nextLong()), hosts, referenceLog, targets);
            releaseChanges.runUntil(end);
        } else {
            referenceLog.permitReleaseChanges(this::isPermitted);
        }
        if (upgradesAutomatically) {
            // The setting arrives with the restarts that the faults cause, so some members may never get it.
            autoUpgrade = needsV2 ? "3.5" : "latest";
        }
    }

    /// Cancels or awaits the changes that are unfinished when the faults end.
    void finish(FinalChecks finalChecks) throws Exception {
        if (downgrades) {
            cancelDowngrade();
        }
        if (releaseChanges != null) {
            finalChecks.await(releaseChanges::describeUnfinished);
        }
    }

    void count(Report.Counts counts) {
        counts.add("events", "downgrades", referenceLog.downgradeTarget() == null ? 0 : 1)
                .add("events", "release changes", referenceLog.releaseChanges())
                .add("events", "restored versions", downgrades ? referenceLog.releaseChanges() : 0)
                .add("events", "automatic upgrades", upgradesAutomatically ? referenceLog.releaseChanges() : 0)
                .add("releases", release.shortText(), 1);
    }

    /// Sends a downgrade request to every serving member. It may fail on all of them.
    private void downgrade() {
        var request = DowngradeRequest.newBuilder()
                .setAction(DowngradeRequest.DowngradeAction.ENABLE)
                .setVersion(VersionPolicy.previousMinor(release).text())
                .build();
        for (var host : hosts) {
            if (host.isUp() && host.services() != null) {
                host.schedule(host.incarnation(), 0, () -> host.node().downgrade(request, Callback.noop()));
            }
        }
    }

    /// Cancels the downgrade once it has lowered the version, unless restarts of all members have ended it. The
    /// version then returns if no member has restarted since.
    private void cancelDowngrade() {
        var request = DowngradeRequest.newBuilder()
                .setAction(DowngradeRequest.DowngradeAction.CANCEL)
                .build();
        boolean lowered = Objects.equals(referenceLog.clusterVersion(), referenceLog.downgradeTarget());
        for (var host : hosts) {
            if (lowered && host.isUp() && host.services() != null && host.node().isDowngrading()) {
                host.schedule(host.incarnation(), 0, () -> host.node().downgrade(request, Callback.noop()));
            }
        }
        eventQueue.schedule(CANCEL_INTERVAL, this::cancelDowngrade);
    }

    /// Returns whether the cluster may change to a version although no operator has requested it.
    private boolean isPermitted(Version target) {
        if (downgrades) {
            return target.equals(release.withoutPatch());
        }
        return hosts.stream()
                        .filter(host -> host.isUp() && referenceLog.members().contains(host.memberId()))
                        .map(host -> host.state().config().autoUpgradeRelease())
                        .allMatch(limit -> limit != null && limit.withoutPatch().equals(target))
                && upgradesAutomatically;
    }
}

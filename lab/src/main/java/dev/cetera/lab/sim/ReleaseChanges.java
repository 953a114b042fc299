package dev.cetera.lab.sim;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Changes the cluster's release under faults, as `ceteractl cluster upgrade` and `downgrade` do: it repeats the
/// request at random members. It abandons some changes halfway for another target, and finishes the last one after the
/// faults. Confined to the simulation's thread.
final class ReleaseChanges {
    private static final int MAX_PAUSE_MILLIS = 400;

    /// One in this many rounds picks a new target, abandoning any unfinished change.
    private static final int NEW_TARGET_ONE_IN = 15;

    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Host> hosts;
    private final ReferenceLog referenceLog;
    private final List<Version> releases;

    /// The target of the current change; null between changes.
    private @Nullable Version target;

    /// Creates the driver.
    ///
    /// @param releases the possible targets
    ReleaseChanges(
            EventQueue eventQueue,
            Trace trace,
            Random random,
            List<Host> hosts,
            ReferenceLog referenceLog,
            List<Version> releases) {
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.hosts = hosts;
        this.referenceLog = referenceLog;
        this.releases = releases;
    }

    /// Starts changes until `endNanos`, and continues the last one until it is complete.
    void runUntil(long endNanos) {
        eventQueue.schedule((1 + random.nextInt(MAX_PAUSE_MILLIS)) * EventQueue.MILLISECOND, () -> {
            boolean mayStart = eventQueue.now() < endNanos;
            if (mayStart && random.nextInt(NEW_TARGET_ONE_IN) == 0) {
                target = releases.get(random.nextInt(releases.size())).withoutPatch();
            }
            var requested = target;
            if (requested != null) {
                request(hosts.get(random.nextInt(hosts.size())), requested);
            }
            if (mayStart || requested != null) {
                runUntil(endNanos);
            }
        });
    }

    /// Describes the unfinished change, or returns null if there is none.
    @Nullable
    String describeUnfinished() {
        return target == null ? null : "the change of release to " + target + " never completes";
    }

    private void request(Host host, Version requested) {
        var current = referenceLog.clusterVersion();
        if (!host.isUp() || host.services() == null || current == null) {
            return;
        }
        var request = ChangeReleaseRequest.newBuilder()
                .setTarget(requested.shortText())
                .setDowngrade(VersionPolicy.isUpgrade(requested, current))
                .build();
        long lastChange = referenceLog.lastReleaseChange();
        host.schedule(host.incarnation(), 0, () -> {
            trace.add(host.name, "receives a change of release to", requested);
            host.node().changeRelease(request, new Callback<>() {
                @Override
                public void onSuccess(ChangeReleaseResponse response) {
                    if (response.getComplete()) {
                        checkLogIsCompacted(response, lastChange);
                    }
                    if (response.getComplete() && requested.equals(target)) {
                        target = null;
                    }
                }

                @Override
                public void onError(Refusal error) {}
            });
        });
    }

    /// Checks that no member can replay the last change or an earlier entry, or send one to a new member.
    private void checkLogIsCompacted(ChangeReleaseResponse response, long lastChange) {
        for (var host : hosts) {
            boolean listed = host.isUp()
                    && response.getMembersList().stream().anyMatch(member -> member.getID() == host.memberId());
            if (listed && host.state().appliedIndex() > 0) {
                long snapshotIndex = host.log().baseIndex();
                long firstIndex = host.state().firstIndex();
                ReferenceLog.check(
                        snapshotIndex >= lastChange && firstIndex > lastChange,
                        () -> "the change of release at entry " + lastChange + " is complete, but " + host
                                + " has a snapshot at " + snapshotIndex + " and entries from " + firstIndex);
            }
        }
    }
}

package dev.cetera.lab.sim.invariant;

import dev.cetera.lab.sim.client.SimEndpoints;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.mvcc.Attachments;
import dev.cetera.node.engine.InFlightCounts;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds the memory, entries and files that an idle member should have released. Confined to the simulation thread.
final class LeakChecks {
    /// The number of snapshot files that may remain: the newest, and the one that the WAL continues from.
    private static final int MAX_SNAPSHOTS = 2;

    private final ReferenceLog referenceLog;
    private final SimEndpoints simEndpoints;
    private final SimLimits simLimits;

    LeakChecks(ReferenceLog referenceLog, SimEndpoints simEndpoints, SimLimits simLimits) {
        this.referenceLog = referenceLog;
        this.simEndpoints = simEndpoints;
        this.simLimits = simLimits;
    }

    /// Describes superseded entries or files that a member retains, or returns null. A restart would clean them up
    /// and hide the leak.
    @Nullable
    String retainedGarbage(Host host) throws IOException {
        var log = host.log();
        // If a snapshot failed on a full disk, only further entries trigger the next one.
        long maxEntries = host.faults.wasFull() ? Long.MAX_VALUE : 2 * simLimits.snapshotCount();
        long entriesAfterSnapshot = log.lastIndex() - log.baseIndex();
        if (entriesAfterSnapshot > maxEntries) {
            return host + " has " + entriesAfterSnapshot + " entries after its newest snapshot";
        }
        long bytes = log.bytesAfterSnapshot();
        if (!host.faults.wasFull() && bytes > 2 * simLimits.logLimits().snapshotBytes()) {
            return host + " has " + bytes + " bytes after its newest snapshot";
        }
        // A leader retains entries for a follower that has just installed a snapshot.
        long inMemory = host.state().status().lastIndex() - host.state().firstIndexInMemory() + 1;
        if (!host.hasLed() && inMemory - simLimits.logLimits().catchUpEntries() > maxEntries) {
            return host + " has " + inMemory + " entries in memory, although a snapshot covers most of them";
        }
        boolean leads = host.state().status().leader() == host.state().memberId();
        boolean evicts = simLimits.logLimits().walBytes() > 0;
        if ((leads || evicts) && inMemory > simLimits.logLimits().catchUpEntries()) {
            return host + " has " + inMemory + " entries in memory that all members have";
        }
        var files = host.disk().list(Host.SNAPSHOTS);
        if (files.stream().anyMatch(name -> name.startsWith("tmp") || name.startsWith("db.tmp"))) {
            return host + " keeps temporary files: " + files;
        }
        long snapshots = files.stream().filter(name -> name.endsWith(".snap")).count();
        // A received database is named after the index of its snapshot.
        boolean hasOldDatabase = files.stream()
                .filter(name -> name.endsWith(".snap.db"))
                .anyMatch(name -> Long.parseLong(name, 0, 16, 16) < log.baseIndex());
        return snapshots > MAX_SNAPSHOTS || hasOldDatabase ? host + " keeps the files " + files : null;
    }

    /// Describes unfinished work or unreleased resources of an idle member, or returns null.
    @Nullable
    String leakedResources(Host host) throws IOException {
        var conf = host.state().confState();
        if (!Set.copyOf(conf.voters()).equals(referenceLog.members())) {
            return host + " has the voters " + conf + ", not " + referenceLog.members();
        }
        var machine = host.engine().machine();
        try (var file = machine.backend().snapshot()) {
            long compacted = file.compactRevision(MetaKey.FINISHED_COMPACTION);
            if (compacted != referenceLog.model().compactRevision()) {
                return host + " has not finished the compaction at "
                        + referenceLog.model().compactRevision() + ", its backend has " + compacted;
            }
            long stored = countRevisions(file);
            long indexed = machine.store().countIndexedRevisions();
            if (indexed != stored) {
                return host + " has " + indexed + " revisions in its index, and " + stored + " in its file";
            }
        }
        machine.store().releaseObsolete(); // as after one of the member's own commits
        int buffered = machine.store().tailSize();
        if (buffered > 0) {
            return host + " keeps " + buffered + " changes in memory that its file has";
        }
        long attached = new Attachments(machine.store()).size().keys();
        if (attached > 0) {
            return host + " keeps " + attached + " keys of leases that have ended";
        }
        var watchDispatcher = host.simServices().watchDispatcher();
        long watchers = watchDispatcher.counters().watchers();
        if (watchDispatcher.ranges() > watchers) {
            return host + " compares changes with " + watchDispatcher.ranges() + " ranges for " + watchers
                    + " watchers";
        }
        long streams = watchDispatcher.counters().streams();
        if (watchDispatcher.pendingProgressRequests() > streams) {
            return host + " has " + watchDispatcher.pendingProgressRequests() + " pending progress requests for "
                    + streams + " streams";
        }
        long eventBytes = watchDispatcher.inFlightBytes();
        long responseBytes = simEndpoints.channelTo(host).unsentBytes();
        if (eventBytes != 0 || responseBytes != 0) {
            return host + " still counts " + eventBytes + " bytes of events in flight, and " + responseBytes
                    + " of responses";
        }
        long sortBytes = host.engine().sortMemory().usedBytes();
        if (sortBytes != 0) {
            return host + " still reserves " + sortBytes + " bytes for sorts and lists";
        }
        var inFlightCounts = host.engine().inFlightCounts();
        return inFlightCounts.equals(InFlightCounts.ZERO) ? null : host + " still counts " + inFlightCounts;
    }

    static @Nullable String oldSegments(Host host) throws IOException {
        long segments = host.log().oldSegments();
        return segments > 1 ? host + " keeps " + segments + " WAL segments from before a snapshot" : null;
    }

    private static long countRevisions(Snapshot file) throws IOException {
        long count = 0;
        var cursor = file.cursor(Bucket.KEY);
        for (boolean hasRow = cursor.first(); hasRow; hasRow = cursor.next()) {
            count++;
        }
        return count;
    }
}

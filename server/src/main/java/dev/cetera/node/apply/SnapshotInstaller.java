package dev.cetera.node.apply;

import dev.cetera.apply.StateMachine;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogEvent;
import dev.cetera.mvcc.Compaction;
import dev.cetera.raft.Snapshot;
import dev.cetera.schema.Replacement;
import dev.cetera.snap.Snapshots;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Replaces this member's state with a received snapshot, following etcd's order of steps and log messages.
///
/// At this point the snapshot and its WAL record are saved, and the database is durable under its own name. If a later
/// step fails, [dev.cetera.node.bootstrap.BackendRecovery] finishes the installation on restart. Readers see no change
/// until the rename is durable.
///
/// Confined to the "apply" loop.
public final class SnapshotInstaller {
    private static final Log LOG = Log.of("etcdserver");

    private final Disk disk;
    private final Snapshots snapshots;
    private final StateMachine machine;
    private final MembershipLogger membershipLogger;

    public SnapshotInstaller(Disk disk, Snapshots snapshots, StateMachine machine, MembershipLogger membershipLogger) {
        this.disk = disk;
        this.snapshots = snapshots;
        this.machine = machine;
        this.membershipLogger = membershipLogger;
    }

    /// Replaces the entire state. An error is fatal. The caller must call [#logFinished] afterwards.
    ///
    /// @param previousIndex the index of the previous snapshot
    /// @return a compaction to resume, or null
    @Nullable
    Compaction install(Snapshot snapshot, long previousIndex) throws IOException {
        long index = snapshot.meta().index();
        LOG.info(
                "applying snapshot at index " + previousIndex + "...",
                LogEvent.of("applying snapshot")
                        .with("current-snapshot-index", previousIndex)
                        .with("incoming-leader-snapshot-index", index));
        LOG.info("raft applied incoming snapshot at index " + index);
        var receivedPath = snapshots.database(index);
        if (!disk.exists(receivedPath)) {
            throw new IOException("database snapshot file path error: snap: snapshot file doesn't exist");
        }
        logStep("recovering lessor");
        LOG.info("restoring mvcc store...");
        Compaction unfinishedCompaction;
        try (var database =
                Replacement.open(disk, receivedPath, machine.backend().shrinkPolicy())) {
            LOG.info("applySnapshot: opened snapshot backend");
            unfinishedCompaction = machine.install(database, snapshot);
        }
        LOG.info("finished restoring mvcc store");
        logStep("recovering alarms");
        logStep("recovering auth store");
        logStep("recovering store v2");
        LOG.info("recovering cluster configuration...");
        membershipLogger.logLoaded(machine.members().current());
        LOG.info("finished recovering cluster configuration");
        return unfinishedCompaction;
    }

    /// Logs the start and end of an etcd step that has no separate counterpart here or takes no measurable time.
    private static void logStep(String step) {
        LOG.info(step + "...");
        LOG.info("finished " + step);
    }

    /// Logs the end of the installation, once the transport has been updated to the new membership.
    static void logFinished(long index) {
        logStep("removing old peers from network");
        logStep("adding peers from new cluster configuration into network");
        LOG.info(
                "finished applying incoming snapshot at index " + index,
                LogEvent.of("applied snapshot").with("incoming-leader-snapshot-index", index));
    }
}

package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import dev.cetera.apply.StateMachine;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.raft.RecoveredState;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A recovery from a lost quorum that the next start carries out. Its file outlasts every step, and each step can be
/// repeated, so the recovery takes effect once despite crashes. Immutable.
///
/// @param commitIndex the member's commit index when it found that there is no quorum
/// @param revisionBump 0 to keep the revision
/// @param targetRevision the raised revision, or 0 until it is known
public record AcceptedRecovery(long commitIndex, long revisionBump, long targetRevision) {
    private static final Log LOG = Log.of("etcdserver");

    public AcceptedRecovery(long commitIndex, long revisionBump) {
        this(commitIndex, revisionBump, 0);
    }

    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("commitIndex", commitIndex);
        json.addProperty("revisionBump", revisionBump);
        json.addProperty("targetRevision", targetRevision);
        new JsonFile(disk, memberDir, RecoveryFiles.ACCEPTED).write(json);
    }

    /// Returns the recovery that this start must carry out, or null.
    static @Nullable AcceptedRecovery pending(
            Disk disk, Path memberDir, long memberId, RecoveredState recovered, StateMachine machine)
            throws IOException {
        var stored = new JsonFile(disk, memberDir, RecoveryFiles.ACCEPTED)
                .<Optional<AcceptedRecovery>>read(
                        json -> Optional.of(new AcceptedRecovery(
                                json.get("commitIndex").getAsLong(),
                                json.get("revisionBump").getAsLong(),
                                json.get("targetRevision").getAsLong())),
                        Optional.empty());
        if (stored.isEmpty()) {
            return null;
        }
        long knownCommitIndex =
                Math.max(recovered.hardState().commit(), machine.backend().consistentIndex());
        if (knownCommitIndex > stored.get().commitIndex
                && !ForceNewCluster.isOnlyMember(memberId, recovered, machine)) {
            LOG.warning("abandoning the recovery, because a quorum has committed entries since it was accepted");
            return null;
        }
        // The process may have been killed before it synced the file's rename.
        disk.syncDirectory(memberDir);
        return stored.get();
    }

    boolean needsBump(StateMachine machine) {
        return revisionBump > 0
                && (targetRevision == 0 || machine.store().view().revision() < targetRevision);
    }

    /// Raises the revision by scheduling a compaction at the new one. It takes effect when the backend is opened again.
    ///
    /// The change gets an index that no WAL has, so new members receive a snapshot instead of replaying the log.
    ///
    /// @param machine must have applied the whole log
    void bump(Disk disk, Path memberDir, StateMachine machine) throws IOException {
        long target = machine.store().view().revision() + revisionBump;
        new AcceptedRecovery(commitIndex, revisionBump, target).write(disk, memberDir);
        var backend = machine.backend();
        backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), Revision.putKey(target, 0));
        backend.consistentIndex(backend.consistentIndex() + 1);
        backend.commit();
        LOG.info("raised the revision to " + target + ", and marked it as compacted");
    }

    /// Deletes the files of a recovery, if there is one. Called before the member runs.
    static void finish(Disk disk, Path memberDir) throws IOException {
        if (disk.exists(memberDir.resolve(RecoveryFiles.ACCEPTED))) {
            for (var name : List.of(RecoveryFiles.REQUEST, RecoveryFiles.ACCEPTED)) {
                if (disk.exists(memberDir.resolve(name))) {
                    disk.delete(memberDir.resolve(name));
                    disk.syncDirectory(memberDir);
                }
            }
        }
    }
}

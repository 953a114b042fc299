package dev.cetera.node.bootstrap;

import com.google.gson.JsonObject;
import dev.cetera.apply.StateMachine;
import dev.cetera.disk.Disk;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.raft.RecoveredState;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.recovery.RecoveryPlan;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A recovery from a lost quorum that the next start carries out. Its file outlasts every step, and each step can be
/// repeated, so the recovery takes effect once despite crashes. Immutable.
///
/// The start takes these steps:
///
/// 1. It binds the peer port, and queries the others again ([RecoveryPeers]). The plan is void if one of them has
///    started, has committed entries or cannot be queried, or if this member's commit index has changed.
/// 2. It marks the recovery as begun. From here on, such a change in another member fails the start, because the WAL
///    cannot return to its cluster.
/// 3. It does what `--force-new-cluster` does.
/// 4. It raises the revision.
/// 5. It writes `recovery-result`, and deletes `recovery`.
///
/// A `--force-new-cluster` that removes another voter has no plan, and enters at step 2.
///
/// @param commitIndex the member's commit index when it found that there is no quorum
/// @param revisionBump 0 to keep the revision
/// @param targetRevision the raised revision, or 0 until it is known
/// @param begun whether the WAL may have been changed, after which the member cannot return to its former cluster
public record AcceptedRecovery(
        long commitIndex, long revisionBump, long targetRevision, RecoveryPeers peers, boolean begun) {
    private static final Log LOG = Log.of("etcdserver");

    /// Creates a recovery that does not depend on the state of other members.
    public AcceptedRecovery(long commitIndex, long revisionBump) {
        this(commitIndex, revisionBump, 0, RecoveryPeers.NONE, true);
    }

    /// Makes the next start carry out a plan.
    public static void accept(Disk disk, Path memberDir, RecoveryPlan plan) throws IOException {
        delete(disk, memberDir, RecoveryFiles.RESULT);
        new AcceptedRecovery(plan.self().getCommitIndex(), plan.revisionBump(), 0, RecoveryPeers.of(plan), false)
                .write(disk, memberDir);
    }

    public void write(Disk disk, Path memberDir) throws IOException {
        var json = new JsonObject();
        json.addProperty("commitIndex", commitIndex);
        json.addProperty("revisionBump", revisionBump);
        json.addProperty("targetRevision", targetRevision);
        json.add("peers", peers.toJson());
        json.addProperty("begun", begun);
        new JsonFile(disk, memberDir, RecoveryFiles.ACCEPTED).write(json);
    }

    /// Earlier builds wrote only the first three fields.
    private static AcceptedRecovery fromJson(JsonObject json) throws IOException {
        return new AcceptedRecovery(
                json.get("commitIndex").getAsLong(),
                json.get("revisionBump").getAsLong(),
                json.get("targetRevision").getAsLong(),
                json.has("peers") ? RecoveryPeers.fromJson(json.getAsJsonObject("peers")) : RecoveryPeers.NONE,
                !json.has("begun") || json.get("begun").getAsBoolean());
    }

    /// Returns the recovery that this start must carry out, or null. One whose plan no longer holds is abandoned.
    ///
    /// @throws StartException if it can be neither continued nor abandoned
    static @Nullable AcceptedRecovery begin(
            Disk disk,
            Path memberDir,
            Wal.Metadata ids,
            RecoveredState recovered,
            StateMachine machine,
            PeerClient client)
            throws IOException {
        if (!disk.exists(memberDir.resolve(RecoveryFiles.ACCEPTED))) {
            return null;
        }
        var stored = new JsonFile(disk, memberDir, RecoveryFiles.ACCEPTED)
                .<Optional<AcceptedRecovery>>read(json -> Optional.of(fromJson(json)), Optional.empty())
                .orElse(null);
        var conflict = stored == null ? "its file is malformed" : stored.findConflict(ids, recovered, machine, client);
        if (stored == null || !conflict.isEmpty()) {
            LOG.warning("abandoning the recovery, because " + conflict);
            end(disk, memberDir, conflict);
            return null;
        }
        var begun = new AcceptedRecovery(
                stored.commitIndex, stored.revisionBump, stored.targetRevision, stored.peers, true);
        begun.write(disk, memberDir);
        return begun;
    }

    static long knownCommitIndex(RecoveredState recovered, StateMachine machine) {
        return Math.max(recovered.hardState().commit(), machine.backend().consistentIndex());
    }

    private String findConflict(Wal.Metadata ids, RecoveredState recovered, StateMachine machine, PeerClient client)
            throws IOException {
        long knownCommitIndex = knownCommitIndex(recovered, machine);
        // The recovery's own removals raise the index too, and reach the log before the backend.
        boolean hasRemovals = begun && ForceNewCluster.isOnlyMemberInLog(ids.nodeId(), recovered, machine);
        if (knownCommitIndex > commitIndex && !hasRemovals) {
            return "a quorum has committed entries since it was accepted";
        }
        if (knownCommitIndex < commitIndex && !begun) {
            return "only the entries up to index " + knownCommitIndex + " were stored as committed";
        }
        var conflict = peers.findConflict(client, ids.clusterId());
        if (begun && !conflict.isEmpty()) {
            throw new StartException("cannot continue the interrupted recovery, because " + conflict
                    + "; stop that member, or keep it and move this member's data directory aside");
        }
        return conflict;
    }

    boolean needsBump(StateMachine machine) {
        return revisionBump > 0
                && (targetRevision == 0 || machine.store().view().revision() < targetRevision);
    }

    /// Raises the revision as a restore does, with an empty record and a compaction at the new one. etcd up to 3.4
    /// would not take its revision from an unfinished compaction alone. It takes effect when the backend is opened
    /// again.
    ///
    /// The change gets an index that no WAL has, so new members receive a snapshot instead of replaying the log.
    ///
    /// @param machine must have applied the whole log
    /// @return this recovery with its target revision
    AcceptedRecovery bump(Disk disk, Path memberDir, StateMachine machine) throws IOException {
        long target = machine.store().view().revision() + revisionBump;
        var bumped = new AcceptedRecovery(commitIndex, revisionBump, target, peers, begun);
        bumped.write(disk, memberDir);
        var backend = machine.backend();
        var targetKey = Revision.putKey(target, 0);
        backend.put(Bucket.KEY, targetKey, new byte[0]);
        backend.put(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes(), targetKey);
        backend.consistentIndex(backend.consistentIndex() + 1);
        backend.commit();
        LOG.info("raised the revision to " + target + ", and marked it as compacted");
        return bumped;
    }

    /// Ends a recovery whose effects are all durable. Called before the member runs.
    static void finish(Disk disk, Path memberDir) throws IOException {
        end(disk, memberDir, "");
    }

    /// Ends a recovery that is left in a directory without a WAL.
    static void discard(Disk disk, Path memberDir) throws IOException {
        if (disk.exists(memberDir.resolve(RecoveryFiles.ACCEPTED))) {
            end(disk, memberDir, "the member has no WAL");
        }
    }

    private static void end(Disk disk, Path memberDir, String failure) throws IOException {
        var result = new JsonObject();
        result.addProperty(RecoveryFiles.FAILURE, failure);
        new JsonFile(disk, memberDir, RecoveryFiles.RESULT).write(result);
        delete(disk, memberDir, RecoveryFiles.REQUEST);
        delete(disk, memberDir, RecoveryFiles.ACCEPTED);
    }

    private static void delete(Disk disk, Path memberDir, String name) throws IOException {
        if (disk.exists(memberDir.resolve(name))) {
            disk.delete(memberDir.resolve(name));
            disk.syncDirectory(memberDir);
        }
    }
}

package dev.cetera.apply;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.EmptyResponse;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipChange;
import dev.cetera.entry.EntryPayload;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.Entry;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.v2.V2Error;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Applies log entries that concern the membership and the v2 store that holds it.
///
/// After a restart the log is replayed from the last snapshot. If the membership was loaded from that snapshot, the
/// replay rebuilds it. If it was loaded from the backend, which is ahead, the entries that it contains are skipped.
///
/// Confined to the applier.
final class MembershipApplier {
    private final Members members;
    private final V2Store v2Store;
    private final EntryRules rules;
    private final Version release;
    private final ClusterRowWriter rowWriter;

    /// The backend's consistent index when it was loaded.
    private final long initialConsistentIndex;

    /// Whether membership rows are left unchanged for entries up to the initial consistent index. Replay would
    /// revert them to an older state.
    private final boolean keepsRowsOnReplay;

    /// The index up to which the membership already reflects the log.
    private final long skipUpTo;

    /// @param members the membership loaded from the v2 store
    /// @param release the newest release that this binary can advertise; a higher cluster version is rejected
    /// @param skipUpTo the index up to which `members` reflects the log, if that is beyond the snapshot; otherwise
    ///     0
    MembershipApplier(
            Members members, V2Store v2Store, Backend backend, EntryRules rules, Version release, long skipUpTo)
            throws IOException {
        this.members = members;
        this.v2Store = v2Store;
        this.rules = rules;
        this.release = release;
        this.skipUpTo = skipUpTo;
        this.rowWriter = new ClusterRowWriter(backend);
        this.initialConsistentIndex = backend.consistentIndex();
        try (var snapshot = backend.snapshot()) {
            var storedCluster = new StoredCluster(snapshot);
            this.keepsRowsOnReplay = Feature.MEMBER_BUCKET_REPAIR.in(storedCluster.version());
            members.restoreDowngrade(storedCluster.downgradeTarget());
        }
    }

    long skipUpTo() {
        return skipUpTo;
    }

    /// Must be called after every entry.
    void endEntry(Entry entry) throws IOException {
        if (entry.index() >= initialConsistentIndex) {
            rowWriter.sync(members.current(), entry.term());
        }
    }

    /// Applies a `ConfChange` entry.
    ApplyResult applyConfChange(Entry entry) throws IOException {
        ConfChange change;
        try {
            change = RaftCodec.decodeConfChange(entry.data());
        } catch (MalformedException e) {
            throw new IOException("entry " + entry + " can't be read", e);
        }
        var noOp = new ConfChange(change.id(), change.type(), 0, change.context());
        if (entry.index() <= skipUpTo) {
            return new ApplyResult.ConfChangeApplied(noOp, null);
        }
        rules.setRequestId(change.id());
        if (apply(entry, () -> members.apply(change, rules)) instanceof MembershipChange.Refused(var reason)) {
            return new ApplyResult.ConfChangeApplied(noOp, reason);
        }
        return new ApplyResult.ConfChangeApplied(change, null);
    }

    /// Applies a `ConfChangeV2` entry (etcd 3.4 and later) atomically: if one change is rejected, none is applied.
    ApplyResult applyConfChangeV2(Entry entry) throws IOException {
        try {
            var change = RaftCodec.decodeConfChangeV2(entry.data());
            var changes = entry.index() <= skipUpTo ? null : members.apply(change);
            if (changes == null) {
                return new ApplyResult.ConfChangeV2Applied(ConfChangeV2.NO_OP);
            }
            changes.forEach(singleChange -> writeRows(entry, singleChange));
            return new ApplyResult.ConfChangeV2Applied(change);
        } catch (MalformedException | V2FormatException e) {
            throw new IOException("entry " + entry + " can't be read", e);
        }
    }

    /// Applies a v2 request. Up to cluster version 3.5, these also carry member attributes and the cluster version.
    ApplyResult applyV2Request(Entry entry, Request request, long nowUnixNanos) throws IOException {
        if (entry.index() > skipUpTo && apply(entry, () -> members.apply(request)) == null) {
            return new ApplyResult.V2Applied(request.getID(), applyToStore(request, nowUnixNanos));
        }
        return new ApplyResult.V2Applied(request.getID(), new V2Outcome.NoResponse());
    }

    /// Applies a request to the v2 store. A write that was in flight during an upgrade to 3.6 is rejected, because
    /// a restart would drop it.
    private V2Outcome applyToStore(Request request, long nowUnixNanos) {
        return Feature.BACKEND_MEMBERSHIP.in(members.current().version())
                ? new V2Outcome.Refused(new V2Error(V2Error.Code.RAFT_INTERNAL, Refusal.NOT_CAPABLE.text(), 0))
                : v2Store.apply(request, nowUnixNanos);
    }

    /// Applies a v3 request that [concerns][Members#isMembershipRequest] the membership.
    ApplyResult applyV3Request(Entry entry, EntryPayload.V3 payload) throws IOException {
        // The downgrade info is always loaded from the backend.
        long appliedUpTo = payload.request().hasDowngradeInfoSet() ? initialConsistentIndex : skipUpTo;
        if (entry.index() > appliedUpTo) {
            var _ = apply(entry, () -> members.apply(payload.request()));
        }
        return new ApplyResult.ClusterRequest(payload.id(), new Outcome.Success<>(EmptyResponse.getDefaultInstance()));
    }

    @FunctionalInterface
    private interface Step {
        @Nullable
        MembershipChange run() throws V2FormatException;
    }

    private @Nullable MembershipChange apply(Entry entry, Step step) throws IOException {
        MembershipChange change;
        try {
            change = step.run();
        } catch (V2FormatException e) {
            throw new IOException("cannot apply the membership change in the log", e);
        }
        if (change instanceof MembershipChange.VersionSet versionSet) {
            StateMachine.requireServable(versionSet.version(), release);
        }
        if (change != null) {
            writeRows(entry, change);
        }
        return change;
    }

    private void writeRows(Entry entry, MembershipChange change) {
        // A replayed cluster version must never be written to the backend: it determines which entries the next start
        // skips.
        if (entry.index() > initialConsistentIndex
                || !(keepsRowsOnReplay || change instanceof MembershipChange.VersionSet)) {
            change.writes().forEach(rowWriter::write);
        }
    }
}

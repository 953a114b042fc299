package dev.cetera.node.request;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.DowngradeInfo;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.auth.Authorization;
import dev.cetera.disk.DiskFullException;
import dev.cetera.logs.Log;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.snapshot.BackendSnapshotSource;
import dev.cetera.raft.Status;
import dev.cetera.version.Feature;
import java.nio.channels.ClosedChannelException;

/// Handles operator requests for the member's status, backend file and alarms. Thread-safe: stateless.
final class MaintenanceRequests {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");

    private final Engine engine;
    private final RaftRequests requests;
    private final BlockingExecutor keyHashes;
    private final BlockingExecutor writing;

    /// Creates the handler.
    ///
    /// @param keyHashes the executor for hashes of all keys
    /// @param writing the executor for operations that write to the backend and may have to wait for a
    ///     defragmentation
    MaintenanceRequests(Engine engine, RaftRequests requests, BlockingExecutor keyHashes, BlockingExecutor writing) {
        this.engine = engine;
        this.requests = requests;
        this.keyHashes = keyHashes;
        this.writing = writing;
    }

    void alarm(Authorizer authorizer, AlarmRequest request, Callback<AlarmResponse> callback) {
        if (request.getAction() == AlarmAction.ACTIVATE
                && request.getAlarm() == AlarmType.UNRECOGNIZED
                && engine.peerReleases().anyEtcdHas(Feature.CRASHES_AT_UNKNOWN_ALARM)) {
            callback.refused(Refusal.UNKNOWN_ALARM_TYPE);
            return;
        }
        if (isNoOpAlarm(request)) {
            requests.enter(
                    authorizer, Authorization::root, callback, _ -> callback.done(AlarmResponse.getDefaultInstance()));
            return;
        }
        requests.propose(authorizer, InternalRaftRequest.newBuilder().setAlarm(request), AlarmResponse.class, callback);
    }

    /// Returns whether a request activates an alarm of type NONE that must not be proposed. With member ID 0 the
    /// alarm encodes to no bytes, and etcd members would use that as its backend key. bolt rejects empty keys, so
    /// the entry would crash them, and again on each restart. With a member ID, etcd 3.4 stores the alarm and 3.5
    /// does not.
    private boolean isNoOpAlarm(AlarmRequest request) {
        return request.getAction() == AlarmAction.ACTIVATE
                && request.getAlarm() == AlarmType.NONE
                && (request.getMemberID() == 0 || Feature.ALARM_TYPE_CHECK.in(engine.usableVersion()));
    }

    void status(Callback<StatusResponse> callback) {
        Status status = engine.status();
        var backend = engine.machine().backend();
        var response = StatusResponse.newBuilder()
                .setDbSize(backend.size())
                .setDbSizeInUse(backend.sizeInUse())
                .setLeader(status.leader())
                .setIsLearner(engine.membership().isLearner(engine.memberId()))
                .setRaftIndex(engine.appliedIndex())
                .setRaftAppliedIndex(engine.appliedIndex())
                .setRaftTerm(status.term());
        var version = engine.membership().version();
        var target = engine.membership().downgradeTarget();
        // Also reported during a downgrade to 3.5: operators wait for the storage version before they replace etcd
        // members.
        if (Feature.STORAGE_STATUS.in(engine.reportedRelease()) || target != null) {
            response.setStorageVersion(version == null ? "" : version.text())
                    .setDowngradeInfo(DowngradeInfo.newBuilder()
                            .setEnabled(target != null)
                            .setTargetVersion(target == null ? "" : target.text()));
        }
        if (Feature.STORAGE_STATUS.in(engine.reportedRelease())) {
            response.setDbSizeQuota(engine.config().shownQuotaBytes());
        }
        if (status.leader() == 0) {
            response.addErrors(Refusal.NO_LEADER.text());
        }
        if (engine.divergence() != null) {
            response.addErrors(Refusal.DIVERGED.text());
        }
        for (var alarm : engine.machine().alarms().list()) {
            response.addErrors(
                    "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " alarm:" + alarm.getAlarm() + " ");
        }
        callback.done(response.build());
    }

    void defragment(Callback<DefragmentResponse> callback) {
        write("defragment the storage backend", callback, () -> {
            long began = engine.time().nanos();
            engine.metrics().disk.defragInFlight.set(1);
            try {
                engine.machine().backend().defragment();
            } catch (ClosedChannelException _) {
                callback.refused(Refusal.STOPPED);
                return;
            } finally {
                engine.metrics().disk.defragInFlight.set(0);
            }
            engine.metrics().disk.backendDefrag.observeNanos(engine.time().nanos() - began);
            callback.done(DefragmentResponse.getDefaultInstance());
        });
    }

    void hash(Callback<HashResponse> callback) {
        write("hash the storage backend", callback, () -> {
            long began = engine.time().nanos();
            int hash = engine.machine().backend().hash();
            engine.metrics().mvcc.hash.observeNanos(engine.time().nanos() - began);
            callback.done(HashResponse.newBuilder().setHash(hash).build());
        });
    }

    /// Hashes the keys up to a revision.
    ///
    /// @param forPeer whether another member compares the result. If so, a hash that could raise a false alarm is
    ///     refused as compacted, which makes that member skip this one.
    void hashKv(long revision, boolean forPeer, Callback<HashKVResponse> callback) {
        // For the current revision, only the header identifies the revision that was hashed.
        boolean current = revision == 0;
        keyHashes.later(callback, () -> {
            long began = engine.time().nanos();
            var hash = engine.machine().hashKv(revision, engine.usableVersion());
            engine.metrics().mvcc.hashRevision.observeNanos(engine.time().nanos() - began);
            switch (hash) {
                case Outcome.Done<KvHash>(var found)
                when forPeer && found.ambiguous() && engine.anyMemberMayHave(Feature.EMPTY_STORE_HASH_SKIPPED) ->
                    callback.refused(Refusal.COMPACTED);
                case Outcome.Done<KvHash>(var found) ->
                    callback.done(HashKVResponse.newBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(current ? found.revision() : 0))
                            .setHash(found.hash())
                            .setCompactRevision(found.compactRevision())
                            .setHashRevision(Feature.HASH_REVISION.in(engine.release()) ? found.revision() : 0)
                            .build());
                case Outcome.Refused<KvHash>(var why) -> callback.refused(why);
            }
        });
    }

    void snapshot(Callback<SnapshotSource> callback) {
        write("take a snapshot of the storage backend", callback, () -> {
            engine.machine().backend().commit();
            callback.done(new BackendSnapshotSource(engine.machine().backend().snapshot(), _ -> {}, engine::fail));
        });
    }

    /// Runs a job that writes to the backend. A full disk fails only the request, because the backend is unchanged
    /// and still usable.
    private void write(String operation, Callback<?> callback, BlockingExecutor.Job job) {
        writing.later(callback, () -> {
            try {
                job.run();
            } catch (DiskFullException full) {
                if (!engine.machine().backend().isWritable()) {
                    throw full;
                }
                LOG.error("failed to " + operation + " (" + full.getMessage() + ")");
                callback.refused(Refusal.NO_SPACE);
            }
        });
    }
}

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
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.ReadPin;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.MemberState;
import dev.cetera.node.snapshot.BackendSnapshotSource;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.Status;
import dev.cetera.version.Feature;
import java.nio.channels.ClosedChannelException;
import java.util.function.Consumer;

/// Handles operator requests for the member's status, backend file and alarms. Thread-safe: stateless.
final class MaintenanceRequests {
    private static final Log LOG = Log.of("etcdserver/api/v3rpc");

    private final MemberState state;
    private final Consumer<Throwable> fatal;
    private final TimeSource time;
    private final Metrics metrics;
    private final RaftRequests requests;
    private final BlockingExecutor hashExecutor;
    private final BlockingExecutor writeExecutor;

    /// Creates the handler.
    ///
    /// @param hashExecutor the executor for hashes of all keys
    /// @param writeExecutor the executor for operations that write to the backend and may have to wait for a
    ///     defragmentation
    MaintenanceRequests(
            MemberState state,
            Consumer<Throwable> fatal,
            NodeEnvironment environment,
            RaftRequests requests,
            BlockingExecutor hashExecutor,
            BlockingExecutor writeExecutor) {
        this.state = state;
        this.fatal = fatal;
        this.time = environment.time();
        this.metrics = environment.metrics();
        this.requests = requests;
        this.hashExecutor = hashExecutor;
        this.writeExecutor = writeExecutor;
    }

    void alarm(Authorizer authorizer, AlarmRequest request, Callback<AlarmResponse> callback) {
        if (request.getAction() == AlarmAction.ACTIVATE
                && request.getAlarm() == AlarmType.UNRECOGNIZED
                && state.peerReleases().anyEtcdHas(Feature.CRASHES_AT_UNKNOWN_ALARM)) {
            callback.onError(Refusal.UNKNOWN_ALARM_TYPE);
            return;
        }
        if (isNoOpAlarm(request)) {
            requests.authorize(
                    authorizer,
                    Authorization::requireRoot,
                    callback,
                    _ -> callback.onSuccess(AlarmResponse.getDefaultInstance()));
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
                && (request.getMemberID() == 0 || Feature.ALARM_TYPE_CHECK.in(state.usableVersion()));
    }

    void status(Callback<StatusResponse> callback) {
        Status status = state.status();
        var backend = state.machine().backend();
        var response = StatusResponse.newBuilder()
                .setDbSize(backend.size())
                .setDbSizeInUse(backend.sizeInUse())
                .setLeader(status.leader())
                .setIsLearner(state.membership().isLearner(state.memberId()))
                .setRaftIndex(state.appliedIndex())
                .setRaftAppliedIndex(state.appliedIndex())
                .setRaftTerm(status.term());
        var version = state.membership().version();
        var target = state.membership().downgradeTarget();
        // Also reported during a downgrade to 3.5: operators wait for the storage version before they replace etcd
        // members.
        if (Feature.STORAGE_STATUS.in(state.reportedRelease()) || target != null) {
            response.setStorageVersion(version == null ? "" : version.text())
                    .setDowngradeInfo(DowngradeInfo.newBuilder()
                            .setEnabled(target != null)
                            .setTargetVersion(target == null ? "" : target.text()));
        }
        if (Feature.STORAGE_STATUS.in(state.reportedRelease())) {
            response.setDbSizeQuota(state.config().reportedQuotaBytes());
        }
        if (status.leader() == 0) {
            response.addErrors(Refusal.NO_LEADER.text());
        }
        var diskError = state.diskError();
        if (diskError != null) {
            response.addErrors("etcdserver: " + diskError);
        }
        if (state.divergence() != null) {
            response.addErrors(Refusal.DIVERGED.text());
        }
        for (var alarm : state.machine().alarms().list()) {
            response.addErrors(
                    "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " alarm:" + alarm.getAlarm() + " ");
        }
        callback.onSuccess(response.build());
    }

    void defragment(Callback<DefragmentResponse> callback) {
        runBackendWrite("defragment the storage backend", callback, () -> {
            long startNanos = time.nanos();
            metrics.disk.defragInFlight.set(1);
            try {
                state.machine().backend().defragment();
            } catch (ClosedChannelException _) {
                callback.onError(Refusal.STOPPED);
                return;
            } finally {
                metrics.disk.defragInFlight.set(0);
            }
            metrics.disk.backendDefrag.observeNanos(time.nanos() - startNanos);
            callback.onSuccess(DefragmentResponse.getDefaultInstance());
        });
    }

    void hash(Callback<HashResponse> callback) {
        runBackendWrite("hash the storage backend", callback, () -> {
            long startNanos = time.nanos();
            int hash = state.machine().store().hashBackend();
            metrics.mvcc.hash.observeNanos(time.nanos() - startNanos);
            callback.onSuccess(HashResponse.newBuilder().setHash(hash).build());
        });
    }

    /// Hashes the keys up to a revision.
    ///
    /// @param forPeer whether another member compares the result. If so, a hash that could raise a false alarm is
    ///     refused as compacted, which makes that member skip this one.
    void hashKv(long revision, boolean forPeer, Callback<HashKVResponse> callback) {
        // For the current revision, only the header identifies the revision that was hashed.
        boolean isCurrentRevision = revision == 0;
        hashExecutor.submit(callback, () -> {
            long startNanos = time.nanos();
            var hash = state.machine().hashKv(revision, state.usableVersion());
            metrics.mvcc.hashRevision.observeNanos(time.nanos() - startNanos);
            switch (hash) {
                case Outcome.Success<KvHash>(var kvHash)
                when forPeer && kvHash.ambiguous() && state.anyMemberMayHave(Feature.EMPTY_STORE_HASH_SKIPPED) ->
                    callback.onError(Refusal.COMPACTED);
                case Outcome.Success<KvHash>(var kvHash) ->
                    callback.onSuccess(HashKVResponse.newBuilder()
                            .setHeader(
                                    ResponseHeader.newBuilder().setRevision(isCurrentRevision ? kvHash.revision() : 0))
                            .setHash(kvHash.hash())
                            .setCompactRevision(kvHash.compactRevision())
                            .setHashRevision(Feature.HASH_REVISION.in(state.release()) ? kvHash.revision() : 0)
                            .build());
                case Outcome.Refused<KvHash>(var refusal) -> callback.onError(refusal);
            }
        });
    }

    void snapshot(Callback<SnapshotSource> callback) {
        runBackendWrite("take a snapshot of the storage backend", callback, () -> {
            state.machine().backend().commit();
            var file = state.machine().backend().snapshot();
            var pin = state.machine().store().pins().pin(ReadPin.Kind.DOWNLOAD, file);
            callback.onSuccess(new BackendSnapshotSource(file, pin, _ -> {}, fatal));
        });
    }

    /// Runs a job that writes to the backend. A full disk fails only the request, because the backend is unchanged
    /// and still usable.
    private void runBackendWrite(String operation, Callback<?> callback, BlockingExecutor.Job job) {
        writeExecutor.submit(callback, () -> {
            try {
                job.run();
            } catch (DiskFullException e) {
                if (!state.machine().backend().isWritable()) {
                    throw e;
                }
                LOG.error("failed to " + operation + " (" + e.getMessage() + ")");
                callback.onError(Refusal.NO_SPACE);
            }
        });
    }
}

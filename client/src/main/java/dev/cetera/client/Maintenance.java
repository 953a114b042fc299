package dev.cetera.client;

import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DefragmentRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.transport.ChainedFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The Maintenance service. An operation on a single member takes its endpoint, which must be one of the client's.
/// Methods block, like those of [KV].
public final class Maintenance {
    private final CallInvoker calls;

    Maintenance(CallInvoker calls) {
        this.calls = calls;
    }

    /// The alarm types; `NONE` stands for all types.
    public enum AlarmKind {
        NONE,
        NO_SPACE,
        CORRUPT
    }

    /// An active alarm.
    public record Alarm(long memberId, AlarmKind kind) {}

    /// The alarms that are active, or that were disarmed.
    public record AlarmsResponse(Header header, List<Alarm> alarms) {
        public AlarmsResponse {
            alarms = List.copyOf(alarms);
        }
    }

    /// The status of a member.
    ///
    /// @param dbSize the size of its backend file in bytes
    /// @param leader the ID of the leader that it knows; 0 if none
    /// @param raftAppliedIndex 0 for members older than 3.4, which leave the following components unset too
    /// @param storageVersion the schema version of the backend, such as `3.6.0`; empty for members older than 3.6,
    ///     which leave the following components unset too
    /// @param dbSizeQuota the backend quota in bytes
    /// @param downgradeTarget the target version while a downgrade is enabled
    public record StatusResponse(
            Header header,
            String version,
            long dbSize,
            long leader,
            long raftIndex,
            long raftTerm,
            long raftAppliedIndex,
            List<String> errors,
            long dbSizeInUse,
            Cluster.Role role,
            String storageVersion,
            long dbSizeQuota,
            Optional<String> downgradeTarget) {
        public StatusResponse {
            errors = List.copyOf(errors);
        }
    }

    /// The response to a downgrade request.
    ///
    /// @param clusterVersion the cluster version at the time of the request, such as `3.6`
    public record DowngradeResponse(Header header, String clusterVersion) {}

    /// A response with only a header, which etcd 3.3 omits.
    public record DoneResponse(Header header) {}

    /// The hash of a member's backend.
    ///
    /// @param hash the unsigned hash of the backend's content
    public record HashResponse(Header header, int hash) {}

    /// The hash of the key-value store, which is equal on members with the same state.
    ///
    /// @param hash the unsigned hash of the keys and values up to a revision
    /// @param hashRevision that revision; 0 for members older than 3.6
    public record HashKvResponse(Header header, int hash, long compactRevision, long hashRevision) {}

    /// Returns the asynchronous form of this service.
    public Async async() {
        return new Async();
    }

    /// Returns a view that applies `timeout` to each call.
    public Maintenance within(Duration timeout) {
        return new Maintenance(calls.within(timeout));
    }

    /// Lists the active alarms.
    public AlarmsResponse alarms() {
        return CallInvoker.await(async().alarms());
    }

    /// Disarms an alarm. Member ID 0 with kind `NONE` disarms all alarms.
    public AlarmsResponse disarm(Alarm alarm) {
        return CallInvoker.await(async().disarm(alarm));
    }

    /// Raises an alarm, as a member would. Intended for testing.
    public AlarmsResponse raise(Alarm alarm) {
        return CallInvoker.await(async().raise(alarm));
    }

    /// Returns the status of the member at `endpoint`.
    public StatusResponse status(String endpoint) {
        return CallInvoker.await(async().status(endpoint));
    }

    /// Defragments the backend of the member at `endpoint`.
    public DoneResponse defragment(String endpoint) {
        return CallInvoker.await(async().defragment(endpoint));
    }

    /// Returns the hash of the backend of the member at `endpoint`.
    public HashResponse hash(String endpoint) {
        return CallInvoker.await(async().hash(endpoint));
    }

    /// Returns the hash of a member's keys and values.
    ///
    /// @param revision the revision to hash up to; 0 for the current one
    public HashKvResponse hashKv(String endpoint, long revision) {
        return CallInvoker.await(async().hashKv(endpoint, revision));
    }

    /// Checks that the cluster can be downgraded to `version`, such as `3.5`, and changes nothing.
    public DowngradeResponse validateDowngrade(String version) {
        return CallInvoker.await(async().validateDowngrade(version));
    }

    /// Starts a downgrade to `version`, which must be one minor version below the cluster version.
    public DowngradeResponse enableDowngrade(String version) {
        return CallInvoker.await(async().enableDowngrade(version));
    }

    /// Cancels the downgrade in progress.
    public DowngradeResponse cancelDowngrade() {
        return CallInvoker.await(async().cancelDowngrade());
    }

    /// Transfers leadership to another member. `endpoint` must be the leader's.
    public DoneResponse moveLeader(String endpoint, long targetId) {
        return CallInvoker.await(async().moveLeader(endpoint, targetId));
    }

    /// Streams the backend file of any one member, followed by a 32-byte checksum. A timeout applies to the whole
    /// transfer.
    public Snapshot snapshot() {
        return Snapshot.open(calls);
    }

    /// Streams a snapshot of the member at `endpoint`; see [#snapshot()].
    public Snapshot snapshot(String endpoint) {
        return Snapshot.open(calls.withEndpoint(endpoint));
    }

    /// The asynchronous form of [Maintenance].
    public final class Async {
        private Async() {}

        /// The asynchronous form of [Maintenance#alarms].
        public CompletableFuture<AlarmsResponse> alarms() {
            return sendAlarmRequest(AlarmRequest.AlarmAction.GET, new Alarm(0, AlarmKind.NONE), RetryPolicy.ALWAYS);
        }

        /// The asynchronous form of [Maintenance#disarm].
        public CompletableFuture<AlarmsResponse> disarm(Alarm alarm) {
            if (alarm.memberId() != 0 || alarm.kind() != AlarmKind.NONE) {
                return sendAlarmRequest(AlarmRequest.AlarmAction.DEACTIVATE, alarm, RetryPolicy.ALWAYS);
            }
            var result = new ChainedFuture<AlarmsResponse>();
            result.then(
                    alarms(),
                    active -> disarm(active.alarms(), new AlarmsResponse(active.header(), List.of()), result));
            return result;
        }

        /// Disarms the alarms sequentially, so that at most one request has to be canceled.
        private void disarm(List<Alarm> remaining, AlarmsResponse accumulated, ChainedFuture<AlarmsResponse> result) {
            if (remaining.isEmpty()) {
                result.succeed(accumulated);
                return;
            }
            result.then(disarm(remaining.get(0)), disarmed -> {
                var cleared = new ArrayList<>(accumulated.alarms());
                cleared.addAll(disarmed.alarms());
                disarm(
                        remaining.subList(1, remaining.size()),
                        new AlarmsResponse(accumulated.header(), cleared),
                        result);
            });
        }

        /// The asynchronous form of [Maintenance#raise].
        public CompletableFuture<AlarmsResponse> raise(Alarm alarm) {
            return sendAlarmRequest(AlarmRequest.AlarmAction.ACTIVATE, alarm, RetryPolicy.ALWAYS);
        }

        private CompletableFuture<AlarmsResponse> sendAlarmRequest(
                AlarmRequest.AlarmAction action, Alarm alarm, RetryPolicy retryPolicy) {
            var request = AlarmRequest.newBuilder()
                    .setAction(action)
                    .setMemberID(alarm.memberId())
                    .setAlarm(
                            switch (alarm.kind()) {
                                case NONE -> AlarmType.NONE;
                                case NO_SPACE -> AlarmType.NOSPACE;
                                case CORRUPT -> AlarmType.CORRUPT;
                            })
                    .build();
            return calls.call(MaintenanceGrpc.getAlarmMethod(), request, retryPolicy, Maintenance::alarms);
        }

        /// The asynchronous form of [Maintenance#status].
        public CompletableFuture<StatusResponse> status(String endpoint) {
            return calls.withEndpoint(endpoint)
                    .call(
                            MaintenanceGrpc.getStatusMethod(),
                            StatusRequest.getDefaultInstance(),
                            RetryPolicy.ALWAYS,
                            Maintenance::toStatus);
        }

        /// The asynchronous form of [Maintenance#defragment].
        public CompletableFuture<DoneResponse> defragment(String endpoint) {
            return calls.withEndpoint(endpoint)
                    .call(
                            MaintenanceGrpc.getDefragmentMethod(),
                            DefragmentRequest.getDefaultInstance(),
                            RetryPolicy.IF_NOT_SENT,
                            response -> new DoneResponse(Protos.header(response.getHeader())));
        }

        /// The asynchronous form of [Maintenance#hash].
        public CompletableFuture<HashResponse> hash(String endpoint) {
            return calls.withEndpoint(endpoint)
                    .call(
                            MaintenanceGrpc.getHashMethod(),
                            HashRequest.getDefaultInstance(),
                            RetryPolicy.ALWAYS,
                            response -> new HashResponse(Protos.header(response.getHeader()), response.getHash()));
        }

        /// The asynchronous form of [Maintenance#hashKv].
        public CompletableFuture<HashKvResponse> hashKv(String endpoint, long revision) {
            return calls.withEndpoint(endpoint)
                    .call(
                            MaintenanceGrpc.getHashKVMethod(),
                            HashKVRequest.newBuilder().setRevision(revision).build(),
                            RetryPolicy.ALWAYS,
                            response -> new HashKvResponse(
                                    Protos.header(response.getHeader()),
                                    response.getHash(),
                                    response.getCompactRevision(),
                                    response.getHashRevision()));
        }

        /// The asynchronous form of [Maintenance#validateDowngrade].
        public CompletableFuture<DowngradeResponse> validateDowngrade(String version) {
            return downgrade(DowngradeRequest.DowngradeAction.VALIDATE, version, RetryPolicy.ALWAYS);
        }

        /// The asynchronous form of [Maintenance#enableDowngrade].
        public CompletableFuture<DowngradeResponse> enableDowngrade(String version) {
            return downgrade(DowngradeRequest.DowngradeAction.ENABLE, version, RetryPolicy.IF_NOT_SENT);
        }

        /// The asynchronous form of [Maintenance#cancelDowngrade].
        public CompletableFuture<DowngradeResponse> cancelDowngrade() {
            return downgrade(DowngradeRequest.DowngradeAction.CANCEL, "", RetryPolicy.IF_NOT_SENT);
        }

        private CompletableFuture<DowngradeResponse> downgrade(
                DowngradeRequest.DowngradeAction action, String version, RetryPolicy retryPolicy) {
            return calls.call(
                    MaintenanceGrpc.getDowngradeMethod(),
                    DowngradeRequest.newBuilder()
                            .setAction(action)
                            .setVersion(version)
                            .build(),
                    retryPolicy,
                    response -> new DowngradeResponse(Protos.header(response.getHeader()), response.getVersion()));
        }

        /// The asynchronous form of [Maintenance#moveLeader].
        public CompletableFuture<DoneResponse> moveLeader(String endpoint, long targetId) {
            return calls.withEndpoint(endpoint)
                    .call(
                            MaintenanceGrpc.getMoveLeaderMethod(),
                            MoveLeaderRequest.newBuilder().setTargetID(targetId).build(),
                            RetryPolicy.ALWAYS,
                            response -> new DoneResponse(Protos.header(response.getHeader())));
        }
    }

    private static StatusResponse toStatus(dev.cetera.api.etcdserverpb.StatusResponse response) {
        var downgrade = response.getDowngradeInfo();
        return new StatusResponse(
                Protos.header(response.getHeader()),
                response.getVersion(),
                response.getDbSize(),
                response.getLeader(),
                response.getRaftIndex(),
                response.getRaftTerm(),
                response.getRaftAppliedIndex(),
                response.getErrorsList(),
                response.getDbSizeInUse(),
                response.getIsLearner() ? Cluster.Role.LEARNER : Cluster.Role.VOTER,
                response.getStorageVersion(),
                response.getDbSizeQuota(),
                downgrade.getEnabled() ? Optional.of(downgrade.getTargetVersion()) : Optional.empty());
    }

    private static AlarmsResponse alarms(AlarmResponse response) {
        return new AlarmsResponse(
                Protos.header(response.getHeader()),
                response.getAlarmsList().stream()
                        .map(alarm -> new Alarm(alarm.getMemberID(), kind(alarm.getAlarm())))
                        .toList());
    }

    private static AlarmKind kind(AlarmType type) {
        return switch (type) {
            case NOSPACE -> AlarmKind.NO_SPACE;
            case CORRUPT -> AlarmKind.CORRUPT;
            case NONE, UNRECOGNIZED -> AlarmKind.NONE;
        };
    }
}

package dev.cetera.apply;

import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.EmptyResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpointResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.Authorization;
import dev.cetera.cluster.Members;
import dev.cetera.disk.DiskFullException;
import dev.cetera.entry.EntryPayload;
import dev.cetera.lease.GrantResult;
import dev.cetera.lease.LeaseRow;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Store;
import dev.cetera.mvcc.View;
import dev.cetera.mvcc.WriteTxn;
import dev.cetera.raft.Entry;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Applies v3 requests: checks alarms, permissions and the quota, and then executes the request. Confined to the
/// applier, except for [#checkAlarms].
final class RequestApplier {
    /// The range end of a single-key range.
    private static final byte[] NO_END = {};

    private static final byte[] NO_VALUE = {};

    private final Backend backend;
    private final Store store;
    private final Lessor lessor;
    private final Alarms alarms;
    private final AuthStore authStore;
    private final Members members;
    private final Quota quota;
    private final StateMemory memory;
    private final ResponseMemoryBudget responseBudget;
    private final TxnApplier txnApplier;
    private final AuthApplier authApplier;
    private final EntryRules rules;
    private final ChangeListener watchers;

    LongPredicate isAwaited = _ -> false;
    LongConsumer spillListener = _ -> {};
    long growthCount;

    /// The ID of the request that is being applied.
    private long requestId;

    RequestApplier(
            Backend backend,
            Store store,
            Lessor lessor,
            Alarms alarms,
            AuthStore authStore,
            Members members,
            Quota quota,
            StateMemory memory,
            ResponseMemoryBudget responseBudget,
            TxnApplier txnApplier,
            AuthApplier authApplier,
            EntryRules rules,
            ChangeListener watchers) {
        this.backend = backend;
        this.store = store;
        this.lessor = lessor;
        this.alarms = alarms;
        this.authStore = authStore;
        this.members = members;
        this.quota = quota;
        this.memory = memory;
        this.responseBudget = responseBudget;
        this.txnApplier = txnApplier;
        this.authApplier = authApplier;
        this.rules = rules;
        this.watchers = watchers;
    }

    ApplyResult apply(EntryPayload.V3 payload, Entry entry, long nowNanos) throws IOException {
        var request = payload.request();
        requestId = payload.id();
        rules.setRequestId(requestId);
        if (request.hasLeaseCheckpoint()) {
            // Checkpoints are exempt from alarms and permission checks.
            return new ApplyResult.Request(payload.id(), checkpointLeases(request.getLeaseCheckpoint()), false);
        }
        var refusal = checkAlarms(request, rules);
        if (refusal == null) {
            refusal = checkPermissions(request);
        }
        if (refusal != null) {
            return new ApplyResult.Request(payload.id(), new Outcome.Refused<>(refusal), false);
        }
        var authOutcome = authApplier.apply(request, entry.index());
        if (authOutcome != null) {
            return new ApplyResult.AuthRequest(payload.id(), authOutcome, request);
        }
        if (request.hasCompaction()) {
            return compact(payload.id(), request.getCompaction());
        }
        if (request.hasLeaseRevoke()) {
            long leaseId = request.getLeaseRevoke().getID();
            return new ApplyResult.LeaseRevoked(payload.id(), revokeLease(entry, leaseId), leaseId);
        }
        if (memory.growthBytes(request) > 0) {
            growthCount++;
        }
        // etcd applies a request that exceeds the quota and still returns NOSPACE; all members must do the same.
        boolean overQuota = !quota.allows(request, Releases.appliedAt(clusterVersion()));
        boolean mayRead =
                request.hasTxn() || request.hasDeleteRange() || request.getPut().getPrevKv();
        boolean awaited = mayRead && !overQuota && isAwaited.test(payload.id());
        // A put returns one value at most, which is never deferred.
        var reads =
                new ResponseReads(store, awaited, request.hasPut() ? Long.MAX_VALUE : responseBudget.unreservedBytes());
        var mutationOutcome = applyMutation(request, entry, nowNanos, reads);
        Outcome<?> outcome = reads.finish(mutationOutcome, store.view());
        boolean isQuotaExceeded = overQuota && outcome instanceof Outcome.Success;
        return new ApplyResult.Request(
                payload.id(), isQuotaExceeded ? new Outcome.Refused<>(Refusal.NO_SPACE) : outcome, isQuotaExceeded);
    }

    @Nullable
    Refusal checkAlarms(InternalRaftRequest request, ApplyRules rules) {
        boolean isWrite = request.hasPut()
                || request.hasDeleteRange()
                || request.hasTxn()
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
        if (isWrite && alarms.isActive(AlarmType.CORRUPT)) {
            return Refusal.CORRUPT;
        }
        return alarms.isActive(AlarmType.NOSPACE) && Quota.needsSpace(request, rules) ? Refusal.NO_SPACE : null;
    }

    private @Nullable Refusal checkPermissions(InternalRaftRequest request) {
        var authSnapshot = authStore.current();
        return authSnapshot.isEnabled()
                ? Authorization.atApply(authSnapshot, AuthInfo.of(request.getHeader()), lessor::nextKey, rules)
                        .checkRequest(request)
                : null;
    }

    private @Nullable Version clusterVersion() {
        return members.current().version();
    }

    private Outcome<? extends Message> applyMutation(
            InternalRaftRequest request, Entry entry, long nowNanos, ResponseReads reads) throws IOException {
        if (request.hasPut()) {
            return inTransaction(entry, txn -> txnApplier.put(txn, request.getPut(), reads));
        }
        if (request.hasTxn()) {
            View viewBefore = store.view();
            return inTransaction(entry, txn -> txnApplier.txn(txn, viewBefore, request.getTxn(), reads));
        }
        if (request.hasDeleteRange()) {
            return inTransaction(
                    entry, txn -> new Outcome.Success<>(txnApplier.delete(txn, request.getDeleteRange(), reads)));
        }
        if (request.hasLeaseGrant()) {
            return grantLease(request.getLeaseGrant(), nowNanos);
        }
        if (request.hasAlarm()) {
            return new Outcome.Success<>(applyAlarm(request.getAlarm()));
        }
        if (request.hasAuthStatus() || request.hasDowngradeVersionTest()) {
            // Only etcd members propose these, and they change nothing.
            return new Outcome.Success<>(EmptyResponse.getDefaultInstance());
        }
        if (request.hasRange()) {
            // Reads are no longer proposed, and they change nothing.
            return new Outcome.Success<>(dev.cetera.api.etcdserverpb.RangeResponse.getDefaultInstance());
        }
        throw new IOException("entry " + entry.index() + " of the log ("
                + Stream.concat(
                                request.getAllFields().keySet().stream().map(Descriptors.FieldDescriptor::getName),
                                request.getUnknownFields().asMap().keySet().stream()
                                        .map(number -> "field " + number))
                        .filter(name -> !name.equals("header"))
                        .collect(Collectors.joining(", "))
                + ") holds a request that this version does not support");
    }

    @FunctionalInterface
    private interface Step<T> {
        Outcome<T> run(WriteTxn txn) throws IOException;
    }

    /// Runs a step that makes all of an entry's changes to the backend. If the disk is full, it has no effect.
    private <T> Outcome<T> inTransaction(Entry entry, Step<T> step) throws IOException {
        try (var txn = store.beginBounded(() -> spillListener.accept(requestId))) {
            try {
                var outcome = step.run(txn);
                endTxn(txn, entry);
                return outcome;
            } catch (DiskFullException e) {
                txn.rollBack();
                throw e;
            }
        }
    }

    private void endTxn(WriteTxn txn, Entry entry) throws IOException {
        if (txn.hasSpilled()) {
            txn.commit(entry.index());
            watchers.onResync(txn.revision());
            return;
        }
        var changes = txn.end();
        if (!changes.events().isEmpty()) {
            watchers.accept(changes);
        }
    }

    private ApplyResult compact(long id, CompactionRequest request) {
        // At the provisional version, the members may be of any release.
        boolean recordsHash =
                Feature.COMPACTION_HASHES.in(clusterVersion()) || !VersionPolicy.isDecided(clusterVersion());
        return switch (store.compact(request.getRevision(), recordsHash)) {
            case Outcome.Refused<Compaction>(var reason) ->
                new ApplyResult.Request(id, new Outcome.Refused<>(reason), false);
            case Outcome.Success<Compaction>(var compaction) -> {
                var response = CompactionResponse.newBuilder()
                        .setHeader(TxnApplier.header(store.view().revision()));
                yield new ApplyResult.Compacting(
                        id, new Outcome.Success<>(response.build()), compaction, request.getPhysical());
            }
        };
    }

    private Outcome<LeaseGrantResponse> grantLease(LeaseGrantRequest request, long nowNanos) {
        return switch (lessor.grant(request.getID(), request.getTTL(), nowNanos)) {
            case GrantResult.Refused(var reason) -> new Outcome.Refused<>(reason);
            case GrantResult.Granted(long id, long ttlSeconds, var row) -> {
                backend.put(Bucket.LEASE, row.key(), row.value());
                yield new Outcome.Success<>(LeaseGrantResponse.newBuilder()
                        .setID(id)
                        .setTTL(ttlSeconds)
                        .build());
            }
        };
    }

    private Outcome<LeaseCheckpointResponse> checkpointLeases(LeaseCheckpointRequest request) {
        boolean persist =
                Feature.LEASE_CHECKPOINTS_PERSISTED.in(members.current().version());
        boolean supported = Feature.LEASE_CHECKPOINTS.in(clusterVersion());
        for (var checkpoint : request.getCheckpointsList()) {
            var row = lessor.checkpoint(checkpoint.getID(), supported ? checkpoint.getRemainingTTL() : 0, persist);
            if (row != null) {
                backend.put(Bucket.LEASE, row.key(), row.value());
            }
        }
        return new Outcome.Success<>(LeaseCheckpointResponse.getDefaultInstance());
    }

    private Outcome<LeaseRevokeResponse> revokeLease(Entry entry, long id) throws IOException {
        if (!lessor.exists(id)) {
            return new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND);
        }
        Outcome<LeaseRevokeResponse> outcome = inTransaction(entry, txn -> {
            for (var key : lessor.keys(id)) {
                txn.deleteRange(key, NO_END);
            }
            backend.delete(Bucket.LEASE, LeaseRow.key(id));
            return new Outcome.Success<>(LeaseRevokeResponse.getDefaultInstance());
        });
        lessor.remove(id);
        return outcome;
    }

    private AlarmResponse applyAlarm(AlarmRequest request) {
        var response = AlarmResponse.newBuilder();
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue()) // including types known only to later releases
                .build();
        switch (request.getAction()) {
            case GET ->
                alarms.list().stream()
                        .filter(activeAlarm -> request.getAlarm() == AlarmType.NONE
                                || activeAlarm.getAlarmValue() == request.getAlarmValue())
                        .forEach(response::addAlarms);
            case ACTIVATE -> {
                // Type NONE with member ID 0 encodes to an empty key, which the backend rejects.
                if (alarm.getSerializedSize() == 0
                        || (request.getAlarm() == AlarmType.NONE && rules.has(Feature.NONE_ALARM_IGNORED))) {
                    break;
                }
                if (alarms.activate(alarm)) {
                    backend.put(Bucket.ALARM, alarm.toByteArray(), NO_VALUE);
                }
                response.addAlarms(alarm);
            }
            case DEACTIVATE -> {
                if (alarms.deactivate(alarm)) {
                    backend.delete(Bucket.ALARM, alarm.toByteArray());
                    response.addAlarms(alarm);
                }
            }
            case UNRECOGNIZED -> {}
        }
        return response.build();
    }
}

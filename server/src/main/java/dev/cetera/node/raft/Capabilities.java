package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import org.jspecify.annotations.Nullable;

/// Rejects requests that must not be proposed at a cluster version. An entry must mean the same to every member: an
/// older one would ignore the parts that it does not know and diverge, or crash at every start. Immutable.
///
/// @param version the cluster version, or its substitute while it is undecided
public record Capabilities(@Nullable Version version) {
    /// Returns why a request must not be proposed, or null if it is allowed.
    @Nullable
    Refusal check(InternalRaftRequest.Builder request) {
        if (request.hasTxn() && !Feature.NESTED_TXN.in(version) && usesFeaturesAfter32(request.getTxn())) {
            return Refusal.TXN_NEEDS_NEWER_CLUSTER;
        }
        if (request.hasAlarm() && !Feature.CORRUPT_ALARM.in(version) && raisesCorrupt(request.getAlarm())) {
            return Refusal.CORRUPT_ALARM_NEEDS_NEWER_CLUSTER;
        }
        if (request.hasAlarm() && Feature.ALARM_TYPE_CHECK.in(version) && raisesUnknown(request.getAlarm())) {
            return Refusal.UNKNOWN_ALARM_TYPE;
        }
        return null;
    }

    /// Returns why a membership change that involves a learner must not be proposed, or null if it is allowed.
    public @Nullable Refusal checkLearners() {
        return Feature.LEARNERS.in(version) ? null : Refusal.LEARNERS_NEED_NEWER_CLUSTER;
    }

    /// Returns whether a transaction uses features that etcd 3.2 members would misinterpret.
    private static boolean usesFeaturesAfter32(TxnRequest txn) {
        for (var compare : txn.getCompareList()) {
            if (!compare.getRangeEnd().isEmpty() || compare.getTarget() == Compare.CompareTarget.LEASE) {
                return true;
            }
        }
        return txn.getSuccessList().stream().anyMatch(op -> op.hasRequestTxn())
                || txn.getFailureList().stream().anyMatch(op -> op.hasRequestTxn());
    }

    /// Returns whether a request raises the CORRUPT alarm. etcd 3.2 members would ignore it and keep applying writes.
    private static boolean raisesCorrupt(AlarmRequest alarm) {
        return alarm.getAction() == AlarmRequest.AlarmAction.ACTIVATE && alarm.getAlarm() == AlarmType.CORRUPT;
    }

    private static boolean raisesUnknown(AlarmRequest alarm) {
        return alarm.getAction() == AlarmRequest.AlarmAction.ACTIVATE && alarm.getAlarm() == AlarmType.UNRECOGNIZED;
    }
}

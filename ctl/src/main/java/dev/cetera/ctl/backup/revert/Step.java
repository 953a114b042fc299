package dev.cetera.ctl.backup.revert;

import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.mvccpb.KeyValue;

/// What a revert or an import does to one key. Immutable.
///
/// @param past the key as it shall be; for a delete, only its name
/// @param modRevision the revision of the live key when the step was planned; 0 if there was none
public record Step(Action action, KeyValue past, long modRevision) {
    /// The kinds of step.
    public enum Action {
        CREATE,
        CHANGE,
        DELETE,
        /// The key is left as it is, because its past lease has ended.
        SKIP
    }

    /// Returns the comparison that holds while the key is as it was when the step was planned.
    public Compare.Builder comparison() {
        return Compare.newBuilder()
                .setKey(past.getKey())
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(modRevision);
    }

    public RequestOp.Builder operation() {
        if (action == Action.DELETE) {
            return RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(past.getKey()));
        }
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(past.getKey())
                        .setValue(past.getValue())
                        .setLease(past.getLease()));
    }

    /// Whether a live key needs no step. A put can set nothing else.
    static boolean isSame(KeyValue past, KeyValue live) {
        return past.getValue().equals(live.getValue()) && past.getLease() == live.getLease();
    }
}

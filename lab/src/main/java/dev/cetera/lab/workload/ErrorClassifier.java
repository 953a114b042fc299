package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.Outcome;
import io.grpc.Status;
import java.net.ConnectException;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/// Identifies the errors that guarantee that a request had no effect and never will. Any error not in the table leaves
/// the outcome unknown: transport errors, timeouts, a stopping member, unrecognized messages. The table is
/// conservative, because a wrong claim of certainty would make a checker report a false violation.
final class ErrorClassifier {
    /// The reason a request had no effect.
    enum Reason {
        /// The member rejects the request at admission, without proposing it.
        NOT_PROPOSED,
        /// Every member rejects the entry at apply time, before changing anything.
        NOTHING_APPLIED,
        /// Either of the above, depending on the request.
        EITHER
    }

    private static final Map<Refusal, Reason> NO_EFFECT = new EnumMap<>(Refusal.class);

    static {
        NO_EFFECT.put(Refusal.EMPTY_KEY, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.VALUE_PROVIDED, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.LEASE_PROVIDED, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.TOO_MANY_OPS, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.DUPLICATE_KEY, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.INVALID_SORT_OPTION, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.REQUEST_TOO_LARGE, Reason.NOT_PROPOSED);
        // Too many entries are committed but not yet applied.
        NO_EFFECT.put(Refusal.TOO_MANY_REQUESTS, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.NO_MEMORY, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.NOT_SUPPORTED_FOR_LEARNER, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.NOT_CAPABLE, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.TXN_NEEDS_NEWER_CLUSTER, Reason.NOT_PROPOSED);
        // Returned up front to calls whose metadata requires a leader. Renewals are an exception; see below.
        NO_EFFECT.put(Refusal.NO_LEADER, Reason.NOT_PROPOSED);
        // Errors of MoveLeader.
        NO_EFFECT.put(Refusal.NOT_LEADER, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.BAD_TRANSFEREE, Reason.NOT_PROPOSED);

        // At admission for an empty operation; at apply time for ignore_value or ignore_lease on a missing key.
        NO_EFFECT.put(Refusal.KEY_NOT_FOUND, Reason.EITHER);
        // Immediately for reads; at apply time, before any write, for compactions and for reads in transactions.
        NO_EFFECT.put(Refusal.COMPACTED, Reason.EITHER);
        NO_EFFECT.put(Refusal.FUTURE_REVISION, Reason.EITHER);
        NO_EFFECT.put(Refusal.LEASE_TTL_TOO_LARGE, Reason.EITHER);
        NO_EFFECT.put(Refusal.LEASE_NOT_FOUND, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.LEASE_EXISTS, Reason.NOTHING_APPLIED);
        // Mutations are skipped while the alarm is active.
        NO_EFFECT.put(Refusal.CORRUPT, Reason.NOTHING_APPLIED);
        // Auth is checked at admission, and again by every member at apply time.
        NO_EFFECT.put(Refusal.USER_EMPTY, Reason.EITHER);
        NO_EFFECT.put(Refusal.INVALID_TOKEN, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.PERMISSION_DENIED, Reason.EITHER);
        NO_EFFECT.put(Refusal.OLD_AUTH_REVISION, Reason.EITHER);
        NO_EFFECT.put(Refusal.AUTH_STORE_REVISION_OLD, Reason.EITHER);
        NO_EFFECT.put(Refusal.AUTH_NOT_ENABLED, Reason.EITHER);
        NO_EFFECT.put(Refusal.AUTH_FAILED, Reason.EITHER);
        NO_EFFECT.put(Refusal.NO_PASSWORD_USER, Reason.EITHER);
        // The Maintenance service's forms of these errors, returned before it does any work.
        NO_EFFECT.put(Refusal.RAW_USER_EMPTY, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.RAW_PERMISSION_DENIED, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.RAW_USER_NOT_FOUND, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.RAW_INVALID_TOKEN, Reason.NOT_PROPOSED);
        NO_EFFECT.put(Refusal.INVALID_AUTH_MANAGEMENT, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.ROOT_USER_MISSING, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.ROOT_ROLE_MISSING, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.USER_EXISTS, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.USER_NOT_FOUND, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.ROLE_EXISTS, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.ROLE_NOT_FOUND, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.ROLE_NOT_GRANTED, Reason.NOTHING_APPLIED);
        NO_EFFECT.put(Refusal.PERMISSION_NOT_GRANTED, Reason.NOTHING_APPLIED);
        // Requests that need space are an exception; see below.
        NO_EFFECT.put(Refusal.NO_SPACE, Reason.EITHER);
    }

    private ErrorClassifier() {}

    /// Returns the table. Visible for testing.
    static Map<Refusal, Reason> noEffectErrors() {
        return Collections.unmodifiableMap(NO_EFFECT);
    }

    /// Returns the outcome of a request that failed with the given status.
    static Outcome of(Message request, Status status) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        if (status.getCause() instanceof ConnectException notConnected) {
            // The request was never sent.
            return new Outcome.Rejected(status.getCode(), "never sent: " + notConnected.getMessage());
        }
        if (text.equals(Refusal.REDIRECTED) && !(request instanceof LeaseKeepAliveRequest)) {
            return new Outcome.Rejected(status.getCode(), text);
        }
        for (var refusal : NO_EFFECT.keySet()) {
            if (refusal.text().equals(text) && !mayStillTakeEffect(refusal, request)) {
                return new Outcome.Rejected(status.getCode(), text);
            }
        }
        return new Outcome.Unknown(status.getCode() + ": " + text);
    }

    private static boolean mayStillTakeEffect(Refusal refusal, Message request) {
        return switch (refusal) {
            // A request that exceeds the quota only at apply time is still applied, but returns this error.
            case NO_SPACE ->
                request instanceof PutRequest || request instanceof TxnRequest || request instanceof LeaseGrantRequest;
            // The member may have forwarded the renewal to a leader that never responded.
            case NO_LEADER -> request instanceof LeaseKeepAliveRequest;
            default -> false;
        };
    }
}

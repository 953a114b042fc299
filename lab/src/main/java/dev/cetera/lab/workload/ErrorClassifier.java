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

    private static final Map<Refusal, Reason> NOTHING_DONE = new EnumMap<>(Refusal.class);

    static {
        NOTHING_DONE.put(Refusal.EMPTY_KEY, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.VALUE_PROVIDED, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.LEASE_PROVIDED, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.TOO_MANY_OPS, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.DUPLICATE_KEY, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.INVALID_SORT_OPTION, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.REQUEST_TOO_LARGE, Reason.NOT_PROPOSED);
        // Too many entries are committed but not yet applied.
        NOTHING_DONE.put(Refusal.TOO_MANY_REQUESTS, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.NO_MEMORY, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.NOT_SUPPORTED_FOR_LEARNER, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.NOT_CAPABLE, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.TXN_NEEDS_NEWER_CLUSTER, Reason.NOT_PROPOSED);
        // Returned up front to calls whose metadata requires a leader. Renewals are an exception; see below.
        NOTHING_DONE.put(Refusal.NO_LEADER, Reason.NOT_PROPOSED);
        // Errors of MoveLeader.
        NOTHING_DONE.put(Refusal.NOT_LEADER, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.BAD_TRANSFEREE, Reason.NOT_PROPOSED);

        // At admission for an empty operation; at apply time for ignore_value or ignore_lease on a missing key.
        NOTHING_DONE.put(Refusal.KEY_NOT_FOUND, Reason.EITHER);
        // Immediately for reads; at apply time, before any write, for compactions and for reads in transactions.
        NOTHING_DONE.put(Refusal.COMPACTED, Reason.EITHER);
        NOTHING_DONE.put(Refusal.FUTURE_REVISION, Reason.EITHER);
        NOTHING_DONE.put(Refusal.LEASE_TTL_TOO_LARGE, Reason.EITHER);
        NOTHING_DONE.put(Refusal.LEASE_NOT_FOUND, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.LEASE_EXISTS, Reason.NOTHING_APPLIED);
        // Mutations are skipped while the alarm is active.
        NOTHING_DONE.put(Refusal.CORRUPT, Reason.NOTHING_APPLIED);
        // Auth is checked at admission, and again by every member at apply time.
        NOTHING_DONE.put(Refusal.USER_EMPTY, Reason.EITHER);
        NOTHING_DONE.put(Refusal.INVALID_TOKEN, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.PERMISSION_DENIED, Reason.EITHER);
        NOTHING_DONE.put(Refusal.OLD_AUTH_REVISION, Reason.EITHER);
        NOTHING_DONE.put(Refusal.AUTH_STORE_REVISION_OLD, Reason.EITHER);
        NOTHING_DONE.put(Refusal.AUTH_NOT_ENABLED, Reason.EITHER);
        NOTHING_DONE.put(Refusal.AUTH_FAILED, Reason.EITHER);
        NOTHING_DONE.put(Refusal.NO_PASSWORD_USER, Reason.EITHER);
        // The Maintenance service's forms of these errors, returned before it does any work.
        NOTHING_DONE.put(Refusal.RAW_USER_EMPTY, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.RAW_PERMISSION_DENIED, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.RAW_USER_NOT_FOUND, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.RAW_INVALID_TOKEN, Reason.NOT_PROPOSED);
        NOTHING_DONE.put(Refusal.INVALID_AUTH_MANAGEMENT, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.ROOT_USER_MISSING, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.ROOT_ROLE_MISSING, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.USER_EXISTS, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.USER_NOT_FOUND, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.ROLE_EXISTS, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.ROLE_NOT_FOUND, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.ROLE_NOT_GRANTED, Reason.NOTHING_APPLIED);
        NOTHING_DONE.put(Refusal.PERMISSION_NOT_GRANTED, Reason.NOTHING_APPLIED);
        // Requests that need space are an exception; see below.
        NOTHING_DONE.put(Refusal.NO_SPACE, Reason.EITHER);
    }

    private ErrorClassifier() {}

    /// Returns the table. Visible for testing.
    static Map<Refusal, Reason> nothingDone() {
        return Collections.unmodifiableMap(NOTHING_DONE);
    }

    /// Returns the outcome of a request that failed with the given status.
    static Outcome of(Message request, Status status) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        if (status.getCause() instanceof ConnectException notConnected) {
            // The request was never sent.
            return new Outcome.Refused(status.getCode(), "never sent: " + notConnected.getMessage());
        }
        for (var refusal : NOTHING_DONE.keySet()) {
            if (refusal.text().equals(text) && !mayStillTakeEffect(refusal, request)) {
                return new Outcome.Refused(status.getCode(), text);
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

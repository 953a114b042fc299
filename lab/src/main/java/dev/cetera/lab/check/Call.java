package dev.cetera.lab.check;

import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Success;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An operation as input to the linearizability search: the times and revisions at which it may take effect, and its
/// expected result. Immutable.
///
/// @param request the request; a lease grant includes the ID that the member assigned
/// @param endNanos the response time, or [Operation#NEVER] if the outcome is unknown
/// @param minRevision the lowest store revision that can precede the operation, according to its response
/// @param maxRevision the highest such revision
record Call(
        Operation operation,
        Kind kind,
        Message request,
        long startNanos,
        long endNanos,
        long minRevision,
        long maxRevision) {
    enum Kind {
        /// Created revision `from + 1`.
        WRITE,
        /// Changed nothing and observed one revision.
        READ,
        COMPACTION,
        GRANT,
        REVOCATION,
        /// Was rejected because of the store's state.
        REJECTED,
        /// A mutation that may or may not have taken effect.
        UNKNOWN
    }

    private static final Set<String> STATE_DEPENDENT_ERRORS = Set.of(
            Refusal.LEASE_NOT_FOUND.text(),
            Refusal.LEASE_EXISTS.text(),
            Refusal.KEY_NOT_FOUND.text(),
            Refusal.COMPACTED.text(),
            Refusal.FUTURE_REVISION.text());

    private static final long ANY_REVISION = Long.MAX_VALUE;

    /// Returns the call for an operation, or null if it needs no linearization point, such as a serializable read.
    static @Nullable Call of(Operation operation) {
        if (Requests.isSerializable(operation.request()) || !needsLinearizationPoint(operation.request())) {
            return null;
        }
        return switch (operation.outcome()) {
            case Outcome.Succeeded(var response) -> ofResponse(operation, response);
            case Outcome.Rejected error -> ofError(operation, error.text());
            case Outcome.Unknown _ -> ofUnknownOutcome(operation);
        };
    }

    private static boolean needsLinearizationPoint(Message request) {
        return request instanceof PutRequest
                || request instanceof DeleteRangeRequest
                || request instanceof TxnRequest
                || request instanceof RangeRequest
                || request instanceof CompactionRequest
                || request instanceof LeaseGrantRequest
                || request instanceof LeaseRevokeRequest;
    }

    private static Call ofResponse(Operation operation, Message response) {
        long headerRevision = Requests.header(response).getRevision();
        return switch (operation.request()) {
            case LeaseGrantRequest grant -> {
                long id = response instanceof LeaseGrantResponse grantResponse ? grantResponse.getID() : grant.getID();
                var grantWithId = grant.toBuilder().setID(id).build();
                yield of(operation, Kind.GRANT, grantWithId, operation.endNanos(), 1, headerRevision);
            }
            case LeaseRevokeRequest revoke ->
                of(operation, Kind.REVOCATION, revoke, operation.endNanos(), 1, headerRevision);
            case CompactionRequest compaction ->
                of(operation, Kind.COMPACTION, compaction, operation.endNanos(), headerRevision, headerRevision);
            default ->
                Requests.reportsWrite(response)
                        ? of(
                                operation,
                                Kind.WRITE,
                                operation.request(),
                                operation.endNanos(),
                                headerRevision - 1,
                                headerRevision - 1)
                        : of(
                                operation,
                                Kind.READ,
                                operation.request(),
                                operation.endNanos(),
                                headerRevision,
                                headerRevision);
        };
    }

    private static @Nullable Call ofError(Operation operation, String text) {
        if (text.equals(Refusal.NO_SPACE.text())) {
            // A request proposed before the NOSPACE alarm is still applied.
            return ofUnknownOutcome(operation);
        }
        return STATE_DEPENDENT_ERRORS.contains(text) && RequestValidity.validate(operation.request()) == null
                ? of(operation, Kind.REJECTED, operation.request(), operation.endNanos(), 1, ANY_REVISION)
                : null;
    }

    private static @Nullable Call ofUnknownOutcome(Operation operation) {
        boolean needsNoOrder = switch (operation.request()) {
            case RangeRequest _ -> true;
            case TxnRequest txn -> Requests.isReadOnly(txn);
            // No client can have used a lease whose assigned ID was never returned.
            case LeaseGrantRequest grant -> grant.getID() == 0;
            // An unknown revocation is equivalent to an expiry, which may happen at any time.
            case LeaseRevokeRequest _ -> true;
            default -> false;
        };
        return needsNoOrder || RequestValidity.validate(operation.request()) != null
                ? null
                : of(operation, Kind.UNKNOWN, operation.request(), Operation.NEVER, 1, ANY_REVISION);
    }

    private static Call of(
            Operation operation, Kind kind, Message request, long endNanos, long minRevision, long maxRevision) {
        return new Call(operation, kind, request, operation.startNanos(), endNanos, minRevision, maxRevision);
    }

    boolean isRejectedWith(Refusal expected) {
        return operation.outcome() instanceof Outcome.Rejected refused
                && refused.text().equals(expected.text());
    }

    /// Returns whether this call only reads or writes keys and was not rejected.
    boolean isKeyOperation() {
        return switch (kind) {
            case WRITE, READ -> true;
            case UNKNOWN -> !(request instanceof CompactionRequest) && !(request instanceof LeaseGrantRequest);
            case COMPACTION, GRANT, REVOCATION, REJECTED -> false;
        };
    }

    /// Returns whether the model's step matches the observed outcome.
    boolean matches(State.Step step) {
        return switch (operation.outcome()) {
            case Outcome.Rejected error ->
                kind == Kind.UNKNOWN ? step.outcome() instanceof Success : step.mayFailWith(error.text());
            case Outcome.Unknown _ -> step.outcome() instanceof Success;
            case Outcome.Succeeded(var response) ->
                step.outcome() instanceof Success(var expected)
                        && (kind == Kind.GRANT
                                || kind == Kind.REVOCATION
                                || expected.equals(Requests.withRevisionOnlyHeader(response)));
        };
    }
}

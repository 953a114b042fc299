package dev.cetera.rpc;

import dev.cetera.api.Refusal;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import io.grpc.Status;
import java.util.Map;

/// Translates errors from their form in etcd 3.3, which the services use, to that of the presented release. Stateless.
public final class ReleaseErrors {
    /// The new form of an error.
    ///
    /// @param since the releases that have the new form
    private record Change(Feature since, Status status) {}

    /// The changes, keyed by the old error message.
    private static final Map<String, Change> CHANGES = Map.of(
            Refusal.OLD_AUTH_REVISION.text(),
                    new Change(Feature.CODED_AUTH_ERRORS, Refusal.AUTH_STORE_REVISION_OLD.status()),
            Refusal.RAW_USER_EMPTY.text(), maintenanceChange(Refusal.USER_EMPTY.status()),
            Refusal.RAW_PERMISSION_DENIED.text(), maintenanceChange(Refusal.PERMISSION_DENIED.status()),
            Refusal.RAW_USER_NOT_FOUND.text(), maintenanceChange(Refusal.USER_NOT_FOUND.status()),
            Refusal.RAW_INVALID_TOKEN.text(), maintenanceChange(Refusal.INVALID_TOKEN.status()),
            Refusal.NOT_CAPABLE.text(),
                    maintenanceChange(Status.FAILED_PRECONDITION.withDescription(Refusal.NOT_CAPABLE.text())));

    private ReleaseErrors() {}

    private static Change maintenanceChange(Status status) {
        return new Change(Feature.CODED_MAINTENANCE_ERRORS, status);
    }

    /// Returns a status in the form that the release uses.
    public static Status of(Status status, Version release) {
        var text = status.getDescription();
        var change = text == null ? null : CHANGES.get(text);
        return change != null && change.since().in(release) ? change.status() : status;
    }

    /// Returns the `cancel_reason` of a watch that fails authentication or authorization: Go's text of the gRPC
    /// error. Clients match on it, and refresh their token for all but `PermissionDenied`.
    public static String watchCancelReason(Refusal error, Version release) {
        return switch (Feature.CODED_AUTH_ERRORS.in(release) ? error : Refusal.PERMISSION_DENIED) {
            case INVALID_TOKEN -> goError("Unauthenticated", Refusal.INVALID_TOKEN);
            case OLD_AUTH_REVISION -> goError("InvalidArgument", Refusal.AUTH_STORE_REVISION_OLD);
            case USER_EMPTY -> goError("InvalidArgument", Refusal.USER_EMPTY);
            default -> goError("PermissionDenied", Refusal.PERMISSION_DENIED);
        };
    }

    private static String goError(String code, Refusal refusal) {
        return "rpc error: code = " + code + " desc = " + refusal.text();
    }
}

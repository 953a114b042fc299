package dev.cetera.ctl.rpc;

import dev.cetera.api.Refusal;
import dev.cetera.client.ConnectionException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.RefusedException;
import dev.cetera.client.call.CallFailure;
import io.grpc.Status;

/// Signals a failed call. The message matches that of etcd's Go client.
public final class RpcException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /// The message of a call that has timed out.
    public static final String DEADLINE_EXCEEDED = "context deadline exceeded";

    RpcException(CallFailure failure) {
        super(goMessage(failure), null, false, false);
    }

    RpcException(IllegalArgumentException malformedEndpoint) {
        super(malformedEndpoint.getMessage(), null, false, false);
    }

    static RpcException deadlineExceeded() {
        var status = Status.DEADLINE_EXCEEDED.withDescription(DEADLINE_EXCEEDED);
        return new RpcException(new CallFailure(status, CallFailure.Origin.DEADLINE, true));
    }

    static RpcException canceled() {
        var status = Status.CANCELLED.withDescription("context canceled");
        return new RpcException(new CallFailure(status, CallFailure.Origin.CANCELED, true));
    }

    boolean isDeadlineExceeded() {
        return DEADLINE_EXCEEDED.equals(getMessage());
    }

    public boolean is(Refusal refusal) {
        return refusal.text().equals(getMessage());
    }

    /// Returns whether the member does not have the method.
    public boolean isUnimplemented() {
        return String.valueOf(getMessage()).startsWith("rpc error: code = Unimplemented");
    }

    /// Returns whether the caller is no user, or lacks a permission.
    public boolean isDenied() {
        return Refusal.PERMISSION_DENIED.text().equals(getMessage())
                || Refusal.USER_EMPTY.text().equals(getMessage());
    }

    private static String goMessage(CallFailure failure) {
        var text = failure.text();
        return switch (failure.origin()) {
            case DEADLINE, CANCELED, CLOSED -> text;
            case REMOTE, LIMIT ->
                text.startsWith("etcdserver: ")
                        ? text
                        : "rpc error: code = " + goName(failure.status().getCode()) + " desc = " + text;
        };
    }

    /// Returns the Go client's message for an exception from the client library.
    public static String goMessage(EtcdException failure) {
        return switch (failure) {
            case RefusedException _, ConnectionException _ ->
                failure.text().startsWith("etcdserver: ")
                        ? failure.text()
                        : "rpc error: code = " + goName(failure.code().name()) + " desc = " + failure.text();
            default -> failure.text();
        };
    }

    private static String goName(Status.Code code) {
        return code == Status.Code.CANCELLED ? "Canceled" : goName(code.name());
    }

    /// Converts a status code to its Go name, such as `NOT_FOUND` to `NotFound`.
    private static String goName(String code) {
        var name = new StringBuilder();
        for (var part : code.split("_", -1)) {
            name.append(part.charAt(0)).append(part.substring(1).toLowerCase(java.util.Locale.ROOT));
        }
        return name.toString();
    }
}

package dev.cetera.client;

import dev.cetera.api.Refusal;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.transport.UnreachableException;
import java.util.stream.Stream;

/// The base class of the client's failures. The message is etcd's own text, except that of a
/// [ConnectionException]; [#code] is the gRPC status code.
public abstract sealed class EtcdException extends RuntimeException
        permits RefusedException,
                ConnectionException,
                DeadlineException,
                CanceledException,
                LimitException,
                ClosedException,
                ClientException {
    private static final long serialVersionUID = 1;

    private final Code code;
    private Fate fate;

    /// The outcome of a failed request: whether it may have been applied.
    public enum Fate {
        /// The request was definitely not applied.
        NOT_APPLIED,
        /// The request may have been applied, may be applied later, or may never be.
        UNKNOWN
    }

    EtcdException(Code code, String text, Fate fate) {
        super(text);
        this.code = code;
        this.fate = fate;
    }

    /// Returns the gRPC status code.
    public Code code() {
        return code;
    }

    /// Returns the error message, never null.
    public String text() {
        return String.valueOf(getMessage());
    }

    /// Returns whether a write that failed with this exception may nevertheless have been applied.
    public Fate fate() {
        return fate;
    }

    /// Returns whether the failure is transient, so that a later retry may succeed: a member or the connection to it
    /// failed, timed out or was overloaded. Check [#fate] for the outcome of a write.
    public boolean mayPass() {
        return code == Code.UNAVAILABLE
                || this instanceof DeadlineException
                || text().equals(Refusal.TOO_MANY_REQUESTS.text());
    }

    /// Returns whether the client itself closed the connection or canceled the call, as opposed to an actual failure.
    public boolean isConnectionCanceled() {
        return code == Code.CANCELED
                || text().endsWith("transport is closing")
                || text().contains("grpc: the client connection is closing");
    }

    /// Applies the test of [#isConnectionCanceled()] to any throwable.
    public static boolean isConnectionCanceled(Throwable thrown) {
        return thrown instanceof EtcdException e
                ? e.isConnectionCanceled()
                : thrown instanceof java.util.concurrent.CancellationException
                        || String.valueOf(thrown.getMessage()).contains("grpc: the client connection is closing");
    }

    static EtcdException from(CallFailure failure) {
        var code = Code.of(failure.status().getCode().value());
        var fate = failure.sent() ? Fate.UNKNOWN : Fate.NOT_APPLIED;
        return switch (failure.origin()) {
            case DEADLINE -> new DeadlineException(fate).withUnreachableCause(failure);
            case CANCELED -> new CanceledException(fate);
            case CLOSED -> new ClosedException(fate);
            case LIMIT -> new LimitException(failure.text(), fate);
            case REMOTE -> fromRemote(code, failure, fate);
        };
    }

    /// Returns the failure of a request that changes nothing.
    static EtcdException ofRead(CallFailure failure) {
        var exception = from(failure);
        exception.fate = Fate.NOT_APPLIED;
        return exception;
    }

    /// Sets the cause to a [ConnectionException] if `failure` says why the endpoints are unreachable.
    EtcdException withUnreachableCause(CallFailure failure) {
        if (failure.status().getCause() instanceof UnreachableException unreachable) {
            var cause = new ConnectionException(String.valueOf(unreachable.getMessage()), fate);
            cause.initCause(unreachable.getCause());
            Stream.of(unreachable.getSuppressed()).forEach(cause::addSuppressed);
            initCause(cause);
        }
        return this;
    }

    private static EtcdException fromRemote(Code code, CallFailure failure, Fate fate) {
        var refusal = RefusedException.refusalOf(failure.text());
        if (code == Code.UNAVAILABLE && refusal == null && !failure.text().startsWith("etcdserver: ")) {
            var exception = new ConnectionException(failure.describe(), fate);
            exception.initCause(failure.status().getCause());
            return exception;
        }
        return failure.inDoubt()
                ? RefusedException.inDoubt(code, failure.text())
                : new RefusedException(code, failure.text());
    }
}

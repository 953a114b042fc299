package dev.cetera.ctl.backup.record;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.ctl.rpc.Target;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Finds out whether auth is enabled at a member that cannot be asked for `AuthStatus`. It adds no raft entry.
///
/// A read without a login is refused only if auth is enabled. A client certificate can stand for a user, so with one a
/// successful read proves nothing, and a login without a name decides. If auth is enabled, the member logs that login
/// as failed, so it is then repeated rarely. Confined to one thread.
final class AuthProbe implements AutoCloseable {
    private static final Duration FAILED_LOGIN_INTERVAL = Duration.ofMinutes(10);

    private final Target target;
    private final Duration timeout;
    private @Nullable MemberConnection anonymous;

    /// Until when a failed login counts as proof, by `System.nanoTime`.
    private long enabledUntilNanos = System.nanoTime();

    /// Creates a probe, which connects at its first use.
    ///
    /// @param target has exactly one endpoint
    AuthProbe(Target target, Duration timeout) {
        this.target = target.withLogin(null);
        this.timeout = timeout;
    }

    /// Makes the next call of [#isEnabled] rely on no earlier result.
    void forget() {
        enabledUntilNanos = System.nanoTime();
    }

    /// Returns the auth status.
    ///
    /// @throws RpcException if the member does not reveal it
    boolean isEnabled() {
        if (anonymous == null) {
            anonymous = new MemberConnection(target, timeout);
        }
        try {
            var _ = anonymous.head();
        } catch (RpcException e) {
            if (e.isDenied()) {
                return true;
            }
            throw e;
        }
        return target.encryption().hasCertificate()
                && (System.nanoTime() - enabledUntilNanos < 0 || checksLogins(anonymous));
    }

    private boolean checksLogins(MemberConnection member) {
        try {
            var _ = member.call(AuthGrpc.getAuthenticateMethod(), AuthenticateRequest.getDefaultInstance());
        } catch (RpcException e) {
            if (Refusal.AUTH_NOT_ENABLED.text().equals(e.getMessage())) {
                return false;
            }
            if (!Refusal.AUTH_FAILED.text().equals(e.getMessage())) {
                throw e;
            }
        }
        enabledUntilNanos = System.nanoTime() + FAILED_LOGIN_INTERVAL.toNanos();
        return true;
    }

    @Override
    public void close() {
        if (anonymous != null) {
            anonymous.close();
        }
    }
}

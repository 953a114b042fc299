package dev.cetera.client.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Caches the auth token of a client that has credentials. Concurrent callers share one `Authenticate` request. A
/// cluster with authentication disabled issues no token and needs none. Guarded by its lock.
final class AuthTokenCache {
    /// The token of a cluster that needs none.
    static final String NONE = "";

    private final Supplier<CompletableFuture<String>> authenticator;
    private final Executor executor;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private @Nullable String token;

    @GuardedBy("lock")
    private @Nullable CompletableFuture<String> pendingAuthentication;

    AuthTokenCache(Supplier<CompletableFuture<String>> authenticator, Executor executor) {
        this.authenticator = authenticator;
        this.executor = executor;
    }

    /// Returns the cached token, or authenticates if there is none or it equals the rejected one.
    CompletableFuture<String> getToken(@Nullable String rejectedToken) {
        CompletableFuture<String> result;
        lock.lock();
        try {
            if (token != null && !token.equals(rejectedToken)) {
                return CompletableFuture.completedFuture(token);
            }
            token = null; // other calls must not use the rejected token
            if (pendingAuthentication != null) {
                return detach(pendingAuthentication);
            }
            result = new CompletableFuture<>();
            pendingAuthentication = result;
        } finally {
            lock.unlock();
        }
        var unused = authenticator.get().whenComplete((newToken, failure) -> {
            lock.lock();
            try {
                pendingAuthentication = null;
                token = newToken;
            } finally {
                lock.unlock();
            }
            if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(newToken);
            }
        });
        return detach(result);
    }

    /// Returns a future for one waiter that completes on its own task, so that its dependents delay no other waiter.
    private CompletableFuture<String> detach(CompletableFuture<String> shared) {
        return shared.whenCompleteAsync((newToken, failure) -> {}, executor);
    }
}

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

    private final Supplier<CompletableFuture<String>> login;
    private final Executor executor;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private @Nullable String token;

    @GuardedBy("lock")
    private @Nullable CompletableFuture<String> inFlight;

    AuthTokenCache(Supplier<CompletableFuture<String>> login, Executor executor) {
        this.login = login;
        this.executor = executor;
    }

    /// Returns the cached token, or authenticates if there is none or it equals the rejected one.
    CompletableFuture<String> current(@Nullable String refused) {
        CompletableFuture<String> result;
        lock.lock();
        try {
            if (token != null && !token.equals(refused)) {
                return CompletableFuture.completedFuture(token);
            }
            token = null; // other calls must not use the rejected token
            if (inFlight != null) {
                return detached(inFlight);
            }
            result = new CompletableFuture<>();
            inFlight = result;
        } finally {
            lock.unlock();
        }
        var unused = login.get().whenComplete((fresh, failure) -> {
            lock.lock();
            try {
                inFlight = null;
                token = fresh;
            } finally {
                lock.unlock();
            }
            if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(fresh);
            }
        });
        return detached(result);
    }

    /// Returns a future for one waiter that completes on its own task, so that its dependents delay no other waiter.
    private CompletableFuture<String> detached(CompletableFuture<String> shared) {
        return shared.whenCompleteAsync((fresh, failure) -> {}, executor);
    }
}

package dev.cetera.client.leasing;

import dev.cetera.client.CanceledException;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.KV;
import dev.cetera.client.Key;
import dev.cetera.client.namespace.Namespace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/// A client-side cache, never stale, for keys that are read often and written rarely. A repeated linearizable read of a
/// single key sends no request, and succeeds even while no member is reachable, for as long as the lease is alive.
/// Another client that writes such a key waits until this client has released it.
///
/// ```java
/// try (var leasing = Leasing.open(client, "leasing/")) {
///     var kv = leasing.kv();
///     kv.get("config"); // from the members
///     kv.get("config"); // from the cache, until a client writes it
/// }
/// ```
///
/// Every writer of a key that may be cached must use a leasing client, in Java or Go, with the same prefix. Keys
/// attached to a lease are not cached. Range reads and reads at a revision always go to the cluster.
///
/// When the lease is lost, or may be according to the local clock, the cache is cleared. It is also cleared when the
/// client has reconnected, because the cluster may have been restored. Caching resumes automatically. Thread-safe.
public final class Leasing implements AutoCloseable {
    private static final Duration RESTART_DELAY = Duration.ofMillis(500);

    private final Client client;
    private final Namespace namespace;
    private final LeasingOption option;
    private final AtomicReference<LeasingSession> session;
    private volatile boolean closed;

    private Leasing(Client client, Namespace namespace, LeasingOption option, LeasingSession initialSession) {
        this.client = client;
        this.namespace = namespace;
        this.option = option;
        this.session = new AtomicReference<>(initialSession);
    }

    /// Opens a cache with [LeasingOption#DEFAULTS].
    ///
    /// @param prefix the prefix of all leasing keys, which no other key may have
    public static Leasing open(Client client, String prefix) {
        return open(client, Key.of(prefix), LeasingOption.DEFAULTS);
    }

    /// Grants a lease and blocks until a member has created the watch on the leasing keys.
    ///
    /// @param prefix the prefix of all leasing keys, which no other key may have; not empty
    /// @throws dev.cetera.client.EtcdException if the cluster rejects either request, or does not respond within
    ///     the lease's TTL
    public static Leasing open(Client client, Key prefix, LeasingOption option) {
        var namespace = new Namespace(prefix);
        var leasing = new Leasing(client, namespace, option, await(LeasingSession.start(client, namespace, option)));
        leasing.restartWhenEnded(leasing.session());
        return leasing;
    }

    private static LeasingSession await(CompletableFuture<LeasingSession> sessionFuture) {
        try {
            return sessionFuture.get();
        } catch (InterruptedException e) {
            var unused = sessionFuture.thenAccept(LeasingSession::end);
            Thread.currentThread().interrupt();
            throw CanceledException.of(Fate.UNKNOWN);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException unchecked
                    ? unchecked
                    : new IllegalStateException(e.getCause());
        }
    }

    /// Returns a [KV] that reads and writes through the cache. A write to a leasing key, or to a range that includes
    /// leasing keys, fails with an [IllegalArgumentException].
    public KV kv() {
        var timeout = client.config().timeout();
        return KV.over(new LeasingKV(
                this, client.kv().async(), timeout.isZero() ? OperationDeadline.NONE : timeout.toNanos()));
    }

    /// Returns the number of keys that this client currently owns.
    public int size() {
        return session().cache().size();
    }

    /// Releases all keys, so that other writers need not wait for them. If no member responds, they are released when
    /// the lease expires. Later reads and writes work without a cache.
    @Override
    public void close() {
        closed = true;
        var lastSession = session();
        lastSession.end();
        lastSession.revocationFuture().join();
    }

    /// Returns the current session. Between sessions it returns the previous one, which owns no keys.
    LeasingSession session() {
        return session.get();
    }

    Client client() {
        return client;
    }

    Namespace namespace() {
        return namespace;
    }

    private void restartWhenEnded(LeasingSession current) {
        var unused = current.endFuture().thenRun(this::scheduleRestart);
    }

    private void scheduleRestart() {
        if (!closed && !client.isClosed()) {
            client.later(this::restart, RESTART_DELAY);
        }
    }

    private void restart() {
        if (closed || client.isClosed()) {
            return;
        }
        var unused = LeasingSession.start(client, namespace, option).whenComplete((newSession, failure) -> {
            if (failure != null) {
                scheduleRestart();
                return;
            }
            session.set(newSession);
            restartWhenEnded(newSession);
            if (closed) { // close() ran concurrently and did not see this session
                newSession.end();
            }
        });
    }
}

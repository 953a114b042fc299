package dev.cetera.client.concurrency;

import dev.cetera.api.Refusal;
import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyView;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.RefusedException;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A key that exists while this process runs, such as the address of a service. It has a lease of its own, and is
/// created again after that lease was lost or the key was deleted. A value that another client writes is left alone
/// until then. The key can be absent for a while, so it is not a lock.
///
/// It needs the permissions to read and write the key. Thread-safe.
public final class PersistentKey implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

    private final Client client;
    private final Key key;
    private final Value value;
    private final Duration ttl;
    private volatile KeyView view;
    private volatile Session session;
    private volatile boolean closed;

    // Confined to the checks, which run one at a time

    /// Whether the key has been written with the lease of `session`.
    private boolean isAttached = true;

    private boolean isFailureLogged;

    private PersistentKey(Client client, Key key, Value value, Duration ttl, KeyView view, Session session) {
        this.client = client;
        this.key = key;
        this.value = value;
        this.ttl = ttl;
        this.view = view;
        this.session = session;
    }

    /// Writes the key, and maintains it until the result or the client is closed.
    ///
    /// @param ttl how long the key outlasts this process
    /// @throws EtcdException if the first write fails
    public static PersistentKey create(Client client, Key key, Value value, Duration ttl) {
        var session = Session.open(client, ttl);
        try {
            client.kv().put(key, value, PutOption.DEFAULTS.withLease(session.leaseId()));
            var created = new PersistentKey(client, key, value, ttl, client.view(KeyRange.of(key)), session);
            client.later(created::check, CHECK_INTERVAL);
            return created;
        } catch (RuntimeException e) {
            discard(session);
            throw e;
        }
    }

    private static void discard(Session session) {
        session.orphan();
        session.close(); // in the background, because it is no longer alive
    }

    /// Returns whether the key exists with this process's lease, as far as the client knows.
    public boolean exists() {
        var current = session;
        return current.isAlive()
                && !view.ended().isDone()
                && view.get(key).filter(kv -> kv.lease() == current.leaseId()).isPresent();
    }

    /// Holds no thread while it waits for a member, because a client may have thousands of keys.
    private void check() {
        if (closed || client.isClosed()) {
            return;
        }
        var unused = CompletableFuture.allOf()
                .thenCompose(ignored -> restoreView())
                .thenCompose(ignored -> restoreSession())
                .thenCompose(ignored -> restoreKey())
                .whenComplete((ignored, failure) -> onChecked(failure == null ? null : failure.getCause()));
    }

    private void onChecked(@Nullable Throwable failure) {
        try {
            if (failure == null) {
                isFailureLogged = false;
            } else if (failure instanceof RefusedException refusal && refusal.is(Refusal.LEASE_NOT_FOUND)) {
                session.orphan();
            } else if (!isFailureLogged && !closed && !client.isClosed()) {
                var reason = failure instanceof EtcdException cause ? cause.text() : failure.toString();
                LOG.log(System.Logger.Level.WARNING, "cannot create the key " + key + " again; retrying: " + reason);
                isFailureLogged = true;
            }
        } finally {
            client.later(this::check, CHECK_INTERVAL);
        }
    }

    /// Opening a view blocks, so it begins only when a member has served the same read.
    private CompletableFuture<?> restoreView() {
        if (!view.ended().isDone()) {
            return CompletableFuture.allOf();
        }
        return client.kv()
                .async()
                .get(Op.get(key))
                .thenRunAsync(this::openView, task -> client.later(task, Duration.ZERO));
    }

    private void openView() {
        view = client.view(KeyRange.of(key));
        if (closed) { // close() may have missed it
            view.close();
        }
    }

    private CompletableFuture<?> restoreSession() {
        if (closed || session.isAlive()) {
            return CompletableFuture.allOf();
        }
        session.orphan(); // a revocation would delete a key that may have survived
        return Session.openAsync(client, ttl).thenAccept(opened -> {
            session = opened;
            isAttached = false;
            if (closed) { // close() may have missed it
                discard(opened);
            }
        });
    }

    /// An abandoned write may attach the key to an old lease. That lease ends, and the view then lacks the key.
    private CompletableFuture<?> restoreKey() {
        if (closed || (isAttached && view.size() > 0)) {
            return CompletableFuture.allOf();
        }
        var put = Op.put(key, value, PutOption.DEFAULTS.withLease(session.leaseId()));
        var txn = isAttached ? Txn.when(Compare.missing(key)) : Txn.when();
        return client.kv().within(REQUEST_TIMEOUT).async().commit(txn.then(put)).thenRun(() -> isAttached = true);
    }

    /// Deletes the key. If no member is reachable, it ends with its lease.
    @Override
    public void close() {
        closed = true;
        view.close();
        session.close();
    }
}

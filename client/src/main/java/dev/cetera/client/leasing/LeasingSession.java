package dev.cetera.client.leasing;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.Header;
import dev.cetera.client.HistoryChangedException;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Lease;
import dev.cetera.client.LeaseListener;
import dev.cetera.client.Op;
import dev.cetera.client.PutOption;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import dev.cetera.client.WatchBatch;
import dev.cetera.client.WatchEvent;
import dev.cetera.client.WatchListener;
import dev.cetera.client.WatchOption;
import dev.cetera.client.Watching;
import dev.cetera.client.namespace.Namespace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// One lease, the cache of the keys it owns, and the watch on the leasing keys. When the lease or the watch ends,
/// ownership of all keys ends. So it does when the renewals move to a new stream: the cluster may have been restored
/// with the lease and the leasing keys but older values, and no header need show that. Thread-safe.
final class LeasingSession {
    static final Value REVOKE = Value.of("REVOKE");

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private final Client client;
    private final Namespace namespace;
    private final KeepAlive lease;
    private final LeaseCache cache;
    private final Duration ttl;
    private final InvalidationListener invalidation = new InvalidationListener();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final CompletableFuture<@Nullable Void> endFuture = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> revocationFuture = new CompletableFuture<>();
    private volatile @Nullable Watching watcher;

    private LeasingSession(Client client, Namespace namespace, LeasingOption option, Lease.GrantResponse grant) {
        this.client = client;
        this.namespace = namespace;
        this.ttl = option.ttl();
        this.lease = client.lease().keepAlive(grant, invalidation, Runnable::run);
        this.cache = new LeaseCache(option.mostKeys(), lease::isAlive, System::nanoTime);
    }

    /// Starts a session. The future completes when a member has created the watch, so that no later revocation is
    /// missed.
    static CompletableFuture<LeasingSession> start(Client client, Namespace namespace, LeasingOption option) {
        return client.lease().within(option.ttl()).async().grant(option.ttl()).thenCompose(grant -> {
            var session = new LeasingSession(client, namespace, option, grant);
            var unused = session.lease.lost().thenAccept(cause -> session.end());
            var watchCreated = session.startWatch();
            client.later(
                    () -> {
                        if (!client.isClosed()) { // otherwise the watch itself fails
                            watchCreated.completeExceptionally(DeadlineException.of(Fate.UNKNOWN));
                        }
                    },
                    option.ttl());
            return watchCreated
                    .whenComplete((header, failure) -> {
                        if (failure != null) {
                            session.end();
                        } else {
                            // Only now, so that a reconnection does not fail the start.
                            var unusedEnd = session.invalidation.reported.thenRun(session::end);
                        }
                    })
                    .thenApply(header -> session);
        });
    }

    private CompletableFuture<Header> startWatch() {
        var option = WatchOption.DEFAULTS.requiringLeader();
        // Other clients wait for the release of a key, so it must not depend on the application's executor.
        var handle =
                client.watch().listen(namespace.outer(KeyRange.all()), option, new RevocationListener(), Runnable::run);
        watcher = handle;
        if (ended.get()) {
            handle.close(); // the session ended concurrently
        }
        return handle.created();
    }

    LeaseCache cache() {
        return cache;
    }

    long leaseId() {
        return lease.leaseId();
    }

    /// Returns a future that completes when the session has ended and owns no keys.
    CompletableFuture<@Nullable Void> endFuture() {
        return endFuture;
    }

    /// Clears the cache and revokes the lease, which deletes all leasing keys.
    void end() {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        cache.close();
        var handle = watcher;
        if (handle != null) {
            handle.close();
        }
        lease.close();
        revoke(System.nanoTime());
        endFuture.complete(null);
    }

    /// Retries for a TTL, because writers wait for the leasing keys.
    private void revoke(long startNanos) {
        var unused = client.lease()
                .within(REQUEST_TIMEOUT)
                .async()
                .revoke(lease.leaseId())
                .whenComplete((response, failure) -> {
                    revocationFuture.complete(null);
                    if (failure instanceof EtcdException cause
                            && cause.mayPass()
                            && !client.isClosed()
                            && Duration.ofNanos(System.nanoTime() - startNanos).compareTo(ttl) < 0) {
                        client.later(() -> revoke(startNanos), RETRY_DELAY);
                    }
                });
    }

    /// Returns a future that completes when the first attempt to revoke the lease has succeeded or failed.
    CompletableFuture<@Nullable Void> revocationFuture() {
        return revocationFuture;
    }

    /// Returns the put that acquires a key. The caller must check that no leasing key exists.
    Op.Put acquireOp(Key key) {
        return Op.put(namespace.outer(key), Value.EMPTY, PutOption.DEFAULTS.withLease(lease.leaseId()));
    }

    /// Returns the condition that the leasing key has this session's lease. After a restore, that of another client
    /// can have the same create revision.
    Compare ownsCondition(Key key) {
        return Compare.lease(namespace.outer(key)).equalTo(lease.leaseId());
    }

    /// Deletes the leasing key of an evicted key. Retries until it succeeds or the session ends.
    ///
    /// @param createRevision the create revision of the leasing key
    CompletableFuture<@Nullable Void> releaseAsync(Key key, long createRevision) {
        var future = new CompletableFuture<@Nullable Void>();
        var leasingKey = namespace.outer(key);
        release(
                Txn.when(Compare.createRevision(leasingKey).equalTo(createRevision), ownsCondition(key))
                        .then(Op.delete(leasingKey)),
                future);
        return future;
    }

    void release(LeaseCache.Release evicted) {
        var unused = releaseAsync(evicted.key(), evicted.acquiredRevision());
    }

    private void release(Txn txn, CompletableFuture<@Nullable Void> future) {
        if (ended.get()) {
            future.complete(null);
            return;
        }
        var unused = client.kv().within(REQUEST_TIMEOUT).async().commit(txn).whenComplete((response, failure) -> {
            if (failure == null) {
                future.complete(null);
            } else if (failure instanceof EtcdException cause && cause.mayPass()) {
                client.later(() -> release(txn, future), RETRY_DELAY);
            } else {
                end(); // revoking the lease deletes the leasing key
                future.complete(null);
            }
        });
    }

    /// Reports that the lease no longer proves that the cache equals the store.
    private static final class InvalidationListener implements LeaseListener {
        final CompletableFuture<@Nullable Void> reported = new CompletableFuture<>();

        @Override
        public void onResumed(long leaseId) {
            reported.complete(null);
        }

        @Override
        public void onHistoryChanged(HistoryChangedException cause) {
            reported.complete(null);
        }

        /// The session follows [KeepAlive#lost].
        @Override
        public void onLost(EtcdException cause) {}
    }

    /// Handles revocation requests from other clients, and deletions of leasing keys.
    private final class RevocationListener implements WatchListener {
        @Override
        public void onBatch(WatchBatch batch) {
            batch.events().forEach(this::handleEvent);
        }

        private void handleEvent(WatchEvent event) {
            var key = namespace.inner(event.key());
            var leasingKey = event.kv();
            if (!event.isPut()) {
                cache.evict(key, event.revision());
            } else if (leasingKey.lease() == lease.leaseId()
                    && leasingKey.value().equals(REVOKE)) {
                cache.evict(key, event.revision());
                cache.startCooldown(key);
                release(new LeaseCache.Release(key, leasingKey.createRevision()));
            }
        }

        /// Ends the session, because revocations may now be missed.
        @Override
        public void onEnd(EtcdException cause) {
            end();
        }
    }
}

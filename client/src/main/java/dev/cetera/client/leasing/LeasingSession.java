package dev.cetera.client.leasing;

import dev.cetera.client.Client;
import dev.cetera.client.Compare;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.Header;
import dev.cetera.client.KeepAlive;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.Lease;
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
/// ownership of all keys ends. Thread-safe.
final class LeasingSession {
    static final Value REVOKE = Value.of("REVOKE");

    private static final Duration REQUEST = Duration.ofSeconds(5);
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final Client client;
    private final Namespace names;
    private final KeepAlive lease;
    private final LeaseCache cache;
    private final AtomicBoolean ended = new AtomicBoolean();
    private final CompletableFuture<@Nullable Void> over = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> gone = new CompletableFuture<>();
    private volatile @Nullable Watching watching;

    private LeasingSession(Client client, Namespace names, LeasingOption option, Lease.GrantResponse granted) {
        this.client = client;
        this.names = names;
        this.lease = client.lease().keepAlive(granted, why -> {});
        this.cache = new LeaseCache(option.mostKeys(), lease::isAlive, System::nanoTime);
    }

    /// Done when a member has taken the watch: of what is owned after that, every revocation will be seen.
    static CompletableFuture<LeasingSession> begin(Client client, Namespace names, LeasingOption option) {
        return client.lease().within(option.ttl()).async().grant(option.ttl()).thenCompose(granted -> {
            var session = new LeasingSession(client, names, option, granted);
            var unused = session.lease.lost().thenAccept(why -> session.end());
            var watched = session.watch();
            client.later(
                    () -> {
                        if (!client.isClosed()) { // which the watch tells by itself
                            watched.completeExceptionally(DeadlineException.of(Fate.UNKNOWN));
                        }
                    },
                    option.ttl());
            return watched.whenComplete((header, failure) -> {
                        if (failure != null) {
                            session.end();
                        }
                    })
                    .thenApply(header -> session);
        });
    }

    private CompletableFuture<Header> watch() {
        var option = WatchOption.DEFAULTS.requiringLeader();
        // Others wait until a key is given up, and mustn't wait for this application's executor.
        var begun = client.watch().listen(names.outer(KeyRange.all()), option, new RevocationListener(), Runnable::run);
        watching = begun;
        if (ended.get()) {
            begun.close(); // the lease was lost meanwhile
        }
        return begun.created();
    }

    LeaseCache cache() {
        return cache;
    }

    long leaseId() {
        return lease.leaseId();
    }

    /// Done when nothing is owned any more.
    CompletableFuture<@Nullable Void> over() {
        return over;
    }

    /// Forgets all and gives up the lease, and with it all leasing keys.
    void end() {
        if (!ended.compareAndSet(false, true)) {
            return;
        }
        cache.end();
        var begun = watching;
        if (begun != null) {
            begun.close();
        }
        lease.close();
        var unused = client.lease()
                .within(REQUEST)
                .async()
                .revoke(lease.leaseId())
                .whenComplete((answer, failure) -> gone.complete(null));
        over.complete(null);
    }

    /// Done when after the end the leasing keys are gone too, or nobody can say.
    CompletableFuture<@Nullable Void> gone() {
        return gone;
    }

    /// The operation that makes a key ours, if there is no leasing key yet.
    Op.Put claim(Key key) {
        return Op.put(names.outer(key), Value.EMPTY, PutOption.DEFAULTS.withLease(lease.leaseId()));
    }

    /// Deletes a leasing key of ours after the key was forgotten. Goes on until that is done, or the lease is
    /// gone and the leasing key with it.
    ///
    /// @param since its create revision
    CompletableFuture<@Nullable Void> released(Key key, long since) {
        var done = new CompletableFuture<@Nullable Void>();
        var leasingKey = names.outer(key);
        release(Txn.when(Compare.createRevision(leasingKey).equalTo(since)).then(Op.delete(leasingKey)), done);
        return done;
    }

    void release(LeaseCache.Release given) {
        var unused = released(given.key(), given.since());
    }

    private void release(Txn txn, CompletableFuture<@Nullable Void> done) {
        if (ended.get()) {
            done.complete(null);
            return;
        }
        var unused = client.kv().within(REQUEST).async().commit(txn).whenComplete((answer, failure) -> {
            if (failure == null) {
                done.complete(null);
            } else if (failure instanceof EtcdException why && why.mayPass()) {
                client.later(() -> release(txn, done), PAUSE);
            } else {
                end(); // so that the leasing key goes with the lease
                done.complete(null);
            }
        });
    }

    /// Handles revocation requests from other clients, and deletions of leasing keys.
    private final class RevocationListener implements WatchListener {
        @Override
        public void onBatch(WatchBatch batch) {
            batch.events().forEach(this::seen);
        }

        private void seen(WatchEvent event) {
            var key = names.inner(event.key());
            var leasingKey = event.kv();
            if (!event.isPut()) {
                cache.forget(key, event.revision());
            } else if (leasingKey.lease() == lease.leaseId()
                    && leasingKey.value().equals(REVOKE)) {
                cache.forget(key, event.revision());
                cache.rest(key);
                release(new LeaseCache.Release(key, leasingKey.createRevision()));
            }
        }

        /// What came after the last event nobody knows.
        @Override
        public void onEnd(EtcdException why) {
            end();
        }
    }
}

package dev.cetera.client.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.Client;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Lease.GrantResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Grants the leases of a [Session] or [Coordinator] ahead of their use, and revokes leases in the background.
///
/// A spare lease takes the grant out of an acquisition's wait, and concurrent grants share a sync. There are only as
/// many spares as were needed just before, so occasional use has none. A spare is never renewed. After a quarter of its
/// TTL it is no longer used, and is soon revoked. Thread-safe.
final class LeasePool {
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private static final int MAX_SPARES = 16;

    private final Client client;
    private final Duration ttl;
    private final Duration maxAge;

    /// The grants of spares and the revocations that have not ended.
    private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private final ArrayDeque<GrantResponse> spares = new ArrayDeque<>();

    /// When the latest leases were needed, oldest first.
    @GuardedBy("this")
    private final ArrayDeque<Long> demand = new ArrayDeque<>();

    @GuardedBy("this")
    private int grantsInFlight;

    @GuardedBy("this")
    private boolean isSweepScheduled;

    @GuardedBy("this")
    private boolean closed;

    LeasePool(Client client, Duration ttl) {
        this.client = client;
        this.ttl = ttl;
        this.maxAge = ttl.dividedBy(4);
    }

    Client client() {
        return client;
    }

    Duration ttl() {
        return ttl;
    }

    /// Returns a spare if there is one, and orders more. A restore or an operator may have removed its lease.
    Optional<GrantResponse> takeSpare() {
        List<GrantResponse> stale;
        GrantResponse spare;
        int grants;
        synchronized (this) {
            stale = removeOlderThan(maxAge);
            spare = spares.poll();
            int wanted = recordDemand();
            int available = spares.size() + grantsInFlight;
            grants = closed || available > wanted / 4 ? 0 : wanted - available;
            grantsInFlight += grants;
        }
        stale.forEach(this::discard);
        for (int i = 0; i < grants; i++) {
            track(grant().handle(this::onGranted));
        }
        return Optional.ofNullable(spare);
    }

    CompletableFuture<GrantResponse> grant() {
        return RecipeRequests.send(
                () -> client.lease().within(REQUEST_TIMEOUT).async().grant(ttl));
    }

    /// Returns how many other leases were needed within half of a spare's life.
    @GuardedBy("this")
    private int recordDemand() {
        long now = System.nanoTime();
        while (demand.size() > MAX_SPARES || (!demand.isEmpty() && now - demand.element() > Waits.nanos(maxAge) / 2)) {
            demand.remove();
        }
        demand.add(now);
        return demand.size() - 1;
    }

    /// A failure is ignored: the acquisition that lacks the spare will meet it too.
    private @Nullable Void onGranted(@Nullable GrantResponse grant, @Nullable Throwable failure) {
        boolean isKept;
        synchronized (this) {
            grantsInFlight--;
            isKept = grant != null && !closed && spares.add(grant);
        }
        if (isKept) {
            scheduleSweep();
        } else if (grant != null) {
            discard(grant);
        }
        return null;
    }

    private void scheduleSweep() {
        synchronized (this) {
            if (isSweepScheduled || spares.isEmpty() || client.isClosed()) {
                return;
            }
            isSweepScheduled = true;
        }
        client.later(this::sweep, maxAge);
    }

    private void sweep() {
        List<GrantResponse> stale;
        synchronized (this) {
            isSweepScheduled = false;
            stale = removeOlderThan(maxAge);
        }
        stale.forEach(this::discard);
        scheduleSweep();
    }

    @GuardedBy("this")
    private List<GrantResponse> removeOlderThan(Duration age) {
        var removed = new ArrayList<GrantResponse>();
        long now = System.nanoTime();
        spares.removeIf(spare -> now - spare.askedNanos() >= Waits.nanos(age) && removed.add(spare));
        return removed;
    }

    /// Gives up all spares, after one of them has turned out to be gone.
    void discardSpares() {
        List<GrantResponse> all;
        synchronized (this) {
            all = removeOlderThan(Duration.ZERO);
        }
        all.forEach(this::discard);
    }

    private void discard(GrantResponse spare) {
        var unused = revoke(spare.id());
    }

    /// Revokes a lease in the background. The future completes when the revocation succeeds or is rejected, the
    /// lease has expired, or the client is closed.
    CompletableFuture<?> revoke(long id) {
        var done = new CompletableFuture<@Nullable Void>();
        track(done);
        revoke(id, System.nanoTime(), done);
        return done;
    }

    private void revoke(long id, long startNanos, CompletableFuture<@Nullable Void> done) {
        var revocation = RecipeRequests.send(
                () -> client.lease().within(REQUEST_TIMEOUT).async().revoke(id));
        var unused = revocation.whenComplete((response, failure) -> {
            if (failure instanceof EtcdException cause
                    && cause.mayPass()
                    && System.nanoTime() - startNanos < Waits.nanos(ttl)) {
                client.later(() -> revoke(id, startNanos, done), RETRY_DELAY);
            } else {
                done.complete(null);
            }
        });
    }

    @SuppressWarnings("UndefinedEquals") // compares by identity
    private void track(CompletableFuture<?> work) {
        pending.add(work);
        var unused = work.whenComplete((result, failure) -> pending.remove(work));
    }

    /// Returns a future that completes when the revocations that have started so far have ended. It also covers
    /// those of spares that are still being granted.
    CompletableFuture<?> pendingRevocations() {
        return allPending().thenCompose(ignored -> allPending());
    }

    private CompletableFuture<?> allPending() {
        return CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0]));
    }

    /// Revokes the spares, and grants no more.
    void close() {
        synchronized (this) {
            closed = true;
        }
        discardSpares();
    }
}

package dev.cetera.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Holds a member's leases. Their keys are in the store, which it reads through [AttachedKeys], never under its lock.
///
/// Guarded by its own lock, so any thread may call any method. Replicated state ([#grant], [#remove],
/// [#checkpoint], [#restore]) is changed only by the applier thread, in log order. Keep-alives, listings and
/// the expiry check run on other threads. Methods hold the lock for at most O(log n), except [#promote], [#demote],
/// [#restore], [#checkpoints], the copy in [#list] and the expiry check.
///
/// The caller supplies the time: `nowNanos` may come from any monotonic clock, but always the same one.
///
/// Invariant: while the lessor is primary, every lease has a deadline and is queued; otherwise none is.
public final class Lessor {
    /// The lease ID that means "no lease", in a put and on a key.
    public static final long NONE = 0;

    /// etcd's limit. A larger TTL would overflow in nanoseconds.
    public static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /// The maximum number of leases per expiry check: half the revoke rate per second, since the check runs twice a
    /// second.
    public static final int EXPIRED_PER_CHECK = 500;

    /// No further lease is revoked while the revocations in flight cover more keys than this, because each deletion
    /// delays every put and renewal queued behind it.
    private static final int MAX_REVOKING_KEYS = 50_000;

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /// The estimated heap usage of a lease.
    public static final long LEASE_BYTES = 144;

    private static final int KEYS_PER_PAGE = 2048;

    private final long minTtlSeconds;
    private final LeaseLimits limits;
    private final AttachedKeys attachedKeys;

    @GuardedBy("this")
    private final HashMap<Long, Lease> leases = new HashMap<>();

    @GuardedBy("this")
    private final LeaseExpiryHeap leaseExpiryHeap = new LeaseExpiryHeap();

    @GuardedBy("this")
    private boolean primary;

    /// Written under the lock, and read without it.
    private final AtomicLong bytes = new AtomicLong();

    /// The number of rounds started by [#checkpoints].
    @GuardedBy("this")
    private long checkpointRound;

    /// Creates a lessor with the default limits, whose leases have no keys.
    public Lessor(long minTtlSeconds) {
        this(minTtlSeconds, LeaseLimits.DEFAULTS, AttachedKeys.NONE);
    }

    /// Creates an empty lessor that is not primary.
    ///
    /// @param minTtlSeconds shorter TTLs are raised to this; see [#minTtlSeconds]
    public Lessor(long minTtlSeconds, LeaseLimits limits, AttachedKeys attachedKeys) {
        this.minTtlSeconds = minTtlSeconds;
        this.limits = limits;
        this.attachedKeys = attachedKeys;
    }

    /// Returns the shortest TTL that survives a leader change: one and a half election timeouts, rounded down to
    /// whole ticks and then up to whole seconds.
    public static long minTtlSeconds(int electionTicks, long tickMillis) {
        return Math.ceilDiv(3L * electionTicks / 2 * tickMillis, 1_000L);
    }

    // Replicated state

    /// Grants a lease, or returns the error.
    ///
    /// @param id chosen by the client or by the proposer; any value except 0
    /// @param ttlSeconds the requested TTL; a value below the minimum, even a negative one, is raised to the
    ///     minimum
    public synchronized GrantResult grant(long id, long ttlSeconds, long nowNanos) {
        if (id == NONE) {
            return new GrantResult.Refused(Refusal.LEASE_NOT_FOUND);
        }
        if (ttlSeconds > MAX_TTL_SECONDS) {
            return new GrantResult.Refused(Refusal.LEASE_TTL_TOO_LARGE);
        }
        if (leases.containsKey(id)) {
            return new GrantResult.Refused(Refusal.LEASE_EXISTS);
        }
        var lease = new Lease(id, Math.max(ttlSeconds, minTtlSeconds), attachedKeys.revision());
        leases.put(id, lease);
        bytes.addAndGet(LEASE_BYTES);
        if (primary) {
            leaseExpiryHeap.schedule(lease, deadline(lease.ttlSeconds, nowNanos, 0));
        }
        return new GrantResult.Granted(id, lease.ttlSeconds, LeaseRow.of(id, lease.ttlSeconds));
    }

    /// Returns the keys attached to a lease, in the order in which every member deletes them; none if the lease does
    /// not exist. They are read in pages, so a key that is attached or detached meanwhile may be absent or present.
    public Iterable<byte[]> keys(long id) {
        return () -> new PagedKeys(from -> keys(id, from, KEYS_PER_PAGE));
    }

    private List<byte[]> keys(long id, byte[] from, int maxKeys) {
        Lease lease;
        synchronized (this) {
            lease = leases.get(id);
        }
        return lease == null ? List.of() : attachedKeys.keys(id, lease.grantRevision, from, maxKeys);
    }

    /// Returns the revision after which keys can have been attached to a lease, or null if it does not exist.
    public synchronized @Nullable Long grantRevision(long id) {
        var lease = leases.get(id);
        return lease == null ? null : lease.grantRevision;
    }

    /// Returns the first key attached to the lease that is at or after `from`; null if there is none or the lease
    /// does not exist.
    public byte @Nullable [] nextKey(long id, byte[] from) {
        var keys = keys(id, from, 1);
        return keys.isEmpty() ? null : keys.getFirst();
    }

    /// Completes a revocation by removing the lease, after the caller has deleted its keys and its row.
    public synchronized void remove(long id) {
        var lease = leases.remove(id);
        if (lease != null) {
            leaseExpiryHeap.remove(lease);
            bytes.addAndGet(-LEASE_BYTES);
        }
    }

    /// Applies a checkpoint. An unknown lease is skipped.
    ///
    /// @param remainingSeconds 0 clears the checkpoint
    /// @param persist whether the cluster version requires storing it
    /// @return the lease's new row, or null if the row is unchanged
    public synchronized @Nullable LeaseRow checkpoint(long id, long remainingSeconds, boolean persist) {
        var lease = leases.get(id);
        if (lease == null) {
            return null;
        }
        lease.checkpointSeconds = Math.max(0, remainingSeconds);
        long storedSeconds = persist || limits.persistCheckpoints() ? lease.checkpointSeconds : 0;
        // A stored checkpoint is removed even if persistence is off now: after a restart it would shorten the lease.
        boolean changed = storedSeconds > 0 || lease.checkpointStored;
        lease.checkpointStored = storedSeconds > 0;
        return changed ? LeaseRow.of(id, lease.ttlSeconds, storedSeconds) : null;
    }

    /// Clears the checkpoints of all leases, and returns the rows that change.
    public synchronized List<LeaseRow> clearCheckpoints() {
        var rows = new ArrayList<LeaseRow>();
        for (long id : leases.keySet()) {
            var row = checkpoint(id, 0, false);
            if (row != null) {
                rows.add(row);
            }
        }
        return rows;
    }

    public synchronized boolean exists(long id) {
        return leases.containsKey(id);
    }

    /// Returns the estimated heap usage of all leases.
    public long bytes() {
        return bytes.get();
    }

    public synchronized int size() {
        return leases.size();
    }

    /// The rows of the bucket `lease`. They are visited one at a time, because all of them may not fit the heap twice.
    @FunctionalInterface
    public interface Rows {
        void forEach(BiConsumer<byte[], byte[]> visitor) throws IOException;
    }

    /// Verifies that [#restore] can decode the rows.
    ///
    /// @throws InvalidProtocolBufferException if a row is malformed
    public static void check(Rows rows) throws IOException {
        decode(rows, 0, _ -> {});
    }

    /// Atomically replaces all leases with the rows. Leaves the lessor demoted: only the leader tracks expiry, and
    /// this member is no longer or not yet the leader.
    ///
    /// @throws InvalidProtocolBufferException if a row is malformed; the lessor is then unusable
    public synchronized void restore(Rows rows) throws IOException {
        primary = false;
        leaseExpiryHeap.clear();
        var restored = leases;
        restored.clear();
        decode(rows, minTtlSeconds, lease -> restored.put(lease.id, lease));
        bytes.set(LEASE_BYTES * restored.size());
    }

    private static void decode(Rows rows, long minTtlSeconds, Consumer<Lease> consumer) throws IOException {
        try {
            rows.forEach((key, value) -> consumer.accept(decode(new LeaseRow(key, value), minTtlSeconds)));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static Lease decode(LeaseRow row, long minTtlSeconds) {
        try {
            var stored = row.decode();
            var lease = new Lease(stored.getID(), Math.max(stored.getTTL(), minTtlSeconds), -1);
            lease.checkpointSeconds = Math.max(0, stored.getRemainingTTL());
            lease.checkpointStored = lease.checkpointSeconds > 0;
            return lease;
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    // Expiry (primary only)

    /// Like [#promote(long,long,boolean)], ignoring checkpoints.
    public void promote(long nowNanos, long extendNanos) {
        promote(nowNanos, extendNanos, false);
    }

    /// Makes this lessor the primary and refreshes every lease to its full TTL, plus an extension that compensates
    /// for keep-alives lost during the election. If there are many leases, their deadlines are spread out, but
    /// never moved earlier.
    ///
    /// @param fromCheckpoints whether a lease with a checkpoint starts from its remaining TTL instead
    public synchronized void promote(long nowNanos, long extendNanos, boolean fromCheckpoints) {
        primary = true;
        var sortedLeases = new ArrayList<>(leases.values());
        for (var lease : sortedLeases) {
            lease.deadlineNanos =
                    deadline(fromCheckpoints ? lease.initialTtlSeconds() : lease.ttlSeconds, nowNanos, extendNanos);
            lease.checkpointRound = 0;
            lease.heldUntilNanos = Lease.NOT_HELD;
            lease.revoking = false;
        }
        sortedLeases.sort(LeaseExpiryHeap.EARLIEST_FIRST);
        if (sortedLeases.size() >= limits.spreadThreshold()) {
            spreadExpiries(sortedLeases);
        }
        leaseExpiryHeap.replaceAll(sortedLeases);
    }

    /// Delays each lease to at least one second after the lease [LeaseLimits#maxExpiriesPerSecond] positions before it,
    /// so that no one-second window contains more expiries than that. Preserves the order.
    private void spreadExpiries(List<Lease> sorted) {
        int perSecond = limits.maxExpiriesPerSecond();
        for (int i = perSecond; i < sorted.size(); i++) {
            var lease = sorted.get(i);
            var earliest = saturatedAdd(sorted.get(i - perSecond).deadlineNanos, NANOS_PER_SECOND);
            lease.deadlineNanos = Math.max(lease.deadlineNanos, earliest);
        }
    }

    /// Stops tracking expiry, so that this member no longer revokes leases.
    public synchronized void demote() {
        primary = false;
        leaseExpiryHeap.clear();
        leases.values().forEach(lease -> lease.deadlineNanos = Lease.FOREVER);
    }

    public synchronized boolean isPrimary() {
        return primary;
    }

    /// Defers a lease's expiry while a renewal is being confirmed, provided that the deadline has not passed yet.
    /// Renewals that arrive after the deadline do not extend the hold, so a lease outlives its deadline by at most
    /// one renewal timeout, however often they are retried.
    ///
    /// @param untilNanos when the renewal times out
    /// @return false if not primary
    public synchronized boolean deferExpiry(long id, long nowNanos, long untilNanos) {
        var lease = leases.get(id);
        if (primary && lease != null && !lease.isDue(nowNanos)) {
            lease.heldUntilNanos = Math.max(lease.heldUntilNanos, untilNanos);
        }
        return primary;
    }

    /// Resets a lease to its full TTL.
    ///
    /// @param untilNanos when this renewal would have timed out; a longer hold belongs to a later renewal that is
    ///     still unconfirmed, and is kept
    public synchronized RenewResult renew(long id, long nowNanos, long untilNanos) {
        if (!primary) {
            return new RenewResult.NotPrimary();
        }
        var lease = leases.get(id);
        if (lease == null) {
            return new RenewResult.NotFound();
        }
        if (lease.isExpired(nowNanos)) {
            return new RenewResult.Expired();
        }
        if (lease.heldUntilNanos <= untilNanos) {
            lease.heldUntilNanos = Lease.NOT_HELD;
        }
        leaseExpiryHeap.schedule(lease, deadline(lease.ttlSeconds, nowNanos, 0));
        return new RenewResult.Renewed(lease.ttlSeconds);
    }

    /// Returns the expired leases, earliest deadline first. They are returned again until they are revoked. Empty
    /// if not primary.
    ///
    /// @param limit the maximum number to return; [#EXPIRED_PER_CHECK] matches etcd
    public synchronized List<Long> expiredAt(long nowNanos, int limit) {
        return ids(leaseExpiryHeap.expired(nowNanos, limit));
    }

    /// Like [#expiredAt], for the caller that proposes the revocations. The returned leases can no longer be
    /// renewed, not even by a renewal that read the clock earlier.
    public List<Long> beginRevocations(long nowNanos, int limit) {
        var keyCounts = new HashMap<Long, Long>();
        for (long id : expiredAt(nowNanos, limit)) {
            keyCounts.put(id, attachedKeys.count(id));
        }
        return beginRevocations(nowNanos, limit, lease -> keyCounts.getOrDefault(lease.id, 0L));
    }

    private synchronized List<Long> beginRevocations(long nowNanos, int limit, ToLongFunction<Lease> keyCounter) {
        var expired = leaseExpiryHeap.expired(nowNanos, limit);
        long revokingKeys = expired.stream()
                .filter(lease -> lease.revoking)
                .mapToLong(keyCounter)
                .sum();
        var revoking = new ArrayList<Lease>();
        for (var lease : expired) {
            if (!lease.revoking && revokingKeys <= MAX_REVOKING_KEYS) {
                lease.revoking = true;
                revokingKeys += keyCounter.applyAsLong(lease);
            }
            if (lease.revoking) {
                revoking.add(lease);
            }
        }
        return ids(revoking);
    }

    private static List<Long> ids(List<Lease> selected) {
        return selected.stream().map(lease -> lease.id).toList();
    }

    // Checkpoints (primary only)

    public long checkpointIntervalNanos() {
        return limits.checkpointIntervalSeconds() * NANOS_PER_SECOND;
    }

    /// Starts a round of checkpoints. Returns the remaining TTL, rounded up, of each lease that a new primary would
    /// restart with more than one checkpoint interval. The caller must propose them. Empty if not primary.
    public synchronized List<LeaseCheckpoint> checkpoints(long nowNanos) {
        if (!primary) {
            return List.of();
        }
        checkpointRound++;
        var checkpoints = new ArrayList<LeaseCheckpoint>();
        for (var lease : leases.values()) {
            long remainingSeconds = Math.ceilDiv(lease.deadlineNanos - nowNanos, NANOS_PER_SECOND);
            if (lease.initialTtlSeconds() > limits.checkpointIntervalSeconds()
                    && remainingSeconds > 0
                    && remainingSeconds < lease.ttlSeconds) {
                lease.checkpointRound = checkpointRound;
                checkpoints.add(LeaseCheckpoint.newBuilder()
                        .setID(lease.id)
                        .setRemainingTTL(remainingSeconds)
                        .build());
            }
        }
        return List.copyOf(checkpoints);
    }

    /// Returns whether a lease has an applied or proposed checkpoint.
    public synchronized boolean isCheckpointed(long id) {
        var lease = leases.get(id);
        return lease != null && (lease.checkpointSeconds > 0 || lease.checkpointRound > 0);
    }

    /// Returns the number of the last round of [#checkpoints].
    public synchronized long checkpointRound() {
        return checkpointRound;
    }

    /// Records that an entry that clears the lease's checkpoint was applied.
    ///
    /// @param round the last round proposed before that entry
    public synchronized void onCheckpointCleared(long id, long round) {
        var lease = leases.get(id);
        if (lease != null && lease.checkpointRound <= round) {
            lease.checkpointRound = 0;
        }
    }

    // Queries

    public TimeToLive timeToLive(long id, long nowNanos) {
        return timeToLive(id, nowNanos, List.of());
    }

    public TimeToLive timeToLiveWithKeys(long id, long nowNanos) {
        var keys = new ArrayList<byte[]>();
        keys(id).forEach(keys::add);
        return timeToLive(id, nowNanos, keys);
    }

    private synchronized TimeToLive timeToLive(long id, long nowNanos, List<byte[]> keys) {
        var lease = leases.get(id);
        if (lease == null) {
            return TimeToLive.missing(id);
        }
        var remainingSeconds = lease.deadlineNanos == Lease.FOREVER
                ? TimeToLive.FOREVER_SECONDS
                : (lease.deadlineNanos - nowNanos) / NANOS_PER_SECOND;
        // Only an expired lease reports a negative TTL, and a held lease has not expired.
        long reportedSeconds = lease.isExpired(nowNanos) ? remainingSeconds : Math.max(0, remainingSeconds);
        return new TimeToLive(lease.id, reportedSeconds, lease.ttlSeconds, keys);
    }

    /// Returns all lease IDs, ordered by deadline and then by ID (so by ID alone if not primary).
    public List<Long> list() {
        record LeaseDeadline(long deadlineNanos, long id) {}
        var deadlines = new ArrayList<LeaseDeadline>();
        synchronized (this) {
            deadlines.ensureCapacity(leases.size());
            leases.values().forEach(lease -> deadlines.add(new LeaseDeadline(lease.deadlineNanos, lease.id)));
        }
        deadlines.sort(Comparator.comparingLong(LeaseDeadline::deadlineNanos).thenComparingLong(LeaseDeadline::id));
        long[] ids = deadlines.stream()
                .mapToLong(LeaseDeadline::id)
                .toArray(); // boxed IDs would take three times the memory
        return new AbstractList<>() {
            @Override
            public Long get(int index) {
                return ids[index];
            }

            @Override
            public int size() {
                return ids.length;
            }
        };
    }

    private static long deadline(long seconds, long nowNanos, long extendNanos) {
        return saturatedAdd(saturatedAdd(nowNanos, seconds * NANOS_PER_SECOND), extendNanos);
    }

    /// Adds a non-negative duration, saturating just below [Lease#FOREVER].
    private static long saturatedAdd(long nanos, long durationNanos) {
        var sum = nanos + durationNanos;
        return sum < nanos || sum == Lease.FOREVER ? Lease.FOREVER - 1 : sum;
    }
}

package dev.cetera.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.heap.HeapSize;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Holds a member's leases and the keys attached to them.
///
/// Guarded by its own lock, so any thread may call any method. Replicated state ([#grant], [#forget], [#attach],
/// [#detach], [#checkpoint], [#restore]) is changed only by the applier thread, in log order. Keep-alives, listings and
/// the expiry check run on other threads. Methods hold the lock for at most O(log n), except [#promote], [#demote],
/// [#restore], [#checkpoints], the copy in [#list], the expiry check, and those that iterate over all keys of a lease.
///
/// The caller supplies the time: `nowNanos` may come from any monotonic clock, but always the same one.
///
/// Invariants: a key has at most one lease, and that lease lists the key. While the lessor is primary, every lease has
/// a deadline and is queued; otherwise none is.
public final class Lessor {
    /// "No lease", in a put and as a key's attachment.
    public static final long NONE = 0;

    /// etcd's limit; more would overflow a countdown in nanoseconds.
    public static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /// Most leases that one expiry check hands out: half of what a second may revoke, for a check every half
    /// second.
    public static final int EXPIRED_PER_CHECK = 500;

    /// No further lease ends while those whose revocation is on its way have more keys than this: each deletion
    /// holds up every put and renewal behind it.
    private static final int ENDING_KEYS = 50_000;

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /// The estimated heap usage of a lease without its keys.
    public static final long LEASE_BYTES = 144;

    /// An attached key's map entries, plus most of what deleting it takes: a lease that expires deletes all its keys
    /// at once, and that cannot be refused.
    private static final long ATTACHMENT_BYTES = 304;

    private final long minTtlSeconds;
    private final LeaseLimits limits;

    @GuardedBy("this")
    private final HashMap<Long, Lease> leases = new HashMap<>();

    @GuardedBy("this")
    private final HashMap<Key, Lease> attachments = new HashMap<>();

    @GuardedBy("this")
    private final LeaseExpiryHeap leaseExpiryHeap = new LeaseExpiryHeap();

    @GuardedBy("this")
    private boolean primary;

    /// Written under the lock, and read without it.
    private final AtomicLong bytes = new AtomicLong();

    /// Counts the calls of [#checkpoints].
    @GuardedBy("this")
    private long checkpointRound;

    /// As below, with the usual limits.
    public Lessor(long minTtlSeconds) {
        this(minTtlSeconds, LeaseLimits.DEFAULTS);
    }

    /// No leases yet, and not primary.
    ///
    /// @param minTtlSeconds shorter leases are granted as this long; see [#minTtlSeconds]
    public Lessor(long minTtlSeconds, LeaseLimits limits) {
        this.minTtlSeconds = minTtlSeconds;
        this.limits = limits;
    }

    /// The shortest lease that survives a change of leader: one and a half election timeouts, in whole ticks
    /// rounded down, then in whole seconds rounded up.
    public static long minTtlSeconds(int electionTicks, long tickMillis) {
        return Math.ceilDiv(3L * electionTicks / 2 * tickMillis, 1_000L);
    }

    // ---- replicated ----

    /// Makes a lease, or says why not.
    ///
    /// @param id chosen by the client or, before proposing, by the proposer; any value but 0
    /// @param ttlSeconds asked for; anything below the minimum, negative too, becomes the minimum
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
        var lease = new Lease(id, Math.max(ttlSeconds, minTtlSeconds));
        leases.put(id, lease);
        bytes.addAndGet(LEASE_BYTES);
        if (primary) {
            leaseExpiryHeap.schedule(lease, deadline(lease.ttlSeconds, nowNanos, 0));
        }
        return new GrantResult.Granted(id, lease.ttlSeconds, LeaseRow.of(id, lease.ttlSeconds));
    }

    /// First half of a revocation: the keys to delete, sorted, so that every member deletes them in the same
    /// order; null if there is no such lease. Changes nothing: once the keys and the row are deleted,
    /// [#forget] it.
    public synchronized @Nullable List<byte[]> revoke(long id) {
        var lease = leases.get(id);
        return lease == null ? null : lease.keys();
    }

    /// What hangs on a lease, sorted; nothing for a lease that there is not.
    public List<byte[]> keys(long id) {
        var keys = revoke(id);
        return keys == null ? List.of() : keys;
    }

    /// The first key on a lease that is not before another one; null when there is none, or no such lease.
    public synchronized byte @Nullable [] nextKey(long id, byte[] from) {
        var lease = leases.get(id);
        return lease == null ? null : lease.nextKey(from);
    }

    /// Second half of a revocation: the lease is gone, with whatever is still attached. Returns the key of its
    /// row, to be deleted from bucket `lease`.
    public synchronized byte[] forget(long id) {
        var lease = leases.remove(id);
        if (lease != null) {
            leaseExpiryHeap.remove(lease);
            long freed = LEASE_BYTES;
            for (var key : lease.keys()) {
                attachments.remove(new Key(key));
                freed += attachmentBytes(key.length);
            }
            bytes.addAndGet(-freed);
        }
        return LeaseRow.key(id);
    }

    /// Applies a checkpoint. An unknown lease is skipped.
    ///
    /// @param remainingSeconds 0 clears the checkpoint
    /// @param persist whether the cluster version requires storing it
    /// @return the lease's new row, or null if the row stays as it is
    public synchronized @Nullable LeaseRow checkpoint(long id, long remainingSeconds, boolean persist) {
        var lease = leases.get(id);
        if (lease == null) {
            return null;
        }
        lease.checkpointSeconds = Math.max(0, remainingSeconds);
        long stored = persist || limits.persistCheckpoints() ? lease.checkpointSeconds : 0;
        // A stored checkpoint is removed even if persistence is off now: after a restart it would shorten the lease.
        boolean changed = stored > 0 || lease.checkpointStored;
        lease.checkpointStored = stored > 0;
        return changed ? LeaseRow.of(id, lease.ttlSeconds, stored) : null;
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

    /// Returns the estimated heap usage of all leases and their attachments.
    public long bytes() {
        return bytes.get();
    }

    /// Returns what attaching a key of this length adds to [#bytes]. A key that moves between leases is held twice.
    public static long attachmentBytes(int keyLength) {
        return ATTACHMENT_BYTES + HeapSize.ofArray(keyLength) + keyLength;
    }

    public synchronized int size() {
        return leases.size();
    }

    /// Keys that hang on any lease.
    public synchronized int attached() {
        return attachments.size();
    }

    /// Hangs a key on a lease, taking it off another. False, and nothing changed, if there is no such lease.
    public synchronized boolean attach(long id, byte[] key) {
        var lease = leases.get(id);
        if (lease == null) {
            return false;
        }
        var wrapped = new Key(key);
        var before = attachments.put(wrapped, lease);
        if (before == null) {
            bytes.addAndGet(attachmentBytes(key.length));
        } else if (before != lease) {
            before.detach(wrapped);
        }
        lease.attach(wrapped);
        return true;
    }

    /// Takes a key off its lease, if it has one.
    public synchronized void detach(byte[] key) {
        var wrapped = new Key(key);
        var lease = attachments.remove(wrapped);
        if (lease != null) {
            lease.detach(wrapped);
            bytes.addAndGet(-attachmentBytes(key.length));
        }
    }

    /// The lease of a key, [#NONE] if it has none.
    public synchronized long leaseOf(byte[] key) {
        var lease = attachments.get(new Key(key));
        return lease == null ? NONE : lease.id;
    }

    /// Replaces everything by what bucket `lease` holds, as [#restore(Collection, Map)], without keys.
    public void restore(Collection<LeaseRow> rows) throws InvalidProtocolBufferException {
        restore(rows, Map.of());
    }

    /// Replaces everything, in one step for whoever asks, by what bucket `lease` holds. Leaves the member
    /// demoted: only the leader counts down, and it has just lost or not yet gained that rank.
    ///
    /// @param attached keys by lease; those of a lease that is gone stay without one, as in etcd
    /// @throws InvalidProtocolBufferException if a row is damaged; nothing is changed then
    public void restore(Collection<LeaseRow> rows, Map<Long, List<byte[]>> attached)
            throws InvalidProtocolBufferException {
        var restored = new ArrayList<Lease>(rows.size());
        for (var row : rows) {
            var stored = row.decode();
            var lease = new Lease(stored.getID(), Math.max(stored.getTTL(), minTtlSeconds));
            lease.checkpointSeconds = Math.max(0, stored.getRemainingTTL());
            lease.checkpointStored = lease.checkpointSeconds > 0;
            restored.add(lease);
        }
        synchronized (this) {
            primary = false;
            leaseExpiryHeap.clear();
            attachments.clear();
            leases.clear();
            restored.forEach(lease -> leases.put(lease.id, lease));
            bytes.set(LEASE_BYTES * leases.size());
            attached.forEach((lease, keys) -> {
                for (var key : keys) {
                    boolean _ = attach(lease, key);
                }
            });
        }
    }

    // ---- the countdown: the primary's alone ----

    /// As [#promote(long,long,boolean)], ignoring checkpoints.
    public void promote(long nowNanos, long extendNanos) {
        promote(nowNanos, extendNanos, false);
    }

    /// Starts every lease afresh: its full time, plus the extension that makes up for keep-alives lost between
    /// two leaders. Many leases at once are spread out, none of them earlier than that.
    ///
    /// @param fromCheckpoints whether a lease with a checkpoint starts from its remaining TTL instead
    public synchronized void promote(long nowNanos, long extendNanos, boolean fromCheckpoints) {
        primary = true;
        var all = new ArrayList<>(leases.values());
        for (var lease : all) {
            lease.deadlineNanos =
                    deadline(fromCheckpoints ? lease.startSeconds() : lease.ttlSeconds, nowNanos, extendNanos);
            lease.checkpointRound = 0;
            lease.heldUntilNanos = Lease.NOT_HELD;
            lease.ended = false;
        }
        all.sort(LeaseExpiryHeap.EARLIEST_FIRST);
        if (all.size() >= limits.spreadFrom()) {
            spread(all);
        }
        leaseExpiryHeap.replaceAll(all);
    }

    /// Each lease ends at least a second after the one that is [LeaseLimits#endingPerSecond] places before it;
    /// hence no second, wherever it begins, has more ends than that. Order is kept.
    private void spread(List<Lease> sorted) {
        int perSecond = limits.endingPerSecond();
        for (int i = perSecond; i < sorted.size(); i++) {
            var lease = sorted.get(i);
            var earliest = plus(sorted.get(i - perSecond).deadlineNanos, NANOS_PER_SECOND);
            lease.deadlineNanos = Math.max(lease.deadlineNanos, earliest);
        }
    }

    /// No lease ends by this member's doing any more.
    public synchronized void demote() {
        primary = false;
        leaseExpiryHeap.clear();
        leases.values().forEach(lease -> lease.deadlineNanos = Lease.FOREVER);
    }

    public synchronized boolean isPrimary() {
        return primary;
    }

    /// A renewal has come, and it takes a while to find out whether it counts. A lease that has not come to its
    /// deadline by now does not expire before that is known. Renewals that come later don't put it off any
    /// further, so it outlives its time by no more than one of them may take, however often they are repeated.
    ///
    /// @param untilNanos when the renewal is given up
    /// @return false when not primary
    public synchronized boolean hold(long id, long nowNanos, long untilNanos) {
        var lease = leases.get(id);
        if (primary && lease != null && !lease.due(nowNanos)) {
            lease.heldUntilNanos = Math.max(lease.heldUntilNanos, untilNanos);
        }
        return primary;
    }

    /// Starts the countdown of a lease again.
    ///
    /// @param untilNanos when this renewal would have been given up; what holds the lease for longer is a later
    ///                   one, of which it is not known yet whether it counts
    public synchronized RenewResult renew(long id, long nowNanos, long untilNanos) {
        if (!primary) {
            return new RenewResult.NotPrimary();
        }
        var lease = leases.get(id);
        if (lease == null) {
            return new RenewResult.NotFound();
        }
        if (lease.expired(nowNanos)) {
            return new RenewResult.Expired();
        }
        if (lease.heldUntilNanos <= untilNanos) {
            lease.heldUntilNanos = Lease.NOT_HELD;
        }
        leaseExpiryHeap.schedule(lease, deadline(lease.ttlSeconds, nowNanos, 0));
        return new RenewResult.Renewed(lease.ttlSeconds);
    }

    /// Leases whose revocation is to be proposed, earliest end first; they are named again until they are
    /// revoked. Empty when not primary.
    ///
    /// @param limit at most this many; [#EXPIRED_PER_CHECK] as etcd does it
    public synchronized List<Long> expiredAt(long nowNanos, int limit) {
        return ids(leaseExpiryHeap.expired(nowNanos, limit));
    }

    /// As [#expiredAt], for whoever proposes it: from now on no renewal counts for them, not even one that has read
    /// the clock before and comes only now.
    public synchronized List<Long> endAt(long nowNanos, int limit) {
        var expired = leaseExpiryHeap.expired(nowNanos, limit);
        long keys = expired.stream()
                .filter(lease -> lease.ended)
                .mapToLong(Lease::size)
                .sum();
        var ended = new ArrayList<Lease>();
        for (var lease : expired) {
            if (!lease.ended && keys <= ENDING_KEYS) {
                lease.ended = true;
                keys += lease.size();
            }
            if (lease.ended) {
                ended.add(lease);
            }
        }
        return ids(ended);
    }

    private static List<Long> ids(List<Lease> some) {
        return some.stream().map(lease -> lease.id).toList();
    }

    // ---- checkpoints: the primary's alone ----

    public long checkpointIntervalNanos() {
        return limits.checkpointSeconds() * NANOS_PER_SECOND;
    }

    /// Starts a round of checkpoints: returns the remaining TTL, rounded up, of each lease for which a new primary
    /// would count more than one interval. The caller must propose them. Empty when not primary.
    public synchronized List<LeaseCheckpoint> checkpoints(long nowNanos) {
        if (!primary) {
            return List.of();
        }
        checkpointRound++;
        var checkpoints = new ArrayList<LeaseCheckpoint>();
        for (var lease : leases.values()) {
            long remaining = Math.ceilDiv(lease.deadlineNanos - nowNanos, NANOS_PER_SECOND);
            if (lease.startSeconds() > limits.checkpointSeconds() && remaining > 0 && remaining < lease.ttlSeconds) {
                lease.checkpointRound = checkpointRound;
                checkpoints.add(LeaseCheckpoint.newBuilder()
                        .setID(lease.id)
                        .setRemainingTTL(remaining)
                        .build());
            }
        }
        return checkpoints;
    }

    /// Whether a lease has a checkpoint, or may get one that is already proposed.
    public synchronized boolean isCheckpointed(long id) {
        var lease = leases.get(id);
        return lease != null && (lease.checkpointSeconds > 0 || lease.checkpointRound > 0);
    }

    /// The number of the last round of [#checkpoints].
    public synchronized long checkpointRound() {
        return checkpointRound;
    }

    /// Records that an entry which clears the lease's checkpoint was applied.
    ///
    /// @param round the last round that was proposed before that entry
    public synchronized void checkpointCleared(long id, long round) {
        var lease = leases.get(id);
        if (lease != null && lease.checkpointRound <= round) {
            lease.checkpointRound = 0;
        }
    }

    // ---- questions ----

    public synchronized TimeToLive timeToLive(long id, long nowNanos) {
        var lease = leases.get(id);
        return lease == null ? TimeToLive.missing(id) : timeToLive(lease, nowNanos, List.of());
    }

    public synchronized TimeToLive timeToLiveWithKeys(long id, long nowNanos) {
        var lease = leases.get(id);
        return lease == null ? TimeToLive.missing(id) : timeToLive(lease, nowNanos, lease.keys());
    }

    private static TimeToLive timeToLive(Lease lease, long nowNanos, List<byte[]> keys) {
        var remaining = lease.deadlineNanos == Lease.FOREVER
                ? TimeToLive.FOREVER_SECONDS
                : (lease.deadlineNanos - nowNanos) / NANOS_PER_SECOND;
        // Less than nothing is left only of a lease that has ended, and one that is held has not.
        long left = lease.expired(nowNanos) ? remaining : Math.max(0, remaining);
        return new TimeToLive(lease.id, left, lease.ttlSeconds, keys);
    }

    /// All ids: the next to end first, and by id among equals (so by id alone when not primary).
    public List<Long> list() {
        record Listed(long deadlineNanos, long id) {}
        var listed = new ArrayList<Listed>();
        synchronized (this) {
            listed.ensureCapacity(leases.size());
            leases.values().forEach(lease -> listed.add(new Listed(lease.deadlineNanos, lease.id)));
        }
        listed.sort(Comparator.comparingLong(Listed::deadlineNanos).thenComparingLong(Listed::id));
        return listed.stream().map(Listed::id).toList();
    }

    private static long deadline(long seconds, long nowNanos, long extendNanos) {
        return plus(plus(nowNanos, seconds * NANOS_PER_SECOND), extendNanos);
    }

    /// Later by a non-negative span, at most the last moment before for ever.
    private static long plus(long nanos, long span) {
        var sum = nanos + span;
        return sum < nanos || sum == Lease.FOREVER ? Lease.FOREVER - 1 : sum;
    }
}

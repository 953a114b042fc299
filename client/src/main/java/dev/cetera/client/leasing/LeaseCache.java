package dev.cetera.client.leasing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.client.GetResponse;
import dev.cetera.client.Header;
import dev.cetera.client.Key;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.TxnResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The cache of the keys that one lease owns. Entries are never stale, because:
///
/// - No other client writes a key while its leasing key exists. The leasing key disappears only with the lease, or when
///   this client deletes it after evicting the key.
/// - The lease is checked against the local clock *after* the key is looked up.
/// - A key is not served while this client has a write to it in flight (the entry has writers), since the cluster may
///   be ahead of the cache. If the outcome of a write is unknown, the key is evicted and its leasing key is released
///   before a new one is created, so that the write cannot be applied later under the new one.
/// - A key is not cached if its leasing key was revoked or deleted before the response that acquired it arrived: the
///   watch event may overtake the response.
///
/// Guarded by its lock.
final class LeaseCache {
    /// How long a key is not acquired after another client has owned it or requested its release.
    private static final long COOLDOWN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// The maximum number of keys in cooldown.
    private static final int MAX_COOLDOWNS = 10_000;

    private final int maxKeys;
    private final BooleanSupplier isLeaseAlive;
    private final LongSupplier nanoTime;
    private final ReentrantLock lock = new ReentrantLock();

    /// The owned keys, least recently used first.
    @GuardedBy("lock")
    private final LinkedHashMap<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /// The keys being acquired, each with the revision at which its leasing key was last revoked or deleted.
    @GuardedBy("lock")
    private final Map<Key, Long> acquiring = new HashMap<>();

    /// The keys in cooldown with the end of their cooldown, earliest first.
    @GuardedBy("lock")
    private final LinkedHashMap<Key, Long> cooldowns = new LinkedHashMap<>();

    @GuardedBy("lock")
    private Header latestHeader = new Header(0, 0, 0, 0);

    @GuardedBy("lock")
    private boolean closed;

    /// An owned key. Its mutable fields are guarded by the cache's lock.
    static final class Entry {
        private final Key key;
        private final long acquiredRevision;
        private @Nullable KeyValue state;
        private long stateRevision;
        private int inFlightWrites;

        private Entry(Key key, long acquiredRevision, @Nullable KeyValue state) {
            this.key = key;
            this.acquiredRevision = acquiredRevision;
            this.state = state;
            this.stateRevision = acquiredRevision;
        }

        Key key() {
            return key;
        }

        /// The leasing key's create revision, by which a writer proves that it owns the key.
        long acquiredRevision() {
            return acquiredRevision;
        }
    }

    /// An evicted key whose leasing key must be deleted.
    record Release(Key key, long acquiredRevision) {}

    /// Creates an empty cache.
    ///
    /// @param isLeaseAlive whether the lease can currently be relied on
    LeaseCache(int maxKeys, BooleanSupplier isLeaseAlive, LongSupplier nanoTime) {
        this.maxKeys = maxKeys;
        this.isLeaseAlive = isLeaseAlive;
        this.nanoTime = nanoTime;
    }

    int size() {
        lock.lock();
        try {
            return entries.size();
        } finally {
            lock.unlock();
        }
    }

    // Reads

    /// Returns the response that a member would give, or null if the cache cannot serve the read.
    @Nullable
    GetResponse get(Op.Get get) {
        lock.lock();
        try {
            var response = new CacheEvaluator(stateLookup(entries), latestHeader).get(get);
            return isLeaseAlive.getAsBoolean() ? response : null;
        } finally {
            lock.unlock();
        }
    }

    /// Evaluates a transaction atomically. Returns null unless it only reads owned keys.
    @Nullable
    TxnResponse get(Txn txn) {
        lock.lock();
        try {
            var response = new CacheEvaluator(stateLookup(entries), latestHeader).get(txn);
            return isLeaseAlive.getAsBoolean() ? response : null;
        } finally {
            lock.unlock();
        }
    }

    /// Returns a lookup that yields null for keys that are not cached or have a write in flight.
    private static Function<Key, CacheEvaluator.@Nullable State> stateLookup(Map<Key, Entry> entries) {
        return key -> {
            var entry = entries.get(key);
            return entry == null || entry.inFlightWrites > 0 ? null : new CacheEvaluator.State(entry.state);
        };
    }

    /// Records the header of a member's response. Owned keys have their cached state at that revision too.
    void recordHeader(Header header) {
        lock.lock();
        try {
            if (header.revision() > latestHeader.revision()) {
                latestHeader = header;
            }
        } finally {
            lock.unlock();
        }
    }

    // Acquisition

    /// Returns whether the key may be acquired now. If so, [#completeAcquire] or [#abortAcquire] must follow.
    boolean tryBeginAcquire(Key key) {
        lock.lock();
        try {
            if (closed || !isLeaseAlive.getAsBoolean() || entries.containsKey(key) || acquiring.containsKey(key)) {
                return false;
            }
            expireCooldowns();
            if (cooldowns.containsKey(key)) {
                return false;
            }
            acquiring.put(key, 0L);
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Caches a key whose leasing key was created at the header's revision. Returns the keys to release: those
    /// evicted for capacity, or this one if its ownership was lost in the meantime.
    List<Release> completeAcquire(Key key, @Nullable KeyValue state, Header header) {
        lock.lock();
        try {
            long acquiredRevision = header.revision();
            long lostRevision = acquiring.getOrDefault(key, Long.MAX_VALUE);
            acquiring.remove(key);
            if (closed || lostRevision > acquiredRevision) {
                return List.of(new Release(key, acquiredRevision));
            }
            entries.put(key, new Entry(key, acquiredRevision, state));
            return evictSurplus();
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private List<Release> evictSurplus() {
        var releases = new ArrayList<Release>();
        for (Iterator<Entry> iterator = entries.values().iterator(); entries.size() > maxKeys && iterator.hasNext(); ) {
            var eldest = iterator.next();
            iterator.remove();
            releases.add(new Release(eldest.key, eldest.acquiredRevision));
        }
        return releases;
    }

    /// Ends an acquisition that failed or found another owner, and starts the key's cooldown.
    void abortAcquire(Key key) {
        lock.lock();
        try {
            acquiring.remove(key);
            startCooldown(key);
        } finally {
            lock.unlock();
        }
    }

    /// Starts a cooldown, during which the key is not acquired.
    void startCooldown(Key key) {
        lock.lock();
        try {
            expireCooldowns();
            cooldowns.remove(key);
            cooldowns.put(key, nanoTime.getAsLong() + COOLDOWN_NANOS);
            if (cooldowns.size() > MAX_COOLDOWNS) {
                cooldowns.remove(cooldowns.keySet().iterator().next());
            }
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void expireCooldowns() {
        long now = nanoTime.getAsLong();
        for (var iterator = cooldowns.values().iterator(); iterator.hasNext() && iterator.next() - now <= 0; ) {
            iterator.remove();
        }
    }

    // Eviction

    /// Evicts a key if it was acquired no later than `revision`, at which its leasing key was revoked or deleted.
    void evict(Key key, long revision) {
        lock.lock();
        try {
            acquiring.computeIfPresent(key, (ignored, lostRevision) -> Math.max(lostRevision, revision));
            var entry = entries.get(key);
            if (entry != null && entry.acquiredRevision <= revision) {
                entries.remove(key);
            }
        } finally {
            lock.unlock();
        }
    }

    void close() {
        lock.lock();
        try {
            closed = true;
            entries.clear();
            cooldowns.clear();
        } finally {
            lock.unlock();
        }
    }

    // Writes

    /// Returns whether the key is owned through the leasing key with the given create revision.
    boolean owns(Key key, long acquiredRevision) {
        lock.lock();
        try {
            var entry = entries.get(key);
            return entry != null && entry.acquiredRevision == acquiredRevision;
        } finally {
            lock.unlock();
        }
    }

    /// Begins a write and returns the owned keys in its scope. They are not served until [#completeWrite] or
    /// [#abortWrite].
    Map<Key, Entry> beginWrite(WriteSet writeSet) {
        lock.lock();
        try {
            var ownedEntries = new LinkedHashMap<Key, Entry>();
            for (var key : writeSet.keys()) {
                var entry = entries.get(key);
                if (entry != null) {
                    ownedEntries.put(key, entry);
                }
            }
            if (!writeSet.ranges().isEmpty()) {
                entries.values().stream()
                        .filter(entry -> writeSet.ranges().stream().anyMatch(range -> range.contains(entry.key)))
                        .forEach(entry -> ownedEntries.put(entry.key, entry));
            }
            ownedEntries.values().forEach(entry -> entry.inFlightWrites++);
            return ownedEntries;
        } finally {
            lock.unlock();
        }
    }

    /// Ends a write that was not applied.
    void abortWrite(Map<Key, Entry> ownedEntries) {
        lock.lock();
        try {
            ownedEntries.values().forEach(entry -> entry.inFlightWrites--);
        } finally {
            lock.unlock();
        }
    }

    /// Ends a write that may have been applied. Evicts the keys that are missing from `states` or now have a lease,
    /// and returns them for release.
    ///
    /// @param states the states of the keys at `revision`
    List<Release> completeWrite(Map<Key, Entry> ownedEntries, Map<Key, CacheEvaluator.State> states, long revision) {
        lock.lock();
        try {
            var releases = new ArrayList<Release>();
            for (var entry : ownedEntries.values()) {
                entry.inFlightWrites--;
                var newState = states.get(entry.key);
                if (newState == null || newState.hasLease()) {
                    entries.remove(entry.key, entry);
                    releases.add(new Release(entry.key, entry.acquiredRevision));
                } else if (revision > entry.stateRevision) {
                    entry.state = newState.kv();
                    entry.stateRevision = revision;
                }
            }
            return releases;
        } finally {
            lock.unlock();
        }
    }
}

package dev.cetera.client.leasing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Compare;
import dev.cetera.client.Header;
import dev.cetera.client.Key;
import dev.cetera.client.KeyRange;
import dev.cetera.client.KeyValue;
import dev.cetera.client.Op;
import dev.cetera.client.Txn;
import dev.cetera.client.Value;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// When the cache serves a key, and when it evicts it.
class LeaseCacheTest {
    private static final Key KEY = Key.of("k");

    private final AtomicBoolean alive = new AtomicBoolean(true);
    private final AtomicLong clockNanos = new AtomicLong(-5);
    private final LeaseCache cache = new LeaseCache(3, alive::get, clockNanos::get);

    private static KeyValue kv(Key key, long revision, long lease) {
        return new KeyValue(key, Value.of("v" + revision), revision, revision, 1, lease);
    }

    private static Header header(long revision) {
        return new Header(1, 2, revision, 3);
    }

    private void acquire(Key key, long revision) {
        assertThat(cache.tryBeginAcquire(key)).isTrue();
        cache.recordHeader(header(revision));
        assertThat(cache.completeAcquire(key, kv(key, 2, 0), header(revision))).isEmpty();
    }

    /// Returns the key's mod revision, 0 if it does not exist, or empty on a cache miss.
    private Optional<Long> cachedModRevision() {
        return Optional.ofNullable(cache.get(Op.get(KEY)))
                .map(response -> response.first().map(KeyValue::modRevision).orElse(0L));
    }

    private static Map<Key, CacheEvaluator.State> statesAt(long revision) {
        return Map.of(KEY, new CacheEvaluator.State(kv(KEY, revision, 0)));
    }

    @Test
    void cacheServesNothingOnceLeaseMayHaveExpired() {
        acquire(KEY, 10);
        assertThat(cachedModRevision()).contains(2L);
        alive.set(false);
        assertThat(cachedModRevision()).isEmpty();
        assertThat(cache.get(Txn.when(Compare.exists(KEY)).then(Op.get(KEY)))).isNull();
        assertThat(cache.tryBeginAcquire(Key.of("other"))).isFalse();
        alive.set(true);
        cache.close();
        assertThat(cachedModRevision()).isEmpty();
        assertThat(cache.tryBeginAcquire(Key.of("other"))).isFalse();
    }

    @Test
    void keyIsNotServedWhileWriteIsInFlight() {
        acquire(KEY, 10);
        var first = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        var second = cache.beginWrite(WriteSet.of(Op.delete(KeyRange.prefix(""))));
        assertThat(cachedModRevision()).isEmpty();
        // The response to the later write arrives first.
        assertThat(cache.completeWrite(second, statesAt(13), 13)).isEmpty();
        assertThat(cachedModRevision()).isEmpty();
        assertThat(cache.completeWrite(first, statesAt(12), 12)).isEmpty();
        assertThat(cachedModRevision()).contains(13L);
        var third = cache.beginWrite(WriteSet.of(Txn.of(Op.get("k")).otherwise(Txn.of(Op.put("k", "1")))));
        assertThat(cachedModRevision()).isEmpty();
        cache.abortWrite(third);
        assertThat(cachedModRevision()).contains(13L);
    }

    @Test
    void writeWithUnknownOutcomeEvictsKey() {
        acquire(KEY, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        assertThat(cache.completeWrite(write, Map.of(), 0)).containsExactly(new LeaseCache.Release(KEY, 10));
        assertThat(cachedModRevision()).isEmpty();
        assertThat(cache.owns(KEY, 10)).isFalse();
    }

    @Test
    void keyAttachedToLeaseIsEvicted() {
        acquire(KEY, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        var attached = Map.of(KEY, new CacheEvaluator.State(kv(KEY, 11, 77)));
        assertThat(cache.completeWrite(write, attached, 11)).containsExactly(new LeaseCache.Release(KEY, 10));
        assertThat(cachedModRevision()).isEmpty();
    }

    @Test
    void writeFromEarlierOwnershipDoesNotUpdateReacquiredKey() {
        acquire(KEY, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        cache.evict(KEY, 12);
        acquire(KEY, 15);
        cache.completeWrite(write, statesAt(11), 11);
        assertThat(cachedModRevision()).contains(2L);
        assertThat(cache.owns(KEY, 15)).isTrue();
    }

    @Test
    void revocationBeforeAcquireResponsePreventsCaching() {
        assertThat(cache.tryBeginAcquire(KEY)).isTrue();
        assertThat(cache.tryBeginAcquire(KEY)).as("twice at a time").isFalse();
        cache.evict(KEY, 11);
        assertThat(cache.completeAcquire(KEY, null, header(10))).containsExactly(new LeaseCache.Release(KEY, 10));
        assertThat(cachedModRevision()).isEmpty();
        // A revocation from before the acquisition is ignored.
        assertThat(cache.tryBeginAcquire(KEY)).isTrue();
        cache.evict(KEY, 11);
        assertThat(cache.completeAcquire(KEY, null, header(12))).isEmpty();
        assertThat(cachedModRevision()).contains(0L);
        cache.evict(KEY, 11);
        assertThat(cachedModRevision()).contains(0L);
        cache.evict(KEY, 13);
        assertThat(cachedModRevision()).isEmpty();
    }

    @Test
    void keyAcquiredAfterCloseIsReleased() {
        assertThat(cache.tryBeginAcquire(KEY)).isTrue();
        cache.close();
        assertThat(cache.completeAcquire(KEY, null, header(10))).containsExactly(new LeaseCache.Release(KEY, 10));
        assertThat(cachedModRevision()).isEmpty();
    }

    @Test
    void contendedKeyHasTwoSecondCooldown() {
        cache.startCooldown(KEY);
        assertThat(cache.tryBeginAcquire(KEY)).isFalse();
        clockNanos.addAndGet(Duration.ofMillis(1999).toNanos());
        assertThat(cache.tryBeginAcquire(KEY)).isFalse();
        clockNanos.addAndGet(Duration.ofMillis(1).toNanos());
        assertThat(cache.tryBeginAcquire(KEY)).isTrue();
        cache.abortAcquire(KEY);
        assertThat(cache.tryBeginAcquire(KEY)).isFalse();
    }

    @Test
    void leastRecentlyReadKeyIsEvicted() {
        acquire(KEY, 10);
        acquire(Key.of("a"), 11);
        acquire(Key.of("b"), 12);
        assertThat(cachedModRevision()).isPresent();
        assertThat(cache.tryBeginAcquire(Key.of("c"))).isTrue();
        assertThat(cache.completeAcquire(Key.of("c"), null, header(13)))
                .containsExactly(new LeaseCache.Release(Key.of("a"), 11));
        assertThat(cache.size()).isEqualTo(3);
    }

    @Test
    void cachedResponseHasLatestObservedRevision() {
        acquire(KEY, 10);
        cache.recordHeader(header(20));
        cache.recordHeader(header(15));
        var response = Objects.requireNonNull(cache.get(Op.get(KEY)));
        assertThat(response.header()).isEqualTo(header(20));
    }

    @Test
    void writeSetOverlapsOnlyRangesThatItWrites() {
        var leasingKeys = KeyRange.prefix("m/");
        assertThat(WriteSet.of(Op.put("m/1", "x")).overlaps(leasingKeys)).isTrue();
        assertThat(WriteSet.of(Op.put("m", "x")).overlaps(leasingKeys)).isFalse();
        assertThat(WriteSet.of(Op.delete(KeyRange.all())).overlaps(leasingKeys)).isTrue();
        assertThat(WriteSet.of(Op.delete(KeyRange.from(Key.of("n")))).overlaps(leasingKeys))
                .isFalse();
        assertThat(WriteSet.of(Op.delete(KeyRange.between(Key.of("a"), Key.of("m/"))))
                        .overlaps(leasingKeys))
                .isFalse();
        assertThat(WriteSet.of(Txn.of(Txn.of().otherwise(Op.delete(KeyRange.prefix("m")))))
                        .overlaps(leasingKeys))
                .isTrue();
        assertThat(WriteSet.of(Txn.of(Op.get(KeyRange.all()))).isEmpty()).isTrue();
    }
}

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
    private static final Key K = Key.of("k");

    private final AtomicBoolean alive = new AtomicBoolean(true);
    private final AtomicLong nanos = new AtomicLong(-5);
    private final LeaseCache cache = new LeaseCache(3, alive::get, nanos::get);

    private static KeyValue kv(Key key, long revision, long lease) {
        return new KeyValue(key, Value.of("v" + revision), revision, revision, 1, lease);
    }

    private static Header at(long revision) {
        return new Header(1, 2, revision, 3);
    }

    private void own(Key key, long since) {
        assertThat(cache.mayAcquire(key)).isTrue();
        cache.saw(at(since));
        assertThat(cache.acquired(key, kv(key, 2, 0), at(since))).isEmpty();
    }

    /// Returns the key's mod revision, 0 if it does not exist, or empty on a cache miss.
    private Optional<Long> read() {
        return Optional.ofNullable(cache.get(Op.get(K)))
                .map(answer -> answer.first().map(KeyValue::modRevision).orElse(0L));
    }

    private static Map<Key, CacheEvaluator.State> left(long revision) {
        return Map.of(K, new CacheEvaluator.State(kv(K, revision, 0)));
    }

    @Test
    void nothingIsAnsweredOnceTheLeaseMayBeOver() {
        own(K, 10);
        assertThat(read()).contains(2L);
        alive.set(false);
        assertThat(read()).isEmpty();
        assertThat(cache.get(Txn.when(Compare.exists(K)).then(Op.get(K)))).isNull();
        assertThat(cache.mayAcquire(Key.of("other"))).isFalse();
        alive.set(true);
        cache.end();
        assertThat(read()).isEmpty();
        assertThat(cache.mayAcquire(Key.of("other"))).isFalse();
    }

    @Test
    void nothingIsAnsweredWhileAWriteIsUnderWay() {
        own(K, 10);
        var first = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        var second = cache.beginWrite(WriteSet.of(Op.delete(KeyRange.prefix(""))));
        assertThat(read()).isEmpty();
        // The response to the later write arrives first.
        assertThat(cache.written(second, left(13), 13)).isEmpty();
        assertThat(read()).isEmpty();
        assertThat(cache.written(first, left(12), 12)).isEmpty();
        assertThat(read()).contains(13L);
        var third = cache.beginWrite(WriteSet.of(Txn.of(Op.get("k")).otherwise(Txn.of(Op.put("k", "1")))));
        assertThat(read()).isEmpty();
        cache.notWritten(third);
        assertThat(read()).contains(13L);
    }

    @Test
    void whatNobodyKnowsTheOutcomeOfIsForgotten() {
        own(K, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        assertThat(cache.written(write, Map.of(), 0)).containsExactly(new LeaseCache.Release(K, 10));
        assertThat(read()).isEmpty();
        assertThat(cache.has(K, 10)).isFalse();
    }

    @Test
    void whatGoesByItselfIsForgotten() {
        own(K, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        var attached = Map.of(K, new CacheEvaluator.State(kv(K, 11, 77)));
        assertThat(cache.written(write, attached, 11)).containsExactly(new LeaseCache.Release(K, 10));
        assertThat(read()).isEmpty();
    }

    @Test
    void aWriteFromBeforeTheKeyWasLostSaysNothingOfItAfter() {
        own(K, 10);
        var write = cache.beginWrite(WriteSet.of(Op.put("k", "1")));
        cache.forget(K, 12);
        own(K, 15);
        cache.written(write, left(11), 11);
        assertThat(read()).contains(2L);
        assertThat(cache.has(K, 15)).isTrue();
    }

    @Test
    void aRevocationThatComesBeforeTheAnswerIsHeard() {
        assertThat(cache.mayAcquire(K)).isTrue();
        assertThat(cache.mayAcquire(K)).as("twice at a time").isFalse();
        cache.forget(K, 11);
        assertThat(cache.acquired(K, null, at(10))).containsExactly(new LeaseCache.Release(K, 10));
        assertThat(read()).isEmpty();
        // A revocation from before the acquisition is ignored.
        assertThat(cache.mayAcquire(K)).isTrue();
        cache.forget(K, 11);
        assertThat(cache.acquired(K, null, at(12))).isEmpty();
        assertThat(read()).contains(0L);
        cache.forget(K, 11);
        assertThat(read()).contains(0L);
        cache.forget(K, 13);
        assertThat(read()).isEmpty();
    }

    @Test
    void whatWasAcquiredAfterTheEndIsGivenUp() {
        assertThat(cache.mayAcquire(K)).isTrue();
        cache.end();
        assertThat(cache.acquired(K, null, at(10))).containsExactly(new LeaseCache.Release(K, 10));
        assertThat(read()).isEmpty();
    }

    @Test
    void aKeyThatOthersWantRestsForTwoSeconds() {
        cache.rest(K);
        assertThat(cache.mayAcquire(K)).isFalse();
        nanos.addAndGet(Duration.ofMillis(1999).toNanos());
        assertThat(cache.mayAcquire(K)).isFalse();
        nanos.addAndGet(Duration.ofMillis(1).toNanos());
        assertThat(cache.mayAcquire(K)).isTrue();
        cache.notAcquired(K);
        assertThat(cache.mayAcquire(K)).isFalse();
    }

    @Test
    void thoseThatWereNotReadForLongestAreGivenUp() {
        own(K, 10);
        own(Key.of("a"), 11);
        own(Key.of("b"), 12);
        assertThat(read()).isPresent();
        assertThat(cache.mayAcquire(Key.of("c"))).isTrue();
        assertThat(cache.acquired(Key.of("c"), null, at(13))).containsExactly(new LeaseCache.Release(Key.of("a"), 11));
        assertThat(cache.size()).isEqualTo(3);
    }

    @Test
    void answersAreOfTheNewestRevisionThatWasSeen() {
        own(K, 10);
        cache.saw(at(20));
        cache.saw(at(15));
        var answer = Objects.requireNonNull(cache.get(Op.get(K)));
        assertThat(answer.header()).isEqualTo(at(20));
    }

    @Test
    void aScopeMeetsTheRangesThatItWritesIn() {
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

package dev.cetera.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TokenBucketTest {
    private static final long MILLISECOND = 1_000_000;

    @Test
    void aGreedyClientGetsOneBurstAndThenTheRate() {
        var bucket = new TokenBucket(100, 0);
        long start = 60_000 * MILLISECOND;
        int admitted = 0;
        for (long now = start; now < start + 10_000 * MILLISECOND; now += MILLISECOND) {
            if (bucket.hasToken(now)) {
                bucket.take(1, now);
                admitted++;
            }
        }

        assertThat(admitted).isBetween(1_098, 1_100);
        assertThat(bucket.rate(start + 10_000 * MILLISECOND)).isBetween(99L, 101L);
        assertThat(bucket.rate(start + 12_000 * MILLISECOND)).isZero();
    }

    @Test
    void tokenDebtIsRepaidBeforeTheNextRequestPasses() {
        var bucket = new TokenBucket(100, 0);
        bucket.take(400, 0);

        assertThat(bucket.hasToken(2_990 * MILLISECOND)).isFalse();
        assertThat(bucket.hasToken(3_020 * MILLISECOND)).isTrue();
    }
}

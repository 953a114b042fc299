package dev.cetera.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class LessorTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MIN_TTL = 2;

    private final Lessor lessor = new Lessor(MIN_TTL);

    /// Renews a lease for which no other renewal is pending.
    private RenewResult renew(long id, long nowNanos) {
        return lessor.renew(id, nowNanos, Long.MAX_VALUE);
    }

    @Test
    void minTtlIsOneAndAHalfElectionTimeoutsRoundedUp() {
        assertThat(Lessor.minTtlSeconds(10, 100)).isEqualTo(2);
        assertThat(Lessor.minTtlSeconds(7, 100)).isEqualTo(1);
        assertThat(Lessor.minTtlSeconds(11, 100)).isEqualTo(2);
        assertThat(Lessor.minTtlSeconds(50, 1000)).isEqualTo(75);
    }

    @Test
    void shortTtlIsRaisedToMinimum() {
        for (long ttl : new long[] {2, 1, 0, -1, Long.MIN_VALUE}) {
            var id = 100 - Math.max(ttl, -50);
            assertThat(lessor.grant(id, ttl, 0))
                    .isInstanceOfSatisfying(
                            GrantResult.Granted.class,
                            granted -> assertThat(granted.ttlSeconds()).isEqualTo(MIN_TTL));
        }
    }

    @Test
    void grantRejectsDuplicateIdZeroIdAndExcessiveTtl() {
        assertThat(lessor.grant(7, 10, 0)).isInstanceOf(GrantResult.Granted.class);
        assertThat(lessor.grant(7, 20, 0)).isEqualTo(new GrantResult.Refused(Refusal.LEASE_EXISTS));
        assertThat(lessor.grant(8, Lessor.MAX_TTL_SECONDS + 1, 0))
                .isEqualTo(new GrantResult.Refused(Refusal.LEASE_TTL_TOO_LARGE));
        assertThat(lessor.grant(0, 10, 0)).isEqualTo(new GrantResult.Refused(Refusal.LEASE_NOT_FOUND));
        assertThat(lessor.grant(9, Lessor.MAX_TTL_SECONDS, 0)).isInstanceOf(GrantResult.Granted.class);
        assertThat(lessor.grant(-9, 10, 0)).isInstanceOf(GrantResult.Granted.class);
        assertThat(lessor.exists(1)).isFalse();
        assertThat(lessor.timeToLive(1, 0)).isEqualTo(new TimeToLive(1, -1, 0, List.of()));
        assertThat(lessor.size()).isEqualTo(3);
    }

    @Test
    void leaseRowEncodingMatchesEtcd() throws InvalidProtocolBufferException {
        var id = Long.parseUnsignedLong("66f6a20559bc2a09", 16);
        var row = ((GrantResult.Granted) lessor.grant(id, 600, 0)).row();
        assertThat(HexFormat.of().formatHex(row.key())).isEqualTo("66f6a20559bc2a09");
        assertThat(HexFormat.of().formatHex(row.value())).isEqualTo("0889d4f0cdd5c0a8fb6610d804");
        assertThat(row.decode().getTTL()).isEqualTo(600);
    }

    @Test
    void removedLeaseIdCanBeGrantedAgain() {
        lessor.grant(1, 10, 0);
        assertThat(lessor.keys(1)).isEmpty();
        assertThat(lessor.exists(1)).isTrue();
        lessor.remove(1);
        assertThat(lessor.exists(1)).isFalse();
        assertThat(lessor.grant(1, 10, 0)).isInstanceOf(GrantResult.Granted.class);
        assertThat(lessor.keys(1)).isEmpty();
    }

    @Test
    void onlyPrimaryLessorRenewsAndExpiresLeases() {
        lessor.grant(1, 10, 0);
        assertThat(renew(1, 0)).isEqualTo(new RenewResult.NotPrimary());
        assertThat(lessor.expiredAt(Long.MAX_VALUE, 500)).isEmpty();
        assertThat(lessor.timeToLive(1, 5).remainingSeconds()).isEqualTo(9_223_372_036L);

        lessor.promote(0, SECOND);
        assertThat(lessor.timeToLive(1, SECOND / 2).remainingSeconds()).isEqualTo(10);
        assertThat(renew(1, 5 * SECOND)).isEqualTo(new RenewResult.Renewed(10));
        assertThat(lessor.timeToLive(1, 5 * SECOND).remainingSeconds()).isEqualTo(10);
        assertThat(lessor.expiredAt(15 * SECOND - 1, 500)).isEmpty();
        assertThat(lessor.expiredAt(15 * SECOND, 500)).containsExactly(1L);
        assertThat(renew(2, 0)).isEqualTo(new RenewResult.NotFound());

        lessor.demote();
        assertThat(lessor.expiredAt(15 * SECOND, 500)).isEmpty();
        assertThat(renew(1, 0)).isEqualTo(new RenewResult.NotPrimary());
    }

    @Test
    void expiredLeaseIsNotRenewedAndIsListedUntilRevoked() {
        lessor.promote(0, 0);
        lessor.grant(1, 10, 0);
        assertThat(renew(1, 10 * SECOND)).isEqualTo(new RenewResult.Expired());
        assertThat(lessor.expiredAt(11 * SECOND, 500)).containsExactly(1L);
        assertThat(lessor.expiredAt(12 * SECOND, 500)).containsExactly(1L);
        assertThat(lessor.timeToLive(1, 12 * SECOND).remainingSeconds()).isEqualTo(-2);
        lessor.remove(1);
        assertThat(lessor.expiredAt(13 * SECOND, 500)).isEmpty();
        assertThat(renew(1, 13 * SECOND)).isEqualTo(new RenewResult.NotFound());
    }

    @Test
    void renewalReceivedBeforeDeadlineSucceedsAfterIt() {
        lessor.promote(0, 0);
        lessor.grant(1, 10, 0);
        lessor.grant(2, 11, 0);
        assertThat(lessor.deferExpiry(1, 9 * SECOND, 16 * SECOND)).isTrue();
        assertThat(lessor.expiredAt(15 * SECOND, 1)).containsExactly(2L);
        assertThat(renew(1, 15 * SECOND)).isEqualTo(new RenewResult.Renewed(10));
        assertThat(lessor.timeToLive(1, 15 * SECOND).remainingSeconds()).isEqualTo(10);
        assertThat(lessor.deferExpiry(1, 15 * SECOND, 22 * SECOND)).isTrue();
        assertThat(lessor.expiredAt(25 * SECOND, 500)).containsExactly(2L, 1L);
    }

    @Test
    void leaseWithPendingRenewalReportsNoNegativeTtl() {
        lessor.promote(0, 0);
        lessor.grant(1, 10, 0);
        assertThat(lessor.deferExpiry(1, 9 * SECOND, 16 * SECOND)).isTrue();
        assertThat(lessor.timeToLive(1, 12 * SECOND).remainingSeconds()).isEqualTo(0);
        assertThat(lessor.timeToLive(1, 16 * SECOND).remainingSeconds()).isEqualTo(-6);
    }

    @Test
    void unconfirmedRenewalsDoNotKeepLeaseAlive() {
        lessor.promote(0, 0);
        lessor.grant(1, 10, 0);
        for (long nowNanos = 0; nowNanos < 16 * SECOND; nowNanos += SECOND) {
            assertThat(lessor.expiredAt(nowNanos, 500)).isEmpty();
            assertThat(lessor.deferExpiry(1, nowNanos, nowNanos + 7 * SECOND)).isTrue();
        }
        assertThat(lessor.expiredAt(16 * SECOND, 500)).containsExactly(1L);
        assertThat(renew(1, 16 * SECOND)).isEqualTo(new RenewResult.Expired());
        lessor.demote();
        assertThat(lessor.deferExpiry(1, 0, SECOND)).isFalse();
    }

    @Test
    void earlierRenewalKeepsExpiryDeferredForLaterRenewal() {
        lessor.promote(0, 0);
        lessor.grant(1, 2, 0);
        assertThat(lessor.deferExpiry(1, SECOND, 8 * SECOND)).isTrue();
        assertThat(lessor.deferExpiry(1, 3 * SECOND / 2, 9 * SECOND)).isTrue();
        assertThat(lessor.renew(1, 3 * SECOND / 2, 8 * SECOND)).isEqualTo(new RenewResult.Renewed(2));
        assertThat(lessor.expiredAt(5 * SECOND, 500)).isEmpty();
        assertThat(lessor.renew(1, 5 * SECOND, 9 * SECOND)).isEqualTo(new RenewResult.Renewed(2));
        assertThat(lessor.expiredAt(7 * SECOND, 500)).containsExactly(1L);
    }

    /// A renewal may read the clock before the expiry check, and get the lock after it.
    @Test
    void renewalFailsOnceRevocationIsInFlight() {
        lessor.promote(0, 0);
        lessor.grant(1, 10, 0);
        assertThat(lessor.beginRevocations(10 * SECOND, 500)).containsExactly(1L);
        assertThat(lessor.deferExpiry(1, 9 * SECOND, 16 * SECOND)).isTrue();
        assertThat(renew(1, 9 * SECOND)).isEqualTo(new RenewResult.Expired());
        assertThat(lessor.beginRevocations(11 * SECOND, 500)).containsExactly(1L);
        lessor.promote(11 * SECOND, 0);
        assertThat(renew(1, 12 * SECOND)).isEqualTo(new RenewResult.Renewed(10));
    }

    /// Deleting their keys delays every client request that is queued behind the revocations.
    @Test
    void revocationsInFlightAreLimitedByKeyCount() {
        var lessor = new Lessor(MIN_TTL, LeaseLimits.DEFAULTS, new AttachedKeys() {
            @Override
            public long revision() {
                return 1;
            }

            @Override
            public List<byte[]> keys(long lease, long afterRevision, byte[] from, int maxKeys) {
                throw new AssertionError("the expiry check reads no keys");
            }

            @Override
            public long count(long lease) {
                return 20_000;
            }
        });
        lessor.promote(0, 0);
        for (long id = 1; id <= 10; id++) {
            lessor.grant(id, id == 1 ? 9 : 10, 0);
        }
        // The earliest lease has a pending renewal, so others are revoked before it.
        assertThat(lessor.deferExpiry(1, 0, 11 * SECOND)).isTrue();
        assertThat(lessor.beginRevocations(10 * SECOND, 500)).containsExactly(2L, 3L, 4L);
        assertThat(lessor.beginRevocations(11 * SECOND, 500)).containsExactly(2L, 3L, 4L);
        lessor.remove(3);
        assertThat(lessor.beginRevocations(11 * SECOND, 500)).containsExactly(1L, 2L, 4L);
    }

    @Test
    void expiryScanIsBoundedDespitePendingRenewals() {
        lessor.promote(0, 0);
        for (long id = 1; id <= LeaseExpiryHeap.MAX_VISITS_PER_LEASE; id++) {
            lessor.grant(id, 10, 0);
            assertThat(lessor.deferExpiry(id, 0, 16 * SECOND)).isTrue();
        }
        lessor.grant(100, 11, 0);
        assertThat(lessor.expiredAt(11 * SECOND, 1)).isEmpty();
        assertThat(lessor.expiredAt(11 * SECOND, 2)).containsExactly(100L);
        assertThat(lessor.expiredAt(16 * SECOND, 1)).containsExactly(1L);
    }

    @Test
    void maxTtlDoesNotOverflowDeadline() {
        lessor.promote(0, 0);
        lessor.grant(1, Lessor.MAX_TTL_SECONDS, Long.MAX_VALUE / 2);
        assertThat(lessor.expiredAt(Long.MAX_VALUE / 2 + 1, 500)).isEmpty();
        assertThat(renew(1, Long.MAX_VALUE / 2)).isEqualTo(new RenewResult.Renewed(Lessor.MAX_TTL_SECONDS));
    }

    @Test
    void restoreKeepsTtlsAndDemotesLessor() throws IOException {
        var rows = new ArrayList<LeaseRow>();
        for (long id = 1; id <= 3; id++) {
            rows.add(((GrantResult.Granted) lessor.grant(id, 100 * id, 0)).row());
        }
        rows.add(LeaseRow.of(4, 1));
        lessor.promote(0, 0);
        lessor.grant(5, 10, 0);

        lessor.restore(visitor -> rows.forEach(row -> visitor.accept(row.key(), row.value())));
        assertThat(lessor.isPrimary()).isFalse();
        assertThat(lessor.list()).containsExactly(1L, 2L, 3L, 4L);
        assertThat(lessor.timeToLive(3, 0).grantedSeconds()).isEqualTo(300);
        assertThat(lessor.timeToLive(4, 0).grantedSeconds()).isEqualTo(MIN_TTL);
    }

    @Test
    void aMalformedRowIsReported() {
        var wrongKeyRow = new LeaseRow(LeaseRow.key(3), LeaseRow.of(2, 10).value());
        var truncatedRow = new LeaseRow(LeaseRow.key(2), new byte[] {8});
        for (var row : List.of(wrongKeyRow, truncatedRow)) {
            Lessor.Rows rows = visitor -> visitor.accept(row.key(), row.value());
            assertThatThrownBy(() -> Lessor.check(rows)).isInstanceOf(InvalidProtocolBufferException.class);
            assertThatThrownBy(() -> lessor.restore(rows)).isInstanceOf(InvalidProtocolBufferException.class);
        }
    }

    @Test
    void promoteSpreadsExpiriesToRevokeRate() {
        for (long id = 1; id <= 5_000; id++) {
            lessor.grant(id, id % 3 == 0 ? 60 : 61, 0);
        }
        lessor.promote(0, SECOND);
        // Counts per half second, so that windows that straddle a full second are checked too.
        int previousTotal = 0;
        int previousHalfSecondCount = 0;
        for (long halfSecond = 0; halfSecond < 150; halfSecond++) {
            int expiredTotal = lessor.expiredAt(halfSecond * SECOND / 2, 10_000).size();
            int halfSecondCount = expiredTotal - previousTotal;
            assertThat(halfSecondCount + previousHalfSecondCount)
                    .isLessThanOrEqualTo(LeaseLimits.DEFAULTS.maxExpiriesPerSecond());
            previousTotal = expiredTotal;
            previousHalfSecondCount = halfSecondCount;
        }
        assertThat(previousTotal).isEqualTo(5_000);
        assertThat(lessor.expiredAt(61 * SECOND - 1, 10)).isEmpty();
        assertThat(lessor.expiredAt(61 * SECOND, 10)).hasSize(10);
        assertThat(lessor.expiredAt(62 * SECOND - 1, 10_000)).allMatch(id -> id % 3 == 0);
        assertThat(lessor.expiredAt(68 * SECOND, 10_000)).hasSize(5_000);
    }

    @Test
    void expiriesAreNotSpreadBelowThreshold() {
        for (long id = 1; id < LeaseLimits.DEFAULTS.spreadThreshold(); id++) {
            lessor.grant(id, 60, 0);
        }
        lessor.promote(0, 0);
        assertThat(lessor.expiredAt(60 * SECOND - 1, 10_000)).isEmpty();
        assertThat(lessor.expiredAt(60 * SECOND, 10_000)).hasSize(LeaseLimits.DEFAULTS.spreadThreshold() - 1);
        assertThat(lessor.expiredAt(60 * SECOND, Lessor.EXPIRED_PER_CHECK)).hasSize(500);
    }

    @Test
    void randomCallsAgreeWithReferenceLessor() {
        for (long seed : Seeds.range(0, 3_000)) {
            var random = new Random(seed);
            var actual = new Lessor(MIN_TTL);
            var reference = new ReferenceLessor(MIN_TTL);
            long nowNanos = random.nextInt(1000) * SECOND;
            for (int step = 0; step < 60; step++) {
                nowNanos += random.nextInt(3) * SECOND / 2;
                var context = "seed " + seed + ", step " + step;
                long id = random.nextInt(12) - 3L;
                switch (random.nextInt(10)) {
                    case 0, 1 -> {
                        long ttl = random.nextInt(15) - 2L;
                        assertThat(actual.grant(id, ttl, nowNanos) instanceof GrantResult.Granted)
                                .as(context)
                                .isEqualTo(reference.grant(id, ttl, nowNanos));
                    }
                    case 2 -> {
                        actual.remove(id);
                        reference.remove(id);
                    }
                    case 3, 4, 5, 6 -> {
                        long untilNanos = nowNanos + random.nextInt(8) * SECOND;
                        assertThat(actual.renew(id, nowNanos, untilNanos))
                                .as(context)
                                .isEqualTo(reference.renew(id, nowNanos, untilNanos));
                    }
                    case 7 -> {
                        actual.promote(nowNanos, SECOND);
                        reference.promote(nowNanos, SECOND);
                    }
                    case 8 -> {
                        long untilNanos = nowNanos + random.nextInt(8) * SECOND;
                        assertThat(actual.deferExpiry(id, nowNanos, untilNanos))
                                .as(context)
                                .isEqualTo(reference.deferExpiry(id, nowNanos, untilNanos));
                    }
                    default -> {
                        if (random.nextInt(3) == 0) {
                            actual.demote();
                            reference.demote();
                        }
                    }
                }
                int limit = 1 + random.nextInt(5);
                assertThat(actual.expiredAt(nowNanos, limit))
                        .as(context)
                        .isEqualTo(reference.expiredAt(nowNanos, limit));
                assertThat(actual.list()).as(context).isEqualTo(reference.list());
                assertThat(actual.timeToLive(id, nowNanos)).as(context).isEqualTo(reference.timeToLive(id, nowNanos));
            }
        }
    }

    @Test
    void millionLeasesAreGrantedRenewedAndExpired() {
        lessor.promote(0, 0);
        int count = 1_000_000;
        for (int id = 1; id <= count; id++) {
            lessor.grant(id, 60 + id % 40, 0);
        }
        var random = new Random(1);
        for (int i = 0; i < count; i++) {
            lessor.renew(1 + random.nextInt(count), i * 1_000L, Long.MAX_VALUE);
        }
        assertThat(lessor.expiredAt(60 * SECOND, 500)).hasSize(500);
        lessor.demote();
        lessor.promote(0, 0);
        assertThat(lessor.list()).hasSize(count);
        assertThat(lessor.expiredAt(60 * SECOND, 5_000)).hasSize(LeaseLimits.DEFAULTS.maxExpiriesPerSecond());
    }
}

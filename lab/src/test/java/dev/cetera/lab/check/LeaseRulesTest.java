package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.grant;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.revoke;
import static dev.cetera.lab.check.HistoryBuilder.watchAll;
import static dev.cetera.lab.check.RandomHistory.SECOND;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class LeaseRulesTest {
    private static final TimeTolerance STRICT = new TimeTolerance(0, SECOND, List.of());

    /// No member ever lags.
    private static final TimeTolerance NO_LAG = TimeTolerance.stableSince(-10 * SECOND, 0, SECOND);

    /// Lease 7 of ten seconds with key a.
    private final HistoryBuilder historyBuilder = new HistoryBuilder()
            .apply(grant(7, 10))
            .apply(put("a", "1").setLease(7).build());

    private void assertValid(TimeTolerance timeTolerance) {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), timeTolerance))
                .doesNotThrowAnyException();
    }

    private void assertViolation(TimeTolerance timeTolerance) {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), timeTolerance))
                .satisfies(violation -> assertThat(violation.guarantee())
                        .as(violation.getMessage())
                        .isEqualTo("LeaseRules"));
    }

    @Test
    void expiryAfterTheTtlIsValid() {
        historyBuilder.pause(10 * SECOND).expireLease(7).apply(get("a"));
        assertValid(STRICT);
    }

    @Test
    void expiryBeforeTheTtlIsAViolation() {
        historyBuilder.pause(8 * SECOND).expireLease(7).apply(get("a"));
        assertViolation(STRICT);
    }

    @Test
    void unobservedRevisionMayBeTheExpiryOfADueLease() {
        historyBuilder.apply(grant(9, 2)).apply(put("b", "1").setLease(9).build());
        historyBuilder
                .pause(3 * SECOND)
                .expireLease(9)
                .apply(put("a", "2").build())
                .apply(put("b", "2").build());
        assertValid(STRICT);
    }

    @Test
    void revisionExplainedOnlyByAnEarlyExpiryIsAViolation() {
        historyBuilder.apply(grant(9, 10)).apply(put("b", "1").setLease(9).build());
        historyBuilder
                .pause(3 * SECOND)
                .expireLease(9)
                .apply(put("a", "2").build())
                .apply(put("b", "2").build());
        assertViolation(STRICT);
    }

    @Test
    void earlyExpiryIsValidOnlyWithinTheClockDrift() {
        historyBuilder.pause(9 * SECOND).expireLease(7).apply(get("a"));
        assertValid(new TimeTolerance(0.2, SECOND, List.of()));
        assertViolation(new TimeTolerance(0.01, SECOND, List.of()));
    }

    @Test
    void expiryBeforeTheRenewedTtlIsAViolation() {
        historyBuilder
                .pause(6 * SECOND)
                .renewLease(7, 10)
                .pause(6 * SECOND)
                .expireLease(7)
                .apply(get("a"));
        assertViolation(STRICT);
    }

    @Test
    void earlyExpiryOfALeaseWithoutKeysIsAViolation() {
        historyBuilder.apply(grant(8, 10)).pause(SECOND).renewLease(8, 0);
        assertViolation(STRICT);
    }

    @Test
    void revokedLeaseMayEndBeforeItsTtl() {
        historyBuilder.pause(SECOND).apply(revoke(7)).apply(get("a")).renewLease(7, 0);
        assertValid(STRICT);
    }

    @Test
    void revokeWithUnknownOutcomeMayHaveEndedTheLease() {
        historyBuilder.pause(SECOND).applyWithoutResponse(revoke(7)).apply(get("a"));
        assertValid(STRICT);
    }

    @Test
    void leaseOutlivingItsTtlIsAViolation() {
        historyBuilder.pause(12 * SECOND).apply(get("a"));
        assertViolation(STRICT);
    }

    @Test
    void overdueLeaseAtTheEndOfASettledHistoryIsAViolation() {
        historyBuilder.watch(watchAll(2), historyBuilder.created(), historyBuilder.events(2));
        historyBuilder.pause(12 * SECOND).apply(get("b")).settled();
        assertViolation(STRICT);
    }

    @Test
    void keepAliveExtendsTheLease() {
        historyBuilder.pause(6 * SECOND).renewLease(7, 10).pause(9 * SECOND).apply(get("a"));
        assertValid(STRICT);
    }

    @Test
    void keepAliveWithUnknownOutcomeMayHaveExtendedTheLease() {
        historyBuilder
                .pause(6 * SECOND)
                .dropRequest(LeaseKeepAliveRequest.newBuilder().setID(7).build())
                .pause(9 * SECOND)
                .apply(get("a"));
        assertValid(STRICT);
    }

    @Test
    void leaderChangeExtendsTheLease() {
        historyBuilder.pause(12 * SECOND).apply(get("a"));
        assertValid(new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(5 * SECOND, 6 * SECOND))));
        assertValid(TimeTolerance.stableSince(5 * SECOND, 0, SECOND));
        assertViolation(TimeTolerance.stableSince(-SECOND, 0, SECOND));
    }

    @Test
    void leaderChangeAfterTheDeadlineDoesNotExtendTheLease() {
        historyBuilder.pause(15 * SECOND).apply(get("a"));
        assertViolation(
                new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(13 * SECOND, 13 * SECOND))));
    }

    @Test
    void keepAliveSucceedingAfterExpiryIsAViolation() {
        historyBuilder.pause(10 * SECOND).expireLease(7).apply(get("a")).renewLease(7, 10);
        assertViolation(STRICT);
    }

    @Test
    void keepAliveSucceedingAfterRevokeIsAViolation() {
        historyBuilder.apply(revoke(7)).renewLease(7, 10);
        assertViolation(STRICT);
    }

    @Test
    void revokedLeaseIdMayBeGrantedAgain() {
        historyBuilder.apply(revoke(7)).apply(grant(7, 5)).renewLease(7, 5);
        assertValid(STRICT);
    }

    @Test
    void pendingExpiryMayRevokeTheRegrantedLease() {
        historyBuilder
                .pause(10 * SECOND)
                .apply(revoke(7))
                .apply(grant(7, 5))
                .apply(put("a", "2").setLease(7).build());
        historyBuilder.expireLease(7).apply(get("a"));
        assertValid(STRICT);
    }

    @Test
    void pendingExpiryCannotRevokeTheRegrantedLeaseMuchLater() {
        historyBuilder
                .pause(10 * SECOND)
                .apply(revoke(7))
                .apply(grant(7, 5))
                .apply(put("a", "2").setLease(7).build());
        historyBuilder.pause(2 * SECOND).apply(get("a")).expireLease(7).apply(get("a"));
        assertViolation(STRICT);
    }

    @Test
    void unexpiredEarlierGrantDoesNotExcuseAnEarlyExpiry() {
        historyBuilder
                .pause(8 * SECOND)
                .apply(revoke(7))
                .apply(grant(7, 5))
                .apply(put("a", "2").setLease(7).build());
        historyBuilder.expireLease(7).apply(get("a"));
        assertViolation(STRICT);
    }

    @Test
    void keepAliveSentBeforeARevokeMayReturnAfterIt() {
        historyBuilder.renewLease(7, 10).apply(revoke(7));
        var history = historyBuilder.history();
        var renewal = history.operations().get(2);
        var lateRenewal = CorruptedHistory.withTimes(renewal, renewal.startNanos(), historyBuilder.now());
        assertThatCode(() -> Checks.checkOnce(CorruptedHistory.withOperation(history, lateRenewal), STRICT))
                .doesNotThrowAnyException();
    }

    @Test
    void leaseExistsErrorIsValidIfItOverlapsTheRegrant() {
        historyBuilder.apply(grant(9, 2)).pause(5 * SECOND).expireLease(9);
        long earlierTime = historyBuilder.now();
        historyBuilder.pause(SECOND).apply(grant(9, 2)).apply(grant(9, 2));
        var history = historyBuilder.history();
        var rejectedGrant = history.operations().getLast();
        assertThat(rejectedGrant.outcome()).isInstanceOf(Outcome.Rejected.class);
        assertThatCode(() -> Checks.checkOnce(
                        CorruptedHistory.withOperation(
                                history,
                                CorruptedHistory.withTimes(rejectedGrant, earlierTime, rejectedGrant.endNanos())),
                        STRICT))
                .doesNotThrowAnyException();
        var tooEarly = CorruptedHistory.withOperation(
                history, CorruptedHistory.withTimes(rejectedGrant, earlierTime, earlierTime + 1));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(tooEarly, STRICT))
                .withMessageContaining("it outlived its TTL");
    }

    @Test
    void keepAliveReturningAnotherTtlIsAViolation() {
        historyBuilder.renewLease(7, 11);
        assertViolation(STRICT);
    }

    @Test
    void keepAliveResponseWithAnotherLeaseIdIsAViolation() {
        historyBuilder.respondWith(
                LeaseKeepAliveRequest.newBuilder().setID(7).build(),
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(RandomHistory.header(2))
                        .setID(8)
                        .setTTL(10)
                        .build());
        assertViolation(STRICT);
    }

    private HistoryBuilder addTimeToLive(LeaseTimeToLiveResponse.Builder response) {
        return historyBuilder.respondWith(
                timeToLiveWithKeysRequest(7),
                response.setHeader(RandomHistory.header(2)).setID(7).build());
    }

    @Test
    void timeToLiveMustListTheAttachedKeys() {
        addTimeToLive(
                LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(bytes("a")));
        assertValid(STRICT);
        addTimeToLive(
                LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(bytes("b")));
        assertViolation(STRICT);
    }

    @Test
    void timeToLiveKeysMayBeNewerThanTheHeaderRevision() {
        historyBuilder
                .apply(put("b", "1").setLease(7).build())
                .apply(put("a", "2").build());
        addTimeToLive(
                LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(bytes("b")));
        assertValid(STRICT);
    }

    @Test
    void timeToLiveListingAKeyAttachedLaterIsAViolation() {
        addTimeToLive(LeaseTimeToLiveResponse.newBuilder()
                        .setTTL(9)
                        .setGrantedTTL(10)
                        .addKeys(bytes("a"))
                        .addKeys(bytes("b")))
                .apply(put("b", "1").setLease(7).build());
        assertViolation(STRICT);
    }

    @Test
    void remainingTtlAboveTheGrantedTtlIsAViolation() {
        addTimeToLive(LeaseTimeToLiveResponse.newBuilder()
                .setTTL(19)
                .setGrantedTTL(10)
                .addKeys(bytes("a")));
        assertViolation(STRICT);
    }

    @Test
    void tooLowRemainingTtlIsAViolationIfNoMemberLags() {
        historyBuilder.pause(2 * SECOND);
        addTimeToLive(
                LeaseTimeToLiveResponse.newBuilder().setTTL(7).setGrantedTTL(10).addKeys(bytes("a")));
        assertValid(NO_LAG);
        addTimeToLive(
                LeaseTimeToLiveResponse.newBuilder().setTTL(3).setGrantedTTL(10).addKeys(bytes("a")));
        assertValid(STRICT);
        assertViolation(NO_LAG);
    }

    @Test
    void expiredLeaseWithKeysIsAViolation() {
        addTimeToLive(LeaseTimeToLiveResponse.newBuilder().setTTL(-1).addKeys(bytes("a")));
        assertViolation(STRICT);
    }

    @Test
    void listingANeverGrantedLeaseIsAViolation() {
        historyBuilder.respondWith(
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.newBuilder()
                        .setHeader(RandomHistory.header(2))
                        .addLeases(LeaseStatus.newBuilder().setID(9))
                        .build());
        assertViolation(STRICT);
    }

    private void addLeaseList(long... leases) {
        var response = LeaseLeasesResponse.newBuilder().setHeader(RandomHistory.header(2));
        for (long lease : leases) {
            response.addLeases(LeaseStatus.newBuilder().setID(lease));
        }
        historyBuilder.respondWith(LeaseLeasesRequest.getDefaultInstance(), response.build());
    }

    @Test
    void unlistedLiveLeaseIsAViolationIfNoMemberLags() {
        historyBuilder.pause(2 * SECOND);
        addLeaseList(7);
        assertValid(NO_LAG);
        addLeaseList();
        assertValid(STRICT);
        assertViolation(NO_LAG);
    }

    @Test
    void possiblyExpiredLeaseNeedNotBeListed() {
        historyBuilder.pause(10 * SECOND);
        addLeaseList();
        assertValid(NO_LAG);
    }

    @Test
    void unboundedElectionWindowDoesNotOverflow() {
        assertThat(historyBuilder.history().operations()).allMatch(operation -> operation.endNanos() < Operation.NEVER);
        historyBuilder.pause(12 * SECOND).apply(get("a"));
        assertValid(new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(0, Long.MAX_VALUE))));
    }
}

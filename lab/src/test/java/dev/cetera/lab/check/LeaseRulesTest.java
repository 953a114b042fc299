package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.all;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.grant;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.revoke;
import static dev.cetera.lab.check.RandomHistory.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseLeasesRequest;
import dev.cetera.api.etcdserverpb.LeaseLeasesResponse;
import dev.cetera.api.etcdserverpb.LeaseStatus;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaseRulesTest {
    private static final TimeTolerance STRICT = new TimeTolerance(0, SECOND, List.of());

    /// No member ever lags.
    private static final TimeTolerance CALM = TimeTolerance.calmSince(-10 * SECOND, 0, SECOND);

    /// Lease 7 of ten seconds with key a.
    private final HistoryBuilder historyBuilder = new HistoryBuilder()
            .does(grant(7, 10))
            .does(put("a", "1").setLease(7).build());

    private void isRight(TimeTolerance timeTolerance) {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), timeTolerance))
                .doesNotThrowAnyException();
    }

    private void breaks(TimeTolerance timeTolerance) {
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), timeTolerance))
                .satisfies(violation -> assertThat(violation.guarantee())
                        .as(violation.getMessage())
                        .isEqualTo("LeaseRules"));
    }

    @Test
    void aLeaseEndsWhenItsTimeIsOver() {
        historyBuilder.pause(10 * SECOND).endsLease(7).does(get("a"));
        isRight(STRICT);
    }

    @Test
    void aLeaseThatEndsTooEarlyIsNoticed() {
        historyBuilder.pause(8 * SECOND).endsLease(7).does(get("a"));
        breaks(STRICT);
    }

    @Test
    void aRevisionThatNobodySawIsTheEndOfALeaseThatMayEnd() {
        historyBuilder.does(grant(9, 2)).does(put("b", "1").setLease(9).build());
        historyBuilder
                .pause(3 * SECOND)
                .endsLease(9)
                .does(put("a", "2").build())
                .does(put("b", "2").build());
        isRight(STRICT);
    }

    @Test
    void aRevisionThatCanOnlyBeTheEndOfALeaseThatMayNotEndIsNoticed() {
        historyBuilder.does(grant(9, 10)).does(put("b", "1").setLease(9).build());
        historyBuilder
                .pause(3 * SECOND)
                .endsLease(9)
                .does(put("a", "2").build())
                .does(put("b", "2").build());
        breaks(STRICT);
    }

    @Test
    void aSlowClockMayEndItABitEarly() {
        historyBuilder.pause(9 * SECOND).endsLease(7).does(get("a"));
        isRight(new TimeTolerance(0.2, SECOND, List.of()));
        breaks(new TimeTolerance(0.01, SECOND, List.of()));
    }

    @Test
    void aLeaseThatEndsTooEarlyAfterARenewalIsNoticed() {
        historyBuilder
                .pause(6 * SECOND)
                .renews(7, 10)
                .pause(6 * SECOND)
                .endsLease(7)
                .does(get("a"));
        breaks(STRICT);
    }

    @Test
    void aLeaseWithoutKeysThatEndsTooEarlyIsNoticed() {
        historyBuilder.does(grant(8, 10)).pause(SECOND).renews(8, 0);
        breaks(STRICT);
    }

    @Test
    void whoRevokesALeaseMayEndItEarly() {
        historyBuilder.pause(SECOND).does(revoke(7)).does(get("a")).renews(7, 0);
        isRight(STRICT);
    }

    @Test
    void aRevocationOfUnknownOutcomeMayHaveEndedIt() {
        historyBuilder.pause(SECOND).doesUnseen(revoke(7)).does(get("a"));
        isRight(STRICT);
    }

    @Test
    void aLeaseThatLivesOnIsNoticed() {
        historyBuilder.pause(12 * SECOND).does(get("a"));
        breaks(STRICT);
    }

    @Test
    void aLeaseThatLivesOnIsNoticedInTheEnd() {
        historyBuilder.watch(all(2), historyBuilder.created(), historyBuilder.events(2));
        historyBuilder.pause(12 * SECOND).does(get("b")).settled();
        breaks(STRICT);
    }

    @Test
    void aRenewalProlongsIt() {
        historyBuilder.pause(6 * SECOND).renews(7, 10).pause(9 * SECOND).does(get("a"));
        isRight(STRICT);
    }

    @Test
    void aRenewalOfUnknownOutcomeMayHaveProlongedIt() {
        historyBuilder
                .pause(6 * SECOND)
                .loses(LeaseKeepAliveRequest.newBuilder().setID(7).build())
                .pause(9 * SECOND)
                .does(get("a"));
        isRight(STRICT);
    }

    @Test
    void aNewLeaderProlongsIt() {
        historyBuilder.pause(12 * SECOND).does(get("a"));
        isRight(new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(5 * SECOND, 6 * SECOND))));
        isRight(TimeTolerance.calmSince(5 * SECOND, 0, SECOND));
        breaks(TimeTolerance.calmSince(-SECOND, 0, SECOND));
    }

    @Test
    void aLeaderThatComesAfterTheEndProlongsNothing() {
        historyBuilder.pause(15 * SECOND).does(get("a"));
        breaks(new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(13 * SECOND, 13 * SECOND))));
    }

    @Test
    void aRenewalAfterTheEndIsNoticed() {
        historyBuilder.pause(10 * SECOND).endsLease(7).does(get("a")).renews(7, 10);
        breaks(STRICT);
    }

    @Test
    void aRenewalAfterARevocationIsNoticed() {
        historyBuilder.does(revoke(7)).renews(7, 10);
        breaks(STRICT);
    }

    @Test
    void aLeaseMayBeGrantedAnew() {
        historyBuilder.does(revoke(7)).does(grant(7, 5)).renews(7, 5);
        isRight(STRICT);
    }

    @Test
    void aRevocationForALifeThatWasOverMayEndTheNext() {
        historyBuilder
                .pause(10 * SECOND)
                .does(revoke(7))
                .does(grant(7, 5))
                .does(put("a", "2").setLease(7).build());
        historyBuilder.endsLease(7).does(get("a"));
        isRight(STRICT);
    }

    @Test
    void aRevocationForALifeThatWasOverComesSoonOrNotAtAll() {
        historyBuilder
                .pause(10 * SECOND)
                .does(revoke(7))
                .does(grant(7, 5))
                .does(put("a", "2").setLease(7).build());
        historyBuilder.pause(2 * SECOND).does(get("a")).endsLease(7).does(get("a"));
        breaks(STRICT);
    }

    @Test
    void aLifeThatWasNotOverIsNoReasonToEndTheNext() {
        historyBuilder
                .pause(8 * SECOND)
                .does(revoke(7))
                .does(grant(7, 5))
                .does(put("a", "2").setLease(7).build());
        historyBuilder.endsLease(7).does(get("a"));
        breaks(STRICT);
    }

    @Test
    void aRenewalThatWasCalledBeforeTheEndMayBeToldAfterIt() {
        historyBuilder.renews(7, 10).does(revoke(7));
        var history = historyBuilder.history();
        var renewal = history.operations().get(2);
        var late = CorruptedHistory.at(renewal, renewal.called(), historyBuilder.now());
        assertThatCode(() -> Checks.checkOnce(CorruptedHistory.operation(history, late), STRICT))
                .doesNotThrowAnyException();
    }

    @Test
    void whoMeetsALeaseThatWasGrantedAnewMayHaveAskedBefore() {
        historyBuilder.does(grant(9, 2)).pause(5 * SECOND).endsLease(9);
        long before = historyBuilder.now();
        historyBuilder.pause(SECOND).does(grant(9, 2)).does(grant(9, 2));
        var history = historyBuilder.history();
        var refused = history.operations().getLast();
        assertThat(refused.outcome()).isInstanceOf(Outcome.Refused.class);
        assertThatCode(() -> Checks.checkOnce(
                        CorruptedHistory.operation(history, CorruptedHistory.at(refused, before, refused.ended())),
                        STRICT))
                .doesNotThrowAnyException();
        var tooEarly = CorruptedHistory.operation(history, CorruptedHistory.at(refused, before, before + 1));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(tooEarly, STRICT))
                .withMessageContaining("it outlived its TTL");
    }

    @Test
    void aTimeThatWasNotGrantedIsNoticed() {
        historyBuilder.renews(7, 11);
        breaks(STRICT);
    }

    @Test
    void anAnswerForAnotherLeaseIsNoticed() {
        historyBuilder.claims(
                LeaseKeepAliveRequest.newBuilder().setID(7).build(),
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(RandomHistory.header(2))
                        .setID(8)
                        .setTTL(10)
                        .build());
        breaks(STRICT);
    }

    private HistoryBuilder asks(LeaseTimeToLiveResponse.Builder response) {
        return historyBuilder.claims(
                LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build(),
                response.setHeader(RandomHistory.header(2)).setID(7).build());
    }

    @Test
    void theKeysOfALeaseAreThoseThatWereAttached() {
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("a")));
        isRight(STRICT);
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("b")));
        breaks(STRICT);
    }

    @Test
    void theLeaderThatNamesTheKeysMayBeAheadOfTheMemberThatIsAsked() {
        historyBuilder
                .does(put("b", "1").setLease(7).build())
                .does(put("a", "2").build());
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(9).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("b")));
        isRight(STRICT);
    }

    @Test
    void keysThatAreAttachedOnlyLaterAreNoticed() {
        asks(LeaseTimeToLiveResponse.newBuilder()
                        .setTTL(9)
                        .setGrantedTTL(10)
                        .addKeys(HistoryBuilder.bytes("a"))
                        .addKeys(HistoryBuilder.bytes("b")))
                .does(put("b", "1").setLease(7).build());
        breaks(STRICT);
    }

    @Test
    void moreTimeThanWasGrantedIsNoticed() {
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(19).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("a")));
        breaks(STRICT);
    }

    @Test
    void lessTimeThanThereMustBeIsNoticedWhileNobodyLags() {
        historyBuilder.pause(2 * SECOND);
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(7).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("a")));
        isRight(CALM);
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(3).setGrantedTTL(10).addKeys(HistoryBuilder.bytes("a")));
        isRight(STRICT);
        breaks(CALM);
    }

    @Test
    void aLeaseThatIsGoneHasNoKeys() {
        asks(LeaseTimeToLiveResponse.newBuilder().setTTL(-1).addKeys(HistoryBuilder.bytes("a")));
        breaks(STRICT);
    }

    @Test
    void aLeaseThatNobodyAskedForIsNoticed() {
        historyBuilder.claims(
                LeaseLeasesRequest.getDefaultInstance(),
                LeaseLeasesResponse.newBuilder()
                        .setHeader(RandomHistory.header(2))
                        .addLeases(LeaseStatus.newBuilder().setID(9))
                        .build());
        breaks(STRICT);
    }

    private void lists(long... leases) {
        var response = LeaseLeasesResponse.newBuilder().setHeader(RandomHistory.header(2));
        for (long lease : leases) {
            response.addLeases(LeaseStatus.newBuilder().setID(lease));
        }
        historyBuilder.claims(LeaseLeasesRequest.getDefaultInstance(), response.build());
    }

    @Test
    void aLeaseThatIsMissingInAListIsNoticedWhileNobodyLags() {
        historyBuilder.pause(2 * SECOND);
        lists(7);
        isRight(CALM);
        lists();
        isRight(STRICT);
        breaks(CALM);
    }

    @Test
    void aLeaseThatMayHaveEndedNeedsNotBeListed() {
        historyBuilder.pause(10 * SECOND);
        lists();
        isRight(CALM);
    }

    @Test
    void timesAreNeverAfterTheEndOfTime() {
        assertThat(historyBuilder.history().operations()).allMatch(operation -> operation.ended() < Operation.NEVER);
        historyBuilder.pause(12 * SECOND).does(get("a"));
        isRight(new TimeTolerance(0, SECOND, List.of(new TimeTolerance.ElectionWindow(0, Long.MAX_VALUE))));
    }
}

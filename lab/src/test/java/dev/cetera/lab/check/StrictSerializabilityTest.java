package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.compact;
import static dev.cetera.lab.check.HistoryBuilder.delete;
import static dev.cetera.lab.check.HistoryBuilder.deleteAll;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.grant;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.revoke;
import static dev.cetera.lab.check.HistoryBuilder.watchAll;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class StrictSerializabilityTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 1_500);

    private final HistoryBuilder historyBuilder = new HistoryBuilder();

    // Random histories

    @Test
    void randomValidHistoriesPass() {
        for (long seed : Seeds.range(0, SEEDS)) {
            check(RandomHistory.Profile.SMALL, seed);
            if (seed % 10 == 0) {
                check(RandomHistory.Profile.MEDIUM, seed);
            }
        }
    }

    @Test
    void aLongHistoryOfManyClientsIsDecided() {
        check(RandomHistory.Profile.LARGE, 1);
    }

    private static void check(RandomHistory.Profile profile, long seed) {
        var history = RandomHistory.history(profile, seed);
        try {
            assertThat(Checks.checkOnce(history, RandomHistory.TOLERANCE).undecided())
                    .isNull();
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed + " of " + profile + ": " + e.getMessage(), e);
        }
    }

    /// Uses valid histories, and copies with a response, a revision or a time changed.
    @Test
    void searchAgreesWithBruteForce() {
        int validCount = 0;
        int invalidCount = 0;
        for (long seed : Seeds.range(0, 3L * SEEDS)) {
            var random = new Random(seed);
            var history =
                    withOnlyOrderedOperations(RandomHistory.history(new RandomHistory.Profile(3, 9, 2, 0, 4), seed));
            for (int i = 0; i < 1 + random.nextInt(2); i++) {
                history = random.nextInt(3) == 0 ? history : mutate(history, random);
            }
            boolean expected = BruteForceSearch.hasOrder(history);
            boolean actual = hasOrder(history);
            validCount += expected ? 1 : 0;
            invalidCount += expected ? 0 : 1;
            assertThat(actual).as("seed %d: %s", seed, Transcript.of(history)).isEqualTo(expected);
        }
        assertThat(validCount).isGreaterThan(SEEDS / 4);
        assertThat(invalidCount).isGreaterThan(SEEDS / 4);
    }

    private static boolean hasOrder(History history) {
        try {
            assertThat(StrictSerializability.check(history).isDecided()).isTrue();
            return true;
        } catch (Violation e) {
            return false;
        }
    }

    /// Keeps only the linearizable operations.
    private static History withOnlyOrderedOperations(History history) {
        return CorruptedHistory.withOperations(
                history,
                operations -> operations.stream()
                        .filter(operation -> isOrdered(operation))
                        .toList());
    }

    private static boolean isOrdered(Operation operation) {
        return switch (operation.request()) {
            case RangeRequest range -> !range.getSerializable();
            case PutRequest _, TxnRequest _, LeaseGrantRequest _, LeaseRevokeRequest _ -> true;
            default -> Call.of(operation) != null;
        };
    }

    private static History mutate(History history, Random random) {
        var operations = new ArrayList<>(history.operations());
        if (operations.isEmpty()) {
            return history;
        }
        int index = random.nextInt(operations.size());
        var operation = operations.get(index);
        var other = operations.get(random.nextInt(operations.size()));
        long shift = (random.nextInt(41) - 20) * RandomHistory.MILLISECOND;
        boolean isSameKind = other.request().getClass() == operation.request().getClass();
        Operation changed = switch (random.nextInt(4)) {
            case 0 -> isSameKind ? CorruptedHistory.withOutcome(operation, other.outcome()) : operation;
            case 1 ->
                CorruptedHistory.withOutcome(
                        operation, shiftRevision(operation.outcome(), random.nextBoolean() ? 1 : -1));
            case 2 ->
                operation.endNanos() == Operation.NEVER
                        ? operation
                        : CorruptedHistory.withTimes(
                                operation, operation.startNanos() + shift, operation.endNanos() + shift);
            default -> CorruptedHistory.withOutcome(operation, new Outcome.Unknown("twisted"));
        };
        operations.set(index, changed);
        return CorruptedHistory.withOperations(history, _ -> operations);
    }

    private static Outcome shiftRevision(Outcome outcome, long delta) {
        if (!(outcome instanceof Outcome.Succeeded(var response))) {
            return outcome;
        }
        var header = Requests.header(response);
        var field = response.getDescriptorForType().findFieldByName("header");
        return new Outcome.Succeeded(response.toBuilder()
                .setField(
                        field,
                        header.toBuilder()
                                .setRevision(Math.max(1, header.getRevision() + delta))
                                .build())
                .build());
    }

    // Injected violations

    private void assertValid() {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE))
                .doesNotThrowAnyException();
    }

    private Violation assertViolation() {
        return assertViolation(historyBuilder.history());
    }

    private static Violation assertViolation(History history) {
        var caught = new ArrayList<Violation>();
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(history, RandomHistory.TOLERANCE))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"))
                .satisfies(caught::add);
        return caught.getFirst();
    }

    @Test
    void lostWriteIsAViolation() {
        var earlierState = historyBuilder.state();
        historyBuilder.apply(put("a", "1").build()).respondAsOf(earlierState, get("a"));
        assertViolation();
    }

    @Test
    void writeLostBeforeALaterWriteIsAViolation() {
        historyBuilder.apply(put("a", "1").build()).apply(get("a"));
        var earlierState = historyBuilder.state();
        historyBuilder
                .apply(put("a", "2").build())
                .respondAsOf(earlierState, put("b", "1").build());
        // Two writes of one revision are detected before the search.
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("RevisionAlgebra"));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> StrictSerializability.check(historyBuilder.history()))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"));
    }

    @Test
    void staleReadIsAViolation() {
        historyBuilder.apply(put("a", "1").build());
        var earlierState = historyBuilder.state();
        historyBuilder.apply(put("a", "2").build()).apply(put("b", "2").build()).respondAsOf(earlierState, get("a"));
        assertViolation();
    }

    @Test
    void readOlderThanADeliveredWatchEventIsAViolation() {
        historyBuilder.apply(put("a", "1").build());
        var earlierState = historyBuilder.state();
        historyBuilder.applyWithoutResponse(put("a", "2").build());
        historyBuilder.watch(watchAll(3), Watch.End.DISCONNECTED, historyBuilder.created(), historyBuilder.events(3));
        historyBuilder.respondAsOf(earlierState, get("a"));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE));
    }

    @Test
    void anUnknownWriteMayTakeEffectOrNot() {
        historyBuilder
                .apply(put("a", "1").build())
                .dropRequest(put("a", "2").build())
                .apply(get("a"))
                .applyWithoutResponse(put("a", "3").build())
                .apply(get("a"))
                .dropRequest(delete("a"))
                .apply(get("a"));
        assertValid();
    }

    @Test
    void anUnknownWriteMayTakeEffectLongAfterItsCall() {
        historyBuilder
                .apply(put("a", "1").build())
                .dropRequest(put("a", "2").build())
                .apply(get("a"));
        var withLateWrite = historyBuilder.state().apply(put("a", "2").build()).after();
        historyBuilder.respondAsOf(withLateWrite, get("a"));
        assertValid();
    }

    @Test
    void watchEventOrderIdentifiesTheAppliedUnknownWrite() {
        var backwards = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("b")))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("a")));
        historyBuilder
                .apply(put("a", "1").build())
                .apply(put("b", "1").build())
                .dropRequest(deleteAll())
                .applyWithoutResponse(backwards.build())
                .apply(get("a"))
                .watch(
                        HistoryBuilder.watchAll(2),
                        historyBuilder.created(),
                        historyBuilder.events(2),
                        historyBuilder.events(3),
                        historyBuilder.events(4));
        assertValid();
    }

    @Test
    void watchEventOfALaterWriteIdentifiesTheAppliedUnknownWrite() {
        historyBuilder
                .apply(put("a", "1").build())
                .dropRequest(delete("a"))
                .applyWithoutResponse(put("a", "2").build())
                .apply(put("a", "3").build())
                .watch(HistoryBuilder.watchAll(4), historyBuilder.created(), historyBuilder.events(4));
        assertValid();
    }

    @Test
    void observedWriteThatDisappearsIsAViolation() {
        historyBuilder.apply(put("a", "1").build());
        var withoutWrite = historyBuilder.state();
        historyBuilder.applyWithoutResponse(put("a", "2").build()).apply(get("a"));
        historyBuilder.respondAsOf(withoutWrite, get("a"));
        assertViolation();
    }

    @Test
    void writeAppliedTwiceIsAViolation() {
        historyBuilder.applyWithoutResponse(put("a", "1").build()).apply(get("a"));
        var appliedTwice = historyBuilder.state().apply(put("a", "1").build()).after();
        historyBuilder.respondAsOf(appliedTwice, get("a"));
        assertViolation();
    }

    @Test
    void revisionOrderAgainstRealTimeOrderIsAViolation() {
        historyBuilder.apply(put("a", "1").build()).apply(put("b", "1").build());
        var history = historyBuilder.history();
        var first = history.operations().get(0);
        var second = history.operations().get(1);
        var swapped = CorruptedHistory.withOperations(
                history,
                _ -> List.of(
                        CorruptedHistory.withTimes(second, first.startNanos(), first.endNanos()),
                        CorruptedHistory.withTimes(first, second.startNanos(), second.endNanos())));
        assertViolation(swapped);
    }

    @Test
    void partiallyAppliedTxnIsAViolation() {
        var txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("a", "1")))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("b", "1")))
                .build();
        var partialState = historyBuilder.state().apply(put("a", "1").build()).after();
        historyBuilder.apply(txn).respondAsOf(partialState, get("b"));
        assertViolation();
    }

    @Test
    void txnTakingTheWrongBranchIsAViolation() {
        historyBuilder.apply(put("a", "1").build());
        var earlierState = historyBuilder.state();
        var txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(bytes("a"))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setValue(bytes("1")))
                .addSuccess(RequestOp.newBuilder().setRequestRange(get("a")))
                .build();
        historyBuilder.apply(put("a", "2").build()).respondAsOf(earlierState, txn);
        assertViolation();
    }

    @Test
    void historicalRangeMustReturnThatRevision() {
        historyBuilder.apply(put("a", "1").build()).apply(put("a", "2").build());
        var historicalRead = get("a").toBuilder().setRevision(2).build();
        historyBuilder.apply(historicalRead);
        assertValid();
        var newest = RangeResponse.newBuilder()
                .setHeader(RandomHistory.header(3))
                .setCount(1)
                .addKvs(historyBuilder.event(3).getKv());
        assertViolation(CorruptedHistory.withResponse(
                historyBuilder.history(), historyBuilder.history().operations().getLast(), newest.build()));
    }

    @Test
    void compactedErrorWithoutACompactionIsAViolation() {
        historyBuilder.apply(put("a", "1").build()).apply(put("a", "2").build());
        var historicalRead = get("a").toBuilder().setRevision(2).build();
        historyBuilder.reject(historicalRead, Refusal.COMPACTED);
        assertViolation();
    }

    @Test
    void compactionWithUnknownOutcomeExplainsACompactedError() {
        historyBuilder.apply(put("a", "1").build()).apply(put("a", "2").build()).dropRequest(compact(3));
        historyBuilder.reject(get("a").toBuilder().setRevision(2).build(), Refusal.COMPACTED);
        assertValid();
    }

    @Test
    void successfulReadOfACompactedRevisionIsAViolation() {
        historyBuilder.apply(put("a", "1").build()).apply(put("a", "2").build());
        var earlierState = historyBuilder.state();
        historyBuilder
                .apply(compact(3))
                .respondAsOf(earlierState, get("a").toBuilder().setRevision(2).build());
        assertViolation();
    }

    @Test
    void leaseExpiryDeletesItsKeysInOneRevision() {
        historyBuilder
                .apply(grant(7, 1))
                .apply(put("a", "1").setLease(7).build())
                .apply(put("b", "1").setLease(7).build())
                .pause(2 * RandomHistory.SECOND)
                .expireLease(7)
                .apply(get("a"))
                .apply(get("b"))
                .reject(put("a", "2").setLease(7).build(), Refusal.LEASE_NOT_FOUND);
        assertValid();
    }

    @Test
    void keyOutlivingItsLeaseIsAViolation() {
        historyBuilder
                .apply(grant(7, 1))
                .apply(put("a", "1").setLease(7).build())
                .apply(put("b", "1").setLease(7).build())
                .pause(2 * RandomHistory.SECOND);
        var partialState = historyBuilder.state().apply(delete("a")).after();
        historyBuilder.respondAsOf(partialState, get("a")).respondAsOf(partialState, get("b"));
        assertViolation();
    }

    @Test
    void leaseNotFoundWhileItsKeyExistsIsAViolation() {
        historyBuilder
                .apply(grant(7, 1))
                .apply(put("a", "1").setLease(7).build())
                .pause(2 * RandomHistory.SECOND);
        historyBuilder
                .reject(put("b", "2").setLease(7).build(), Refusal.LEASE_NOT_FOUND)
                .apply(get("a"));
        assertViolation();
    }

    @Test
    void putWithARevokedLeaseIsAViolation() {
        historyBuilder.apply(grant(7, 100)).apply(revoke(7));
        var withLease = historyBuilder.state().apply(grant(7, 100)).after();
        historyBuilder.respondAsOf(withLease, put("a", "1").setLease(7).build());
        assertViolation();
    }

    @Test
    void leaseGrantedWithUnknownOutcomeMayBeUsed() {
        historyBuilder
                .applyWithoutResponse(grant(7, 100))
                .apply(put("a", "1").setLease(7).build());
        assertValid();
    }

    @Test
    void rejectingAValidRequestIsAViolation() {
        historyBuilder.reject(put("a", "1").build(), Refusal.EMPTY_KEY);
        assertViolation();
    }

    @Test
    void serializableReadMayBeStaleButNotInvented() {
        historyBuilder.apply(put("a", "1").build());
        var staleState = historyBuilder.state();
        var impossibleState = staleState.apply(put("a", "9").build()).after();
        historyBuilder.apply(put("a", "2").build());
        var read = get("a").toBuilder().setSerializable(true).build();
        historyBuilder.respondAsOf(staleState, read);
        assertValid();
        historyBuilder.respondAsOf(impossibleState, read);
        // Two values of one key and revision are detected before the search.
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> StrictSerializability.check(historyBuilder.history()))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"));
    }

    @Test
    void wrongHashKvIsAViolation() {
        historyBuilder.apply(put("a", "1").build());
        var hash = historyBuilder.state().hash(2, -1);
        var response = HashKVResponse.newBuilder()
                .setHeader(RandomHistory.header(2))
                .setHash(hash == null ? 0 : hash)
                .setCompactRevision(-1);
        historyBuilder.respondWith(HashKVRequest.getDefaultInstance(), response.build());
        assertValid();
        historyBuilder.respondWith(
                HashKVRequest.getDefaultInstance(),
                response.setHash(response.getHash() + 1).build());
        assertViolation();
    }

    @Test
    void searchBeyondItsStepLimitIsUndecided() {
        var history = RandomHistory.history(RandomHistory.Profile.SMALL, 3);
        var linearization = StrictSerializability.check(history, Set.of(), 5);
        assertThat(linearization.isDecided()).isFalse();
        assertThat(linearization.undecided()).contains("5 steps");
    }

    @Test
    void linearizationNamesTheCauseOfEachRevision() {
        historyBuilder
                .apply(grant(7, 1))
                .applyWithoutResponse(put("a", "1").setLease(7).build())
                .apply(put("b", "1").build())
                .pause(2 * RandomHistory.SECOND)
                .expireLease(7)
                .apply(get("a"));
        var linearization = Checks.checkOnce(historyBuilder.history(), RandomHistory.TOLERANCE);
        assertThat(linearization.revision()).isEqualTo(4);
        assertThat(linearization.recordAt(2).operation())
                .isEqualTo(historyBuilder.history().operations().get(1));
        assertThat(linearization.recordAt(3).operation())
                .isEqualTo(historyBuilder.history().operations().get(2));
        assertThat(linearization.recordAt(4).operation()).isNull();
        assertThat(linearization.recordAt(4).lease()).isEqualTo(7);
        assertThat(linearization.keysAt(3)).hasSize(2);
        assertThat(linearization.keysAt(4)).hasSize(1);
    }
}

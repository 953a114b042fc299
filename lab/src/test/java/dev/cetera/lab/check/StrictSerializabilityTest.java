package dev.cetera.lab.check;

import static dev.cetera.lab.check.HistoryBuilder.all;
import static dev.cetera.lab.check.HistoryBuilder.compact;
import static dev.cetera.lab.check.HistoryBuilder.delete;
import static dev.cetera.lab.check.HistoryBuilder.deleteAll;
import static dev.cetera.lab.check.HistoryBuilder.get;
import static dev.cetera.lab.check.HistoryBuilder.grant;
import static dev.cetera.lab.check.HistoryBuilder.put;
import static dev.cetera.lab.check.HistoryBuilder.revoke;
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
import org.junit.jupiter.api.Test;

class StrictSerializabilityTest {
    private static final int SEEDS = Integer.getInteger("cetera.seeds", 1_500);

    private final HistoryBuilder historyBuilder = new HistoryBuilder();

    // Random histories

    @Test
    void rightHistoriesAreRight() {
        for (long seed : Seeds.range(0, SEEDS)) {
            check(RandomHistory.Profile.SMALL, seed);
            if (seed % 10 == 0) {
                check(RandomHistory.Profile.USUAL, seed);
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
            assertThat(Checks.checkOnce(history, RandomHistory.SLACK).undecided())
                    .isNull();
        } catch (AssertionError wrong) {
            throw new AssertionError("seed " + seed + " of " + profile + ": " + wrong.getMessage(), wrong);
        }
    }

    /// Uses valid histories, and copies with a response, a revision or a time changed.
    @Test
    void theSearchAgreesWithOneThatTriesEveryOrder() {
        int right = 0;
        int wrong = 0;
        for (long seed : Seeds.range(0, 3L * SEEDS)) {
            var random = new Random(seed);
            var history = ordered(RandomHistory.history(new RandomHistory.Profile(3, 9, 2, 0, 4), seed));
            for (int i = 0; i < 1 + random.nextInt(2); i++) {
                history = random.nextInt(3) == 0 ? history : twisted(history, random);
            }
            boolean expected = BruteForceSearch.hasOrder(history);
            boolean found = hasOrder(history);
            right += expected ? 1 : 0;
            wrong += expected ? 0 : 1;
            assertThat(found).as("seed %d: %s", seed, Transcript.of(history)).isEqualTo(expected);
        }
        assertThat(right).isGreaterThan(SEEDS / 4);
        assertThat(wrong).isGreaterThan(SEEDS / 4);
    }

    private static boolean hasOrder(History history) {
        try {
            assertThat(StrictSerializability.check(history).isDecided()).isTrue();
            return true;
        } catch (Violation none) {
            return false;
        }
    }

    /// Keeps only the linearizable operations.
    private static History ordered(History history) {
        return CorruptedHistory.operations(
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

    private static History twisted(History history, Random random) {
        var operations = new ArrayList<>(history.operations());
        if (operations.isEmpty()) {
            return history;
        }
        int which = random.nextInt(operations.size());
        var operation = operations.get(which);
        var other = operations.get(random.nextInt(operations.size()));
        long shift = (random.nextInt(41) - 20) * RandomHistory.MILLISECOND;
        boolean alike = other.request().getClass() == operation.request().getClass();
        Operation changed = switch (random.nextInt(4)) {
            case 0 -> alike ? CorruptedHistory.with(operation, other.outcome()) : operation;
            case 1 -> CorruptedHistory.with(operation, shifted(operation.outcome(), random.nextBoolean() ? 1 : -1));
            case 2 ->
                operation.ended() == Operation.NEVER
                        ? operation
                        : CorruptedHistory.at(operation, operation.called() + shift, operation.ended() + shift);
            default -> CorruptedHistory.with(operation, new Outcome.Unknown("twisted"));
        };
        operations.set(which, changed);
        return CorruptedHistory.operations(history, _ -> operations);
    }

    private static Outcome shifted(Outcome outcome, long by) {
        if (!(outcome instanceof Outcome.Answered(var response))) {
            return outcome;
        }
        var header = Requests.header(response);
        var field = response.getDescriptorForType().findFieldByName("header");
        return new Outcome.Answered(response.toBuilder()
                .setField(
                        field,
                        header.toBuilder()
                                .setRevision(Math.max(1, header.getRevision() + by))
                                .build())
                .build());
    }

    // Injected violations

    private void isRight() {
        assertThatCode(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK))
                .doesNotThrowAnyException();
    }

    private Violation breaks() {
        return breaks(historyBuilder.history());
    }

    private static Violation breaks(History history) {
        var caught = new ArrayList<Violation>();
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(history, RandomHistory.SLACK))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"))
                .satisfies(caught::add);
        return caught.getFirst();
    }

    @Test
    void aLostWriteIsNoticed() {
        var before = historyBuilder.state();
        historyBuilder.does(put("a", "1").build()).claimsAsOf(before, get("a"));
        breaks();
    }

    @Test
    void aWriteThatIsLostLaterIsNoticed() {
        historyBuilder.does(put("a", "1").build()).does(get("a"));
        var before = historyBuilder.state();
        historyBuilder
                .does(put("a", "2").build())
                .claimsAsOf(before, put("b", "1").build());
        // Two writes of one revision are detected before the search.
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("RevisionAlgebra"));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> StrictSerializability.check(historyBuilder.history()))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"));
    }

    @Test
    void aStaleReadIsNoticed() {
        historyBuilder.does(put("a", "1").build());
        var before = historyBuilder.state();
        historyBuilder.does(put("a", "2").build()).does(put("b", "2").build()).claimsAsOf(before, get("a"));
        breaks();
    }

    @Test
    void aStaleReadAfterAWatchHasShownMoreIsNoticed() {
        historyBuilder.does(put("a", "1").build());
        var before = historyBuilder.state();
        historyBuilder.doesUnseen(put("a", "2").build());
        historyBuilder.watch(all(3), Watch.End.BROKEN, historyBuilder.created(), historyBuilder.events(3));
        historyBuilder.claimsAsOf(before, get("a"));
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK));
    }

    @Test
    void anUnknownWriteMayTakeEffectOrNot() {
        historyBuilder
                .does(put("a", "1").build())
                .loses(put("a", "2").build())
                .does(get("a"))
                .doesUnseen(put("a", "3").build())
                .does(get("a"))
                .loses(delete("a"))
                .does(get("a"));
        isRight();
    }

    @Test
    void anUnknownWriteMayTakeEffectLongAfterItsCall() {
        historyBuilder.does(put("a", "1").build()).loses(put("a", "2").build()).does(get("a"));
        var late = historyBuilder.state().apply(put("a", "2").build()).after();
        historyBuilder.claimsAsOf(late, get("a"));
        isRight();
    }

    @Test
    void theOrderThatAWatchWasToldSaysWhichUnknownWriteItWas() {
        var backwards = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("b")))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete("a")));
        historyBuilder
                .does(put("a", "1").build())
                .does(put("b", "1").build())
                .loses(deleteAll())
                .doesUnseen(backwards.build())
                .does(get("a"))
                .watch(
                        HistoryBuilder.all(2),
                        historyBuilder.created(),
                        historyBuilder.events(2),
                        historyBuilder.events(3),
                        historyBuilder.events(4));
        isRight();
    }

    @Test
    void whatAWatchWasToldOfAnAnsweredWriteSaysWhichUnknownWriteCameBefore() {
        historyBuilder
                .does(put("a", "1").build())
                .loses(delete("a"))
                .doesUnseen(put("a", "2").build())
                .does(put("a", "3").build())
                .watch(HistoryBuilder.all(4), historyBuilder.created(), historyBuilder.events(4));
        isRight();
    }

    @Test
    void aWriteThatWasSeenAndIsGoneIsNoticed() {
        historyBuilder.does(put("a", "1").build());
        var without = historyBuilder.state();
        historyBuilder.doesUnseen(put("a", "2").build()).does(get("a"));
        historyBuilder.claimsAsOf(without, get("a"));
        breaks();
    }

    @Test
    void aWriteThatTakesEffectTwiceIsNoticed() {
        historyBuilder.doesUnseen(put("a", "1").build()).does(get("a"));
        var twice = historyBuilder.state().apply(put("a", "1").build()).after();
        historyBuilder.claimsAsOf(twice, get("a"));
        breaks();
    }

    @Test
    void writesInAnOrderAgainstTimeAreNoticed() {
        historyBuilder.does(put("a", "1").build()).does(put("b", "1").build());
        var history = historyBuilder.history();
        var first = history.operations().get(0);
        var second = history.operations().get(1);
        var swapped = CorruptedHistory.operations(
                history,
                _ -> List.of(
                        CorruptedHistory.at(second, first.called(), first.ended()),
                        CorruptedHistory.at(first, second.called(), second.ended())));
        breaks(swapped);
    }

    @Test
    void halfATransactionIsNoticed() {
        var txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("a", "1")))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("b", "1")))
                .build();
        var half = historyBuilder.state().apply(put("a", "1").build()).after();
        historyBuilder.does(txn).claimsAsOf(half, get("b"));
        breaks();
    }

    @Test
    void aComparisonThatTookTheWrongBranchIsNoticed() {
        historyBuilder.does(put("a", "1").build());
        var before = historyBuilder.state();
        var txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(HistoryBuilder.bytes("a"))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setValue(HistoryBuilder.bytes("1")))
                .addSuccess(RequestOp.newBuilder().setRequestRange(get("a")))
                .build();
        historyBuilder.does(put("a", "2").build()).claimsAsOf(before, txn);
        breaks();
    }

    @Test
    void aRangeAtAnOldRevisionShowsThatRevision() {
        historyBuilder.does(put("a", "1").build()).does(put("a", "2").build());
        var old = get("a").toBuilder().setRevision(2).build();
        historyBuilder.does(old);
        isRight();
        var newest = RangeResponse.newBuilder()
                .setHeader(RandomHistory.header(3))
                .setCount(1)
                .addKvs(historyBuilder.event(3).getKv());
        breaks(CorruptedHistory.answer(
                historyBuilder.history(), historyBuilder.history().operations().getLast(), newest.build()));
    }

    @Test
    void aCompactionMustHaveHappenedToRefuseARead() {
        historyBuilder.does(put("a", "1").build()).does(put("a", "2").build());
        var old = get("a").toBuilder().setRevision(2).build();
        historyBuilder.refuses(old, Refusal.COMPACTED);
        breaks();
    }

    @Test
    void aCompactionOfUnknownOutcomeMayHaveRefusedARead() {
        historyBuilder.does(put("a", "1").build()).does(put("a", "2").build()).loses(compact(3));
        historyBuilder.refuses(get("a").toBuilder().setRevision(2).build(), Refusal.COMPACTED);
        isRight();
    }

    @Test
    void aReadOfWhatIsCompactedIsNoticed() {
        historyBuilder.does(put("a", "1").build()).does(put("a", "2").build());
        var before = historyBuilder.state();
        historyBuilder
                .does(compact(3))
                .claimsAsOf(before, get("a").toBuilder().setRevision(2).build());
        breaks();
    }

    @Test
    void aLeaseMayEndByItselfAndTakesItsKeysInOneRevision() {
        historyBuilder
                .does(grant(7, 1))
                .does(put("a", "1").setLease(7).build())
                .does(put("b", "1").setLease(7).build())
                .pause(2 * RandomHistory.SECOND)
                .endsLease(7)
                .does(get("a"))
                .does(get("b"))
                .refuses(put("a", "2").setLease(7).build(), Refusal.LEASE_NOT_FOUND);
        isRight();
    }

    @Test
    void aKeyThatOutlivesItsLeaseIsNoticed() {
        historyBuilder
                .does(grant(7, 1))
                .does(put("a", "1").setLease(7).build())
                .does(put("b", "1").setLease(7).build())
                .pause(2 * RandomHistory.SECOND);
        var half = historyBuilder.state().apply(delete("a")).after();
        historyBuilder.claimsAsOf(half, get("a")).claimsAsOf(half, get("b"));
        breaks();
    }

    @Test
    void aLeaseThatRefusesWhileItsKeyLivesIsNoticed() {
        historyBuilder.does(grant(7, 1)).does(put("a", "1").setLease(7).build()).pause(2 * RandomHistory.SECOND);
        historyBuilder
                .refuses(put("b", "2").setLease(7).build(), Refusal.LEASE_NOT_FOUND)
                .does(get("a"));
        breaks();
    }

    @Test
    void aLeaseMustBeThereToBeUsed() {
        historyBuilder.does(grant(7, 100)).does(revoke(7));
        var with = historyBuilder.state().apply(grant(7, 100)).after();
        historyBuilder.claimsAsOf(with, put("a", "1").setLease(7).build());
        breaks();
    }

    @Test
    void aLeaseOfUnknownOutcomeMayBeUsed() {
        historyBuilder.doesUnseen(grant(7, 100)).does(put("a", "1").setLease(7).build());
        isRight();
    }

    @Test
    void aRefusalWithoutReasonIsNoticed() {
        historyBuilder.refuses(put("a", "1").build(), Refusal.EMPTY_KEY);
        breaks();
    }

    @Test
    void aSerializableReadMayShowThePastButNotWhatNeverWas() {
        historyBuilder.does(put("a", "1").build());
        var old = historyBuilder.state();
        var never = old.apply(put("a", "9").build()).after();
        historyBuilder.does(put("a", "2").build());
        var read = get("a").toBuilder().setSerializable(true).build();
        historyBuilder.claimsAsOf(old, read);
        isRight();
        historyBuilder.claimsAsOf(never, read);
        // Two values of one key and revision are detected before the search.
        assertThatExceptionOfType(Violation.class)
                .isThrownBy(() -> StrictSerializability.check(historyBuilder.history()))
                .satisfies(violation -> assertThat(violation.guarantee()).isEqualTo("StrictSerializability"));
    }

    @Test
    void aWrongHashIsNoticed() {
        historyBuilder.does(put("a", "1").build());
        var hash = historyBuilder.state().hash(2, -1);
        var answer = HashKVResponse.newBuilder()
                .setHeader(RandomHistory.header(2))
                .setHash(hash == null ? 0 : hash)
                .setCompactRevision(-1);
        historyBuilder.claims(HashKVRequest.getDefaultInstance(), answer.build());
        isRight();
        historyBuilder.claims(
                HashKVRequest.getDefaultInstance(),
                answer.setHash(answer.getHash() + 1).build());
        breaks();
    }

    @Test
    void aSearchThatTakesTooLongIsUndecided() {
        var history = RandomHistory.history(RandomHistory.Profile.SMALL, 3);
        var linearization = StrictSerializability.check(history, Set.of(), 5);
        assertThat(linearization.isDecided()).isFalse();
        assertThat(linearization.undecided()).contains("5 steps");
    }

    @Test
    void theStorySaysWhatMadeEachRevision() {
        historyBuilder
                .does(grant(7, 1))
                .doesUnseen(put("a", "1").setLease(7).build())
                .does(put("b", "1").build())
                .pause(2 * RandomHistory.SECOND)
                .endsLease(7)
                .does(get("a"));
        var linearization = Checks.checkOnce(historyBuilder.history(), RandomHistory.SLACK);
        assertThat(linearization.revision()).isEqualTo(4);
        assertThat(linearization.chapter(2).operation())
                .isEqualTo(historyBuilder.history().operations().get(1));
        assertThat(linearization.chapter(3).operation())
                .isEqualTo(historyBuilder.history().operations().get(2));
        assertThat(linearization.chapter(4).operation()).isNull();
        assertThat(linearization.chapter(4).lease()).isEqualTo(7);
        assertThat(linearization.keysAt(3)).hasSize(2);
        assertThat(linearization.keysAt(4)).hasSize(1);
    }
}

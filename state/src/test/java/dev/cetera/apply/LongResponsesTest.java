package dev.cetera.apply;

import static dev.cetera.apply.Machine.ask;
import static dev.cetera.apply.Machine.compare;
import static dev.cetera.apply.Machine.delete;
import static dev.cetera.apply.Machine.op;
import static dev.cetera.apply.Machine.put;
import static dev.cetera.apply.Machine.range;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare.CompareResult;
import dev.cetera.api.etcdserverpb.Compare.CompareTarget;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests transactions whose responses exceed the memory budget. Every member applies every entry, and again after a
/// restart, so a response that is too large must not crash them.
final class LongResponsesTest {
    private static final int KEYS = 10;
    private static final String VALUE = "v".repeat(100_000);
    /// What one of them takes, and a little more.
    private static final int BYTES = 101_000;

    private final Machine machine;

    LongResponsesTest() throws IOException {
        machine = new Machine();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            machine.outcome(ask(put("k" + i, VALUE)));
        }
    }

    private static RangeRequest.Builder all() {
        return range("k").setRangeEnd(Machine.bytes("l"));
    }

    /// Beside the few that every answer may have; a message is there twice.
    private static ResponseMemoryBudget roomFor(int keyValues) {
        return new ResponseMemoryBudget(2 * ((long) keyValues * BYTES + ResponseMemoryBudget.FREE_BYTES));
    }

    private Outcome<TxnResponse> txn(TxnRequest.Builder request, int keyValues) throws IOException {
        var store = machine.state.store();
        var before = store.view();
        var txn = store.begin();
        var outcome = new TxnApplier(machine.state.leases(), roomFor(keyValues), _ -> false)
                .txn(txn, before, request.build());
        txn.end();
        return outcome;
    }

    private long count(String key, String end) throws IOException {
        var query = RangeQuery.between(
                Machine.bytes(key).toByteArray(), Machine.bytes(end).toByteArray());
        return machine.state.store().range(query.countOnly()) instanceof Outcome.Done(var found) ? found.count() : -1;
    }

    @Test
    void theChangesAreMadeThoughTheAnswerIsNot() throws IOException {
        var request = TxnRequest.newBuilder()
                .addSuccess(op(all()))
                .addSuccess(op(put("x", "1")))
                .addSuccess(op(all()))
                .addSuccess(op(put("y", "1")));
        assertThat(txn(request, KEYS)).isEqualTo(new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE));
        assertThat(count("x", "z")).isEqualTo(2);
        assertThat(txn(request, 2 * KEYS)).isInstanceOf(Outcome.Done.class);
    }

    @Test
    void whatWasDeletedOrOverwrittenCountsToo() throws IOException {
        var request = TxnRequest.newBuilder()
                .addSuccess(op(put("k0", "").setPrevKv(true)))
                .addSuccess(op(delete("k1", "k9").setPrevKv(true)));
        assertThat(txn(request, 5)).isEqualTo(new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE));
        assertThat(count("k", "l")).isEqualTo(2);
    }

    @Test
    void aDeletionIsMadeThoughWhatItDeletedIsNotTold() throws IOException {
        var txnApplier = new TxnApplier(machine.state.leases(), roomFor(1), _ -> false);
        var txn = machine.state.store().begin();
        assertThat(txnApplier.delete(txn, delete("k0", "k3").setPrevKv(true).build()))
                .isInstanceOfSatisfying(
                        Outcome.Done.class,
                        done -> assertThat(((DeleteRangeResponse) done.value()).getPrevKvsCount())
                                .isEqualTo(3));
        assertThat(txnApplier.delete(txn, delete("k3", "k8").setPrevKv(true).build()))
                .isEqualTo(new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE));
        txn.end();
        assertThat(count("k", "l")).isEqualTo(2);
    }

    @Test
    void comparingTakesNoRoom() throws IOException {
        var request = TxnRequest.newBuilder()
                .addCompare(compare("k", CompareTarget.VERSION, CompareResult.EQUAL)
                        .setRangeEnd(Machine.bytes("l"))
                        .setVersion(1))
                .addSuccess(op(put("x", "1")));
        assertThat(txn(request, 0))
                .isInstanceOfSatisfying(
                        Outcome.Done.class,
                        done -> assertThat(((TxnResponse) done.value()).getSucceeded())
                                .isTrue());
    }

    @Test
    void readsAloneAreRefused() throws IOException {
        var request = TxnRequest.newBuilder().addSuccess(op(all())).build();
        var view = machine.state.store().view();
        assertThat(new TxnApplier(machine.state.leases(), roomFor(KEYS), _ -> false).read(view, request))
                .isInstanceOf(Outcome.Done.class);
        assertThat(new TxnApplier(machine.state.leases(), roomFor(KEYS / 2), _ -> false).read(view, request))
                .isEqualTo(new Outcome.Refused<>(Refusal.ANSWER_TOO_LARGE));
    }

    @Test
    void anAnswerIsNoLongerThanAMessageCanBe() {
        var kv = KeyValue.put(new byte[1], 1, 1, 1, new byte[64 << 20], 0);
        try (var reservation = new ResponseMemoryBudget(Long.MAX_VALUE).share(1)) {
            assertThat(IntStream.range(0, 40)
                            .takeWhile(_ -> reservation.admits(kv))
                            .count())
                    .isEqualTo(30);
            assertThat(reservation.isExceeded()).isTrue();
        }
    }
}

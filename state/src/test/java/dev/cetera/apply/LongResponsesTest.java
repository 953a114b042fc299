package dev.cetera.apply;

import static dev.cetera.apply.Machine.ask;
import static dev.cetera.apply.Machine.bytes;
import static dev.cetera.apply.Machine.compact;
import static dev.cetera.apply.Machine.delete;
import static dev.cetera.apply.Machine.op;
import static dev.cetera.apply.Machine.put;
import static dev.cetera.apply.Machine.range;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.mvcc.Outcome;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests requests whose responses are too large to be built while they are applied.
final class LongResponsesTest {
    private static final int KEYS = 5;
    private static final String PADDING = " ".repeat(300_000);

    private final Machine machine;

    LongResponsesTest() throws IOException {
        machine = new Machine();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            machine.outcome(ask(put("k" + i, "old" + PADDING)));
        }
    }

    private static RangeRequest.Builder all() {
        return range("k").setRangeEnd(bytes("l"));
    }

    private static DeferredResponse deferred(Outcome<?> outcome) {
        return (DeferredResponse) ((Outcome.Done<?>) outcome).value();
    }

    private static List<String> texts(List<KeyValue> kvs) {
        return kvs.stream()
                .map(kv -> kv.getKey().toStringUtf8() + "="
                        + kv.getValue().toStringUtf8().trim())
                .toList();
    }

    /// Overwrites all keys, and removes their history from the backend and the index.
    private void overwriteAndCompact() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            machine.outcome(ask(put("k" + i, "later")));
        }
        var compaction = ((ApplyResult.Compacting) machine.entry(compact(machine.revision()))).physicalHalf();
        var store = machine.state.store();
        do {
            machine.state.backend().commit();
            while (store.maintain()) {
                store.tidy();
            }
        } while (compaction.step());
        store.tidy();
    }

    @Test
    void eachDeferredReadSeesTheChangesBeforeItAndNoLaterOnes() throws IOException {
        machine.state.backend().commit();
        machine.state.store().tidy();
        var nested = TxnRequest.newBuilder()
                .addSuccess(op(delete("k1", "k3").setPrevKv(true)))
                .addSuccess(
                        op(all().setSortOrder(RangeRequest.SortOrder.DESCEND).setLimit(2)));
        var request = TxnRequest.newBuilder()
                .addSuccess(op(all()))
                .addSuccess(op(put("k0", "new" + PADDING).setPrevKv(true)))
                .addSuccess(op(all()))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .addSuccess(op(put("k5", "small")))
                .addSuccess(op(range("k5")))
                .addSuccess(op(all().setRevision(3)));
        var deferred = deferred(machine.outcome(ask(request)));
        assertThat(deferred.message().getSerializedSize()).isLessThan(1_000);
        overwriteAndCompact();

        var response = (TxnResponse) deferred.readAll();
        assertThat(texts(response.getResponses(0).getResponseRange().getKvsList()))
                .containsExactly("k0=old", "k1=old", "k2=old", "k3=old", "k4=old");
        assertThat(texts(List.of(response.getResponses(1).getResponsePut().getPrevKv())))
                .containsExactly("k0=old");
        assertThat(texts(response.getResponses(2).getResponseRange().getKvsList()))
                .containsExactly("k0=new", "k1=old", "k2=old", "k3=old", "k4=old");
        var inner = response.getResponses(3).getResponseTxn();
        assertThat(texts(inner.getResponses(0).getResponseDeleteRange().getPrevKvsList()))
                .containsExactly("k1=old", "k2=old");
        var last = inner.getResponses(1).getResponseRange();
        assertThat(texts(last.getKvsList())).containsExactly("k4=old", "k3=old");
        assertThat(last.getMore()).isTrue();
        assertThat(last.getCount()).isEqualTo(3);
        assertThat(texts(response.getResponses(5).getResponseRange().getKvsList()))
                .containsExactly("k5=small");
        assertThat(texts(response.getResponses(6).getResponseRange().getKvsList()))
                .containsExactly("k0=old", "k1=old");
        assertThat(machine.state.backend().transactions()).isZero();
    }

    @Test
    void thePreviousValuesOfADeleteAreDeferred() throws IOException {
        var deferred = deferred(machine.outcome(ask(delete("k3", "l").setPrevKv(true))));
        overwriteAndCompact();

        var response = (DeleteRangeResponse) deferred.readAll();
        assertThat(response.getDeleted()).isEqualTo(2);
        assertThat(texts(response.getPrevKvsList())).containsExactly("k3=old", "k4=old");
    }

    @Test
    void theReadsOfAReadOnlyTransactionAreDeferred() throws IOException {
        var request = TxnRequest.newBuilder().addSuccess(op(range("k1"))).addSuccess(op(range("k2")));
        var deferred = deferred(machine.state.read(request.build()));
        overwriteAndCompact();

        assertThat(((TxnResponse) deferred.readAll()).getResponsesList())
                .flatExtracting(op -> texts(op.getResponseRange().getKvsList()))
                .containsExactly("k1=old", "k2=old");
    }

    @Test
    void manySmallReadsAreDeferredOnceTheirTotalIsLarge() throws IOException {
        machine.outcome(ask(put("a", "v".repeat(100_000))));
        var request = TxnRequest.newBuilder().addSuccess(op(put("b", "")));
        for (int i = 0; i < 4; i++) {
            request.addSuccess(op(range("a")));
        }
        var deferred = deferred(machine.outcome(ask(request)));
        deferred.cursor().close();

        assertThat(deferred.operations()).containsExactly(3, 4);
        assertThat(machine.state.backend().transactions()).isZero();
    }

    @Test
    void withoutAWaitingClientTheChangesAreMadeAndNothingIsRead() throws IOException {
        machine.outcome(ask(put("a", "small")));
        machine.state.respondTo(_ -> false);
        var request = TxnRequest.newBuilder()
                .addSuccess(op(range("a")))
                .addSuccess(op(delete("k", "l").setPrevKv(true)));

        var response = (TxnResponse) ((Outcome.Done<?>) machine.outcome(ask(request))).value();

        assertThat(response.getResponses(0).getResponseRange().getKvsList()).isEmpty();
        assertThat(response.getResponses(1).getResponseDeleteRange().getDeleted())
                .isEqualTo(KEYS);
        assertThat(machine.state.backend().transactions()).isZero();
    }
}

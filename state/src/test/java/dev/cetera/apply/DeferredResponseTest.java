package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.bytes;
import static dev.cetera.apply.ApplyFixture.compact;
import static dev.cetera.apply.ApplyFixture.delete;
import static dev.cetera.apply.ApplyFixture.op;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static dev.cetera.apply.ApplyFixture.range;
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
final class DeferredResponseTest {
    private static final int KEYS = 5;
    private static final String PADDING = " ".repeat(300_000);

    private final ApplyFixture machine;

    DeferredResponseTest() throws IOException {
        machine = new ApplyFixture();
    }

    @BeforeEach
    void fill() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            machine.applyForOutcome(raftRequest(put("k" + i, "old" + PADDING)));
        }
    }

    private static RangeRequest.Builder rangeAll() {
        return range("k").setRangeEnd(bytes("l"));
    }

    private static DeferredResponse deferred(Outcome<?> outcome) {
        return (DeferredResponse) ((Outcome.Success<?>) outcome).value();
    }

    private static List<String> formatKvs(List<KeyValue> kvs) {
        return kvs.stream()
                .map(kv -> kv.getKey().toStringUtf8() + "="
                        + kv.getValue().toStringUtf8().trim())
                .toList();
    }

    /// Overwrites all keys, and removes their history from the backend and the index.
    private void overwriteAndCompact() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            machine.applyForOutcome(raftRequest(put("k" + i, "later")));
        }
        var compaction = ((ApplyResult.Compacting) machine.apply(compact(machine.revision()))).compaction();
        var store = machine.state.store();
        do {
            machine.state.backend().commit();
            while (store.maintain()) {
                store.releaseObsolete();
            }
        } while (compaction.step());
        store.releaseObsolete();
    }

    @Test
    void deferredReadSeesOnlyEarlierChanges() throws IOException {
        machine.state.backend().commit();
        machine.state.store().releaseObsolete();
        var nested = TxnRequest.newBuilder()
                .addSuccess(op(delete("k1", "k3").setPrevKv(true)))
                .addSuccess(op(
                        rangeAll().setSortOrder(RangeRequest.SortOrder.DESCEND).setLimit(2)));
        var request = TxnRequest.newBuilder()
                .addSuccess(op(rangeAll()))
                .addSuccess(op(put("k0", "new" + PADDING).setPrevKv(true)))
                .addSuccess(op(rangeAll()))
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .addSuccess(op(put("k5", "small")))
                .addSuccess(op(range("k5")))
                .addSuccess(op(rangeAll().setRevision(3)));
        var deferred = deferred(machine.applyForOutcome(raftRequest(request)));
        assertThat(deferred.message().getSerializedSize()).isLessThan(1_000);
        overwriteAndCompact();

        var response = (TxnResponse) deferred.readAll();
        assertThat(formatKvs(response.getResponses(0).getResponseRange().getKvsList()))
                .containsExactly("k0=old", "k1=old", "k2=old", "k3=old", "k4=old");
        assertThat(formatKvs(List.of(response.getResponses(1).getResponsePut().getPrevKv())))
                .containsExactly("k0=old");
        assertThat(formatKvs(response.getResponses(2).getResponseRange().getKvsList()))
                .containsExactly("k0=new", "k1=old", "k2=old", "k3=old", "k4=old");
        var inner = response.getResponses(3).getResponseTxn();
        assertThat(formatKvs(inner.getResponses(0).getResponseDeleteRange().getPrevKvsList()))
                .containsExactly("k1=old", "k2=old");
        var last = inner.getResponses(1).getResponseRange();
        assertThat(formatKvs(last.getKvsList())).containsExactly("k4=old", "k3=old");
        assertThat(last.getMore()).isTrue();
        assertThat(last.getCount()).isEqualTo(3);
        assertThat(formatKvs(response.getResponses(5).getResponseRange().getKvsList()))
                .containsExactly("k5=small");
        assertThat(formatKvs(response.getResponses(6).getResponseRange().getKvsList()))
                .containsExactly("k0=old", "k1=old");
        assertThat(machine.state.backend().openTransactions()).isZero();
    }

    @Test
    void largePrevKvsOfDeleteAreDeferred() throws IOException {
        var deferred =
                deferred(machine.applyForOutcome(raftRequest(delete("k3", "l").setPrevKv(true))));
        overwriteAndCompact();

        var response = (DeleteRangeResponse) deferred.readAll();
        assertThat(response.getDeleted()).isEqualTo(2);
        assertThat(formatKvs(response.getPrevKvsList())).containsExactly("k3=old", "k4=old");
    }

    @Test
    void largeRangesOfReadOnlyTxnAreDeferred() throws IOException {
        var request = TxnRequest.newBuilder().addSuccess(op(range("k1"))).addSuccess(op(range("k2")));
        var deferred = deferred(machine.state.read(request.build()));
        overwriteAndCompact();

        assertThat(((TxnResponse) deferred.readAll()).getResponsesList())
                .flatExtracting(op -> formatKvs(op.getResponseRange().getKvsList()))
                .containsExactly("k1=old", "k2=old");
    }

    @Test
    void manySmallReadsAreDeferredOnceTheirTotalIsLarge() throws IOException {
        machine.applyForOutcome(raftRequest(put("a", "v".repeat(100_000))));
        var request = TxnRequest.newBuilder().addSuccess(op(put("b", "")));
        for (int i = 0; i < 4; i++) {
            request.addSuccess(op(range("a")));
        }
        var deferred = deferred(machine.applyForOutcome(raftRequest(request)));
        deferred.cursor().close();

        assertThat(deferred.operations()).containsExactly(3, 4);
        assertThat(machine.state.backend().openTransactions()).isZero();
    }

    @Test
    void txnWithoutWaitingClientWritesButSkipsReads() throws IOException {
        machine.applyForOutcome(raftRequest(put("a", "small")));
        machine.state.setAwaitedPredicate(_ -> false);
        var request = TxnRequest.newBuilder()
                .addSuccess(op(range("a")))
                .addSuccess(op(delete("k", "l").setPrevKv(true)));

        var response = (TxnResponse) ((Outcome.Success<?>) machine.applyForOutcome(raftRequest(request))).value();

        assertThat(response.getResponses(0).getResponseRange().getKvsList()).isEmpty();
        assertThat(response.getResponses(1).getResponseDeleteRange().getDeleted())
                .isEqualTo(KEYS);
        assertThat(machine.state.backend().openTransactions()).isZero();
    }
}

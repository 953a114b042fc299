package dev.cetera.node.raft;

import static dev.cetera.rpc.GrpcRequests.putOp;
import static dev.cetera.rpc.GrpcRequests.rangeOp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.version.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class CapabilitiesTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final Capabilities UNDECIDED = new Capabilities(null);
    private static final Capabilities V3_2 = new Capabilities(new Version(3, 2, 0));
    private static final Capabilities V3_3 = new Capabilities(new Version(3, 3, 0));
    private static final Capabilities V3_4 = new Capabilities(new Version(3, 4, 0));

    private static RequestOp put() {
        return putOp(PutRequest.newBuilder().setKey(KEY));
    }

    private static RequestOp range() {
        return rangeOp(RangeRequest.newBuilder().setKey(KEY));
    }

    private static RequestOp nested() {
        return RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addSuccess(put()))
                .build();
    }

    private static InternalRaftRequest.Builder txnRequest(TxnRequest.Builder txn) {
        return InternalRaftRequest.newBuilder().setTxn(txn);
    }

    private static InternalRaftRequest.Builder alarm(AlarmAction action, AlarmType type) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder().setAction(action).setAlarm(type));
    }

    private static List<InternalRaftRequest.Builder> txnsNewerThan32() {
        return List.of(
                txnRequest(TxnRequest.newBuilder().addSuccess(nested())),
                txnRequest(TxnRequest.newBuilder().addSuccess(put()).addFailure(nested())),
                txnRequest(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(KEY).setRangeEnd(KEY))
                        .addSuccess(put())),
                txnRequest(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.LEASE))
                        .addSuccess(put())));
    }

    private static void assertNewerTxnsYield(Capabilities capabilities, @Nullable Refusal expected) {
        for (var request : txnsNewerThan32()) {
            assertThat(capabilities.check(request)).as(request.toString()).isEqualTo(expected);
        }
    }

    @Test
    void nestedTxnAndRangeOrLeaseCompareNeedClusterVersion33() {
        assertNewerTxnsYield(UNDECIDED, Refusal.TXN_NEEDS_NEWER_CLUSTER);
        assertNewerTxnsYield(V3_2, Refusal.TXN_NEEDS_NEWER_CLUSTER);
        assertNewerTxnsYield(V3_3, null);
    }

    @Test
    void requestsKnownTo32AreAllowedAtAnyClusterVersion() {
        var plain = txnRequest(TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(KEY).setTarget(Compare.CompareTarget.VALUE))
                .addSuccess(put())
                .addFailure(range()));
        assertThat(UNDECIDED.check(plain)).isNull();
        assertThat(V3_2.check(plain)).isNull();
        assertThat(V3_2.check(InternalRaftRequest.newBuilder()
                        .setPut(PutRequest.newBuilder().setKey(KEY))))
                .isNull();
    }

    @Test
    void raisingCorruptAlarmNeedsClusterVersion33() {
        var activateCorrupt = alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT);
        assertThat(V3_2.check(activateCorrupt)).isEqualTo(Refusal.CORRUPT_ALARM_NEEDS_NEWER_CLUSTER);
        assertThat(V3_3.check(activateCorrupt)).isNull();
        assertThat(V3_2.check(alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT))).isNull();
        assertThat(V3_2.check(alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE))).isNull();
    }

    @Test
    void learnersNeedClusterVersion34() {
        assertThat(UNDECIDED.checkLearners()).isEqualTo(Refusal.LEARNERS_NEED_NEWER_CLUSTER);
        assertThat(V3_3.checkLearners()).isEqualTo(Refusal.LEARNERS_NEED_NEWER_CLUSTER);
        assertThat(V3_4.checkLearners()).isNull();
    }
}

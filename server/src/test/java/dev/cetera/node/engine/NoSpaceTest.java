package dev.cetera.node.engine;

import static dev.cetera.rpc.GrpcRequests.deleteOp;
import static dev.cetera.rpc.GrpcRequests.putOp;
import static dev.cetera.rpc.GrpcRequests.rangeOp;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.engine.SteppedEngine.Settings;
import org.junit.jupiter.api.Test;

/// Requests that free space still work when the quota is exceeded.
class NoSpaceTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    private static RequestOp put() {
        return putOp(PutRequest.newBuilder().setKey(KEY));
    }

    private static RequestOp delete() {
        return deleteOp(DeleteRangeRequest.newBuilder().setKey(KEY));
    }

    private static RequestOp read() {
        return rangeOp(RangeRequest.newBuilder().setKey(KEY));
    }

    private static InternalRaftRequest.Builder txn(RequestOp... ops) {
        return InternalRaftRequest.newBuilder().setTxn(TxnRequest.newBuilder().addAllSuccess(java.util.List.of(ops)));
    }

    private static RequestOp nested(RequestOp... ops) {
        return RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addAllFailure(java.util.List.of(ops)))
                .build();
    }

    private static RecordingCallback<Outcome<?>> propose(SteppedEngine member, InternalRaftRequest.Builder request)
            throws Exception {
        var result = member.propose(request);
        member.runUntilIdle();
        assertThat(result.isPending()).isFalse();
        return result;
    }

    private static boolean passedQuota(RecordingCallback<Outcome<?>> result) {
        boolean rejectedAtApply = result.values.stream()
                .anyMatch(outcome -> outcome instanceof Outcome.Refused<?>(var refusal) && refusal == Refusal.NO_SPACE);
        return !rejectedAtApply && !result.refusals.contains(Refusal.NO_SPACE);
    }

    private static void assertOnlyGrowthIsRejected(SteppedEngine member) throws Exception {
        assertThat(passedQuota(propose(member, SteppedEngine.put("key", "value", 0))))
                .isFalse();
        assertThat(passedQuota(propose(member, SteppedEngine.grant(7, 60)))).isFalse();
        assertThat(passedQuota(propose(member, txn(delete(), put())))).isFalse();
        assertThat(passedQuota(propose(member, txn(nested(put()))))).isFalse();
        assertThat(passedQuota(propose(member, txn(nested(read(), nested(put()))))))
                .isFalse();

        assertThat(passedQuota(propose(member, txn(delete(), read())))).isTrue();
        assertThat(passedQuota(propose(member, txn(nested(delete()))))).isTrue();
        assertThat(passedQuota(propose(
                        member,
                        InternalRaftRequest.newBuilder()
                                .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(KEY)))))
                .isTrue();
        var compaction = member.compact(2);
        member.runUntilIdle();
        assertThat(passedQuota(compaction)).isTrue();
    }

    @Test
    void noSpaceAlarmRejectsOnlyRequestsThatGrowTheStore() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1))) {
            assertThat(passedQuota(propose(member, SteppedEngine.put("key", "value", 0))))
                    .isTrue();
            assertThat(propose(member, alarm(AlarmAction.ACTIVATE)).values).hasSize(1);
            assertOnlyGrowthIsRejected(member);
        }
    }

    private static InternalRaftRequest.Builder alarm(AlarmAction action) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.NOSPACE)
                        .setMemberID(-5));
    }

    @Test
    void alarmDisarmIsLoggedWithEtcdMessage() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1));
                var log = new LogLines("etcdserver")) {
            propose(member, alarm(AlarmAction.ACTIVATE));
            propose(member, alarm(AlarmAction.DEACTIVATE));
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("alarm disarmed"))
                    .containsExactly("alarm disarmed action:DEACTIVATE memberID:18446744073709551611 alarm:NOSPACE ");
        }
    }

    @Test
    void exceededQuotaRejectsOnlyGrowthAndRaisesNoSpaceAlarm() throws Exception {
        try (var member = SteppedEngine.started(new FakeDisk(1), Settings.DEFAULTS.withQuotaBytes(1))) {
            assertOnlyGrowthIsRejected(member);
            assertThat(member.engine.machine().alarms().isActive(AlarmType.NOSPACE))
                    .isTrue();
        }
    }
}

package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.bytes;
import static dev.cetera.apply.ApplyFixture.compact;
import static dev.cetera.apply.ApplyFixture.compare;
import static dev.cetera.apply.ApplyFixture.delete;
import static dev.cetera.apply.ApplyFixture.grant;
import static dev.cetera.apply.ApplyFixture.op;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static dev.cetera.apply.ApplyFixture.range;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.Compare.CompareResult;
import dev.cetera.api.etcdserverpb.Compare.CompareTarget;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.cluster.Member;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;

class StateMachineTest {
    private final ApplyFixture machine;

    StateMachineTest() throws IOException {
        machine = new ApplyFixture();
    }

    private static TxnRequest.Builder txn() {
        return TxnRequest.newBuilder();
    }

    private static InternalRaftRequest.Builder revoke(long id) {
        return InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
    }

    private static InternalRaftRequest.Builder alarm(AlarmAction action, int alarm, long member) {
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarmValue(alarm)
                        .setMemberID(member));
    }

    // Put

    @Test
    void putReturnsRevisionAndPrevKv() throws IOException {
        var first = machine.applyOk(raftRequest(put("a", "1").setPrevKv(true)), PutResponse.class);
        assertThat(first.getHeader().getRevision()).isEqualTo(2);
        assertThat(first.hasPrevKv()).isFalse();

        var second = machine.applyOk(raftRequest(put("a", "2").setPrevKv(true)), PutResponse.class);
        assertThat(second.getHeader().getRevision()).isEqualTo(3);
        assertThat(second.getPrevKv().getValue()).isEqualTo(bytes("1"));
        assertThat(machine.notifiedChanges).hasSize(2);
    }

    @Test
    void putChecksLeaseBeforeKeyExistence() throws IOException {
        assertThat(machine.applyRejected(raftRequest(put("a", "").setLease(9).setIgnoreValue(true))))
                .isEqualTo(Refusal.LEASE_NOT_FOUND);
        assertThat(machine.applyRejected(raftRequest(put("a", "").setIgnoreValue(true))))
                .isEqualTo(Refusal.KEY_NOT_FOUND);
        assertThat(machine.applyRejected(raftRequest(put("a", "1").setIgnoreLease(true))))
                .isEqualTo(Refusal.KEY_NOT_FOUND);
        assertThat(machine.revision()).isEqualTo(1);
        assertThat(machine.notifiedChanges).isEmpty();
    }

    @Test
    void putHonorsIgnoreValueAndIgnoreLeaseAndReattachesKey() throws IOException {
        machine.apply(grant(7, 60));
        machine.apply(grant(8, 60));
        machine.apply(raftRequest(put("a", "1").setLease(7)));
        machine.apply(raftRequest(put("a", "2").setIgnoreLease(true)));
        assertThat(leasesOf("a")).containsExactly(7L);

        machine.apply(raftRequest(put("a", "").setIgnoreValue(true).setLease(8)));
        assertThat(leasesOf("a")).containsExactly(8L);
        var last = machine.applyOk(raftRequest(put("a", "3").setPrevKv(true)), PutResponse.class);
        assertThat(last.getPrevKv().getValue()).isEqualTo(bytes("2"));
        assertThat(last.getPrevKv().getLease()).isEqualTo(8);
        assertThat(leasesOf("a")).isEmpty();
    }

    private List<Long> leasesOf(String key) {
        var leases = machine.state.lessor();
        return leases.list().stream()
                .filter(id -> StreamSupport.stream(leases.keys(id).spliterator(), false)
                        .anyMatch(leasedKey -> key.equals(new String(leasedKey, UTF_8))))
                .toList();
    }

    @Test
    void keyWithMissingLeaseIsNotAttachedToLaterLeaseWithSameId() throws IOException {
        var txn = machine.state.store().begin();
        txn.put(bytes("orphan").toByteArray(), new byte[0], 7);
        txn.put(bytes("renewed").toByteArray(), new byte[0], 7);
        txn.end();
        machine.apply(grant(7, 60));
        machine.apply(raftRequest(put("renewed", "1").setIgnoreLease(true)));
        assertThat(leasesOf("orphan")).isEmpty();
        assertThat(leasesOf("renewed")).containsExactly(7L);
    }

    @Test
    void leasesWithExtremeIdsKeepTheirKeysApart() throws IOException {
        var ids = List.of(-1L, -2L, 1L, 255L, 256L, Long.MAX_VALUE, Long.MIN_VALUE);
        for (long id : ids) {
            machine.apply(grant(id, 60));
            machine.apply(raftRequest(put("key" + id, "").setLease(id)));
        }
        for (long id : ids) {
            assertThat(leasesOf("key" + id)).containsExactly(id);
        }
    }

    // Delete

    @Test
    void deleteReturnsCountAndPrevKvsInKeyOrder() throws IOException {
        machine.apply(grant(7, 60));
        machine.apply(raftRequest(put("b", "2").setLease(7)));
        machine.apply(raftRequest(put("a", "1")));
        machine.apply(raftRequest(put("c", "3")));

        var response = machine.applyOk(raftRequest(delete("a", "c").setPrevKv(true)), DeleteRangeResponse.class);

        assertThat(response.getDeleted()).isEqualTo(2);
        assertThat(response.getHeader().getRevision()).isEqualTo(5);
        assertThat(response.getPrevKvsList())
                .extracting(kv -> kv.getKey().toStringUtf8())
                .containsExactly("a", "b");
        assertThat(leasesOf("b")).isEmpty();
    }

    @Test
    void deleteOfMissingKeyKeepsRevision() throws IOException {
        var response = machine.applyOk(raftRequest(delete("a", "")), DeleteRangeResponse.class);
        assertThat(response.getDeleted()).isZero();
        assertThat(response.getHeader().getRevision()).isEqualTo(1);
        assertThat(machine.notifiedChanges).isEmpty();
    }

    // Txn

    @Test
    void txnUsesOneRevisionAndReadsItsOwnWrites() throws IOException {
        var response = machine.applyOk(
                raftRequest(txn().addSuccess(op(put("a", "1")))
                        .addSuccess(op(range("a")))
                        .addSuccess(op(delete("a", "")))
                        .addSuccess(op(range("a")))),
                TxnResponse.class);
        assertThat(response.getSucceeded()).isTrue();
        assertThat(response.getHeader().getRevision()).isEqualTo(2);
        assertThat(response.getResponses(0).getResponsePut().getHeader().getRevision())
                .isEqualTo(2);
        assertThat(response.getResponses(1).getResponseRange().getKvs(0).getValue())
                .isEqualTo(bytes("1"));
        assertThat(response.getResponses(1).getResponseRange().getHeader().getRevision())
                .isEqualTo(2);
        assertThat(response.getResponses(2).getResponseDeleteRange().getDeleted())
                .isEqualTo(1);
        assertThat(response.getResponses(3).getResponseRange().getCount()).isZero();
        assertThat(machine.notifiedChanges)
                .singleElement()
                .satisfies(changes -> assertThat(changes.events()).hasSize(2));
    }

    @Test
    void txnWithoutChangesKeepsRevision() throws IOException {
        var response = machine.applyOk(
                raftRequest(txn().addSuccess(op(delete("a", ""))).addSuccess(op(range("a")))), TxnResponse.class);
        assertThat(response.getHeader().getRevision()).isEqualTo(1);
        assertThat(machine.notifiedChanges).isEmpty();
    }

    @Test
    void nestedTxnComparesPriorStateAndHasEmptyHeader() throws IOException {
        var inner = txn().addCompare(compare("a", CompareTarget.VERSION, CompareResult.EQUAL))
                .addSuccess(op(put("b", "absent")))
                .addFailure(op(put("b", "present")));
        var response = machine.applyOk(
                raftRequest(txn().addSuccess(op(put("a", "1"))).addSuccess(op(inner))), TxnResponse.class);
        var nested = response.getResponses(1).getResponseTxn();
        assertThat(nested.getSucceeded()).isTrue();
        assertThat(nested.hasHeader()).isTrue();
        assertThat(nested.getHeader().getRevision()).isZero();
        assertThat(machine.revision()).isEqualTo(2);
    }

    @Test
    void rejectedTxnHasNoEffect() throws IOException {
        var validPut = op(put("a", "1"));
        assertThat(machine.applyRejected(raftRequest(
                        txn().addSuccess(validPut).addSuccess(op(put("b", "1").setLease(9))))))
                .isEqualTo(Refusal.LEASE_NOT_FOUND);
        assertThat(machine.applyRejected(raftRequest(
                        txn().addSuccess(validPut).addSuccess(op(put("b", "").setIgnoreValue(true))))))
                .isEqualTo(Refusal.KEY_NOT_FOUND);
        assertThat(machine.applyRejected(raftRequest(txn().addSuccess(validPut)
                        .addSuccess(op(txn().addSuccess(op(put("b", "1").setLease(9))))))))
                .isEqualTo(Refusal.LEASE_NOT_FOUND);
        assertThat(machine.applyRejected(raftRequest(
                        txn().addSuccess(validPut).addSuccess(op(range("a").setRevision(2))))))
                .as("its own revision is still the future")
                .isEqualTo(Refusal.FUTURE_REVISION);
        assertThat(machine.revision()).isEqualTo(1);
        assertThat(machine.notifiedChanges).isEmpty();
    }

    /// Go members admit this request, and crash when they apply it.
    @Test
    void ignoreValuePutOfKeyDeletedInSameTxnIsNoOp() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        var response = machine.applyOk(
                raftRequest(txn().addSuccess(op(delete("a", "\0")))
                        .addSuccess(op(put("a", "").setIgnoreValue(true)))
                        .addSuccess(op(txn().addSuccess(op(put("a", "2").setIgnoreLease(true)))))),
                TxnResponse.class);
        assertThat(response.getResponses(0).getResponseDeleteRange().getDeleted())
                .isEqualTo(1);
        assertThat(response.getResponses(1).getResponsePut().getHeader().getRevision())
                .isEqualTo(3);
        assertThat(machine.notifiedChanges.getLast().events()).hasSize(1);
        assertThat(machine.applyRejected(raftRequest(put("a", "").setIgnoreValue(true))))
                .isEqualTo(Refusal.KEY_NOT_FOUND);
    }

    @Test
    void txnChecksKeyBeforeLeaseAndPutsBeforeRanges() throws IOException {
        assertThat(machine.applyRejected(raftRequest(
                        txn().addSuccess(op(put("a", "").setIgnoreValue(true).setLease(9))))))
                .isEqualTo(Refusal.KEY_NOT_FOUND);
        assertThat(machine.applyRejected(
                        raftRequest(txn().addSuccess(op(range("a").setRevision(99)))
                                .addSuccess(op(put("a", "").setLease(9))))))
                .isEqualTo(Refusal.LEASE_NOT_FOUND);
    }

    @Test
    void txnValidatesOnlyChosenBranch() throws IOException {
        var response = machine.applyOk(
                raftRequest(txn().addCompare(compare("a", CompareTarget.VERSION, CompareResult.GREATER))
                        .addSuccess(op(put("a", "1").setLease(9)))
                        .addFailure(op(put("a", "2")))),
                TxnResponse.class);
        assertThat(response.getSucceeded()).isFalse();
    }

    @Test
    void txnCompareOnCompactedViewFailsWithCompacted() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        var viewBefore = machine.state.store().view();
        machine.apply(raftRequest(put("a", "2")));
        machine.apply(compact(machine.revision()));
        var request = txn().addCompare(compare("a", CompareTarget.CREATE, CompareResult.GREATER))
                .build();
        var txnApplier = new TxnApplier(machine.state.lessor(), _ -> false);
        var reads = new ResponseReads(machine.state.store(), true, 0);
        assertThat(txnApplier.read(viewBefore, request, reads)).isEqualTo(new Outcome.Refused<>(Refusal.COMPACTED));
        assertThat(machine.state.read(request))
                .isInstanceOfSatisfying(
                        Outcome.Success.class,
                        outcome -> assertThat(((TxnResponse) outcome.value()).getSucceeded())
                                .isTrue());
    }

    @Test
    void txnRangeBelowCompactRevisionIsRejected() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        machine.apply(raftRequest(put("a", "2")));
        machine.apply(compact(3));
        assertThat(machine.applyRejected(raftRequest(txn().addSuccess(op(put("b", "1")))
                        .addSuccess(op(range("a").setRevision(2))))))
                .isEqualTo(Refusal.COMPACTED);
        assertThat(machine.applyRejected(raftRequest(txn().addSuccess(op(put("b", "1")))
                        .addSuccess(op(range("a").setRevision(-2))))))
                .isEqualTo(Refusal.COMPACTED);
    }

    @Test
    void missingKeyComparesAsZeroAndFailsValueCompare() throws IOException {
        for (var target :
                new CompareTarget[] {CompareTarget.VERSION, CompareTarget.CREATE, CompareTarget.MOD, CompareTarget.LEASE
                }) {
            assertThat(succeeds(txn().addCompare(compare("x", target, CompareResult.EQUAL))))
                    .isTrue();
        }
        for (var result : new CompareResult[] {CompareResult.EQUAL, CompareResult.NOT_EQUAL, CompareResult.LESS}) {
            assertThat(succeeds(txn().addCompare(compare("x", CompareTarget.VALUE, result))))
                    .isFalse();
        }
    }

    @Test
    void rangeCompareMustHoldForEveryKey() throws IOException {
        machine.apply(raftRequest(put("a1", "x")));
        machine.apply(raftRequest(put("a2", "y")));
        var compare = compare("a", CompareTarget.VERSION, CompareResult.EQUAL)
                .setRangeEnd(bytes("b"))
                .setVersion(1);
        assertThat(succeeds(txn().addCompare(compare))).isTrue();
        machine.apply(raftRequest(put("a2", "z")));
        assertThat(succeeds(txn().addCompare(compare))).isFalse();
    }

    /// The applier should not wait for the disk, or copy a value when only its revision is compared.
    @Test
    void versionAndRevisionComparesDoNotReadBackend() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        var backend = machine.state.backend();
        backend.commit();
        machine.state.store().releaseObsolete();
        assertThat(backend.purge(backend.generation(), List.of(Revision.putKey(2, 0)), RecordSums.EMPTY, null))
                .isTrue();
        var valueCompare = txn().addCompare(compare("a", CompareTarget.VALUE, CompareResult.EQUAL));
        assertThatThrownBy(() -> succeeds(valueCompare)).isInstanceOf(CorruptionException.class);

        var numericCompares = txn().addCompare(
                        compare("a", CompareTarget.VERSION, CompareResult.EQUAL).setVersion(1))
                .addCompare(
                        compare("a", CompareTarget.CREATE, CompareResult.EQUAL).setCreateRevision(2))
                .addCompare(compare("a", CompareTarget.MOD, CompareResult.EQUAL).setModRevision(2))
                .addSuccess(op(put("a", "2")));
        assertThat(machine.applyOk(raftRequest(numericCompares), TxnResponse.class)
                        .getSucceeded())
                .isTrue();
    }

    private boolean succeeds(TxnRequest.Builder txn) throws IOException {
        if (machine.state.read(txn.build()) instanceof Outcome.Success<?>(TxnResponse response)) {
            return response.getSucceeded();
        }
        throw new AssertionError("refused");
    }

    // Compaction

    @Test
    void compactionRejectsCompactedAndFutureRevisions() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        machine.apply(raftRequest(put("a", "2")));
        assertThat(machine.applyRejected(compact(4))).isEqualTo(Refusal.FUTURE_REVISION);
        assertThat(machine.applyRejected(compact(Long.MAX_VALUE))).isEqualTo(Refusal.FUTURE_REVISION);
        assertThat(machine.applyRejected(compact(-1))).isEqualTo(Refusal.COMPACTED);
        assertThat(machine.applyRejected(compact(Long.MIN_VALUE))).isEqualTo(Refusal.COMPACTED);
        assertThat(machine.applyOk(compact(0), CompactionResponse.class)
                        .getHeader()
                        .getRevision())
                .isEqualTo(3);
        assertThat(machine.applyRejected(compact(0))).isEqualTo(Refusal.COMPACTED);
        machine.applyOk(compact(3), CompactionResponse.class);
        assertThat(machine.applyRejected(compact(3))).isEqualTo(Refusal.COMPACTED);
    }

    // Leases

    @Test
    void leaseGrantEnforcesMinTtlAndRevokeDeletesKeys() throws IOException {
        var granted = machine.applyOk(grant(-7, -5), LeaseGrantResponse.class);
        assertThat(granted.getID()).isEqualTo(-7);
        assertThat(granted.getTTL()).isEqualTo(2);
        assertThat(machine.applyRejected(grant(-7, 5))).isEqualTo(Refusal.LEASE_EXISTS);
        assertThat(machine.applyRejected(grant(8, Long.MAX_VALUE))).isEqualTo(Refusal.LEASE_TTL_TOO_LARGE);
        machine.apply(raftRequest(put("b", "1").setLease(-7)));
        machine.apply(raftRequest(put("a", "1").setLease(-7)));

        machine.applyOk(revoke(-7), LeaseRevokeResponse.class);

        assertThat(machine.revision()).isEqualTo(4);
        assertThat(machine.notifiedChanges.getLast().events())
                .extracting(event -> new String(event.kv().key(), UTF_8))
                .containsExactly("a", "b");
        assertThat(machine.applyRejected(revoke(-7))).isEqualTo(Refusal.LEASE_NOT_FOUND);
        machine.applyOk(grant(-7, 5), LeaseGrantResponse.class);
    }

    // Alarms

    @Test
    void alarmsAreRaisedListedAndDisarmed() throws IOException {
        machine.applyOk(alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE_VALUE, 5), AlarmResponse.class);
        var repeated = machine.applyOk(alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE_VALUE, 5), AlarmResponse.class);
        assertThat(repeated.getAlarmsList()).hasSize(1);
        machine.applyOk(alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT_VALUE, 6), AlarmResponse.class);
        assertThat(machine.applyOk(alarm(AlarmAction.GET, 0, 0), AlarmResponse.class)
                        .getAlarmsList())
                .hasSize(2);
        assertThat(machine.applyOk(alarm(AlarmAction.GET, AlarmType.CORRUPT_VALUE, 0), AlarmResponse.class)
                        .getAlarmsList())
                .hasSize(1);
        assertThat(machine.applyOk(alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE_VALUE, 5), AlarmResponse.class)
                        .getAlarmsList())
                .hasSize(1);
        assertThat(machine.applyOk(alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE_VALUE, 5), AlarmResponse.class)
                        .getAlarmsList())
                .isEmpty();
    }

    @Test
    void unknownAlarmTypeDoesNotBlockWrites() throws IOException {
        var raised = machine.applyOk(alarm(AlarmAction.ACTIVATE, 99, 5), AlarmResponse.class);
        assertThat(raised.getAlarms(0).getAlarmValue()).isEqualTo(99);
        assertThat(machine.applyOk(alarm(AlarmAction.GET, 98, 0), AlarmResponse.class)
                        .getAlarmsList())
                .isEmpty();
        machine.applyOk(raftRequest(put("a", "1")), PutResponse.class);
        assertThat(machine.applyOk(alarm(AlarmAction.DEACTIVATE, 99, 5), AlarmResponse.class)
                        .getAlarmsList())
                .hasSize(1);
    }

    @Test
    void noSpaceAlarmRejectsPutsAndLeaseGrants() throws IOException {
        machine.apply(raftRequest(put("a", "1")));
        machine.apply(alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE_VALUE, 5));
        assertThat(machine.applyRejected(raftRequest(put("a", "1")))).isEqualTo(Refusal.NO_SPACE);
        assertThat(machine.applyRejected(raftRequest(txn().addFailure(op(put("a", "1"))))))
                .isEqualTo(Refusal.NO_SPACE);
        assertThat(machine.applyRejected(grant(7, 60))).isEqualTo(Refusal.NO_SPACE);
        machine.applyOk(raftRequest(txn().addSuccess(op(delete("x", "")))), TxnResponse.class);
        machine.applyOk(raftRequest(delete("a", "")), DeleteRangeResponse.class);
        machine.applyOk(compact(2), CompactionResponse.class);
        machine.apply(alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE_VALUE, 5));
        machine.applyOk(raftRequest(put("a", "1")), PutResponse.class);
    }

    @Test
    void corruptAlarmRejectsAllWrites() throws IOException {
        machine.apply(grant(7, 60));
        machine.apply(raftRequest(put("a", "1").setLease(7)));
        machine.apply(alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT_VALUE, 5));
        assertThat(machine.applyRejected(raftRequest(put("a", "1")))).isEqualTo(Refusal.CORRUPT);
        assertThat(machine.applyRejected(raftRequest(delete("a", "")))).isEqualTo(Refusal.CORRUPT);
        assertThat(machine.applyRejected(raftRequest(txn().addSuccess(op(delete("x", ""))))))
                .isEqualTo(Refusal.CORRUPT);
        assertThat(machine.applyRejected(compact(2))).isEqualTo(Refusal.CORRUPT);
        assertThat(machine.applyRejected(grant(8, 60))).isEqualTo(Refusal.CORRUPT);
        assertThat(machine.applyRejected(revoke(7))).isEqualTo(Refusal.CORRUPT);
        assertThat(succeeds(txn())).isTrue();
        assertThat(machine.revision()).isEqualTo(2);
    }

    @Test
    void requestOverQuotaIsAppliedAndReturnsNoSpace() throws IOException {
        var smallQuota = new ApplyFixture(new FakeDisk(1), 100_000);
        assertThat(smallQuota.apply(raftRequest(put("a", "x".repeat(100_000)))))
                .isEqualTo(new ApplyResult.Request(77, new Outcome.Refused<>(Refusal.NO_SPACE), true));
        assertThat(smallQuota.revision()).isEqualTo(2);
        assertThat(smallQuota.apply(raftRequest(put("a", "x".repeat(100_000)).setLease(9))))
                .as("a refusal of its own is not the quota's")
                .isEqualTo(new ApplyResult.Request(77, new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND), false));
    }

    @Test
    void requestOverQuotaLeavesNoDeferredReadOpen() throws IOException {
        var smallQuota = new ApplyFixture(new FakeDisk(1), 1);
        smallQuota.apply(raftRequest(put("a", "x".repeat(1 << 20))));
        assertThat(smallQuota.apply(
                        raftRequest(txn().addSuccess(op(put("a", "y").setPrevKv(true))))))
                .isEqualTo(new ApplyResult.Request(77, new Outcome.Refused<>(Refusal.NO_SPACE), true));
        assertThat(smallQuota.state.backend().openTransactions()).isZero();
    }

    // Replay

    @Test
    void entriesThatTheBackendContainsAreNotAppliedTwice() throws IOException {
        var disk = new FakeDisk(1);
        var first = new ApplyFixture(disk, Long.MAX_VALUE);
        var entries = new ArrayList<Entry>();
        for (int i = 1; i <= 4; i++) {
            var request = raftRequest(put("a", "v" + i)).build();
            entries.add(new Entry(1, i, EntryType.NORMAL, request.toByteArray()));
        }
        for (var entry : entries.subList(0, 2)) {
            first.state.apply(entry, 0, 0);
        }
        first.state.backend().commit();
        first.state.apply(entries.get(2), 0, 0);
        first.state.backend().close();

        var restarted = new ApplyFixture(disk, Long.MAX_VALUE);
        assertThat(restarted.state.apply(entries.get(0), 0, 0)).isEqualTo(new ApplyResult.NoOp());
        assertThat(restarted.state.apply(entries.get(1), 0, 0)).isEqualTo(new ApplyResult.NoOp());
        assertThat(restarted.revision()).isEqualTo(3);
        assertThat(restarted.state.apply(entries.get(2), 0, 0)).isInstanceOf(ApplyResult.Request.class);
        restarted.state.apply(entries.get(3), 0, 0);
        assertThat(restarted.revision()).isEqualTo(5);
    }

    @Test
    void unknownRequestFieldFailsApplyWithClearError() {
        var request = InternalRaftRequest.newBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(
                                9_999,
                                UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                        .build());
        assertThatThrownBy(() -> machine.apply(request))
                .isInstanceOf(IOException.class)
                .hasMessage("entry 1 of the log (field 9999) holds a request that this version does not support");
    }

    // ConfChangeV2

    private ApplyResult reconfigure(long index, String context, ConfChangeV2.Single... changes) throws IOException {
        var change = new ConfChangeV2(ConfChangeV2.Transition.AUTO, List.of(changes), context.getBytes(UTF_8));
        return machine.state.apply(new Entry(1, index, EntryType.CONF_CHANGE_V2, RaftCodec.encode(change)), 0, 0);
    }

    private static ConfChangeV2.Single add(long id) {
        return new ConfChangeV2.Single(ConfChange.Type.ADD_NODE, id);
    }

    private static ConfChangeV2.Single remove(long id) {
        return new ConfChangeV2.Single(ConfChange.Type.REMOVE_NODE, id);
    }

    private static String memberJson(long id) {
        return Member.of(id, List.of("http://10.0.0." + id + ":2380"), "").json();
    }

    @Test
    void confChangeV2IsAtomic() throws IOException {
        reconfigure(1, memberJson(1), add(1));
        reconfigure(2, memberJson(2), add(2));
        assertThat(reconfigure(3, memberJson(3), add(3), remove(9)))
                .isEqualTo(new ApplyResult.ConfChangeV2Applied(ConfChangeV2.NO_OP));
        assertThat(memberIds()).containsExactly(1L, 2L);
        assertThat(reconfigure(4, memberJson(3), add(3), remove(2)))
                .isInstanceOfSatisfying(
                        ApplyResult.ConfChangeV2Applied.class,
                        result -> assertThat(result.change().changes()).containsExactly(add(3), remove(2)));
        assertThat(memberIds()).containsExactly(1L, 3L);
    }

    private List<Long> memberIds() {
        return machine.state.members().current().members().stream()
                .map(Member::id)
                .toList();
    }

    @Test
    void leavingJointConfigDoesNotChangeMembership() throws IOException {
        assertThat(machine.state.apply(new Entry(1, 1, EntryType.CONF_CHANGE_V2, Entry.NO_DATA), 0, 0))
                .isEqualTo(new ApplyResult.ConfChangeV2Applied(ConfChangeV2.LEAVE_JOINT));
        assertThat(memberIds()).isEmpty();
    }

    @Test
    void confChangeV2AddWithoutMemberContextFails() {
        assertThatThrownBy(() -> reconfigure(1, "", add(4))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> reconfigure(1, memberJson(4), add(4), add(5))).isInstanceOf(IOException.class);
    }

    @Test
    void corruptLeaseFailsStartupAndNamesBackendFile() throws IOException {
        var disk = new FakeDisk(1);
        try (var backend = Backend.open(disk, ApplyFixture.DB)) {
            backend.put(Bucket.LEASE, new byte[Long.BYTES], new byte[] {8, 7});
            backend.consistentIndex(1);
            backend.commit();
        }
        assertThatThrownBy(() -> new ApplyFixture(disk, Long.MAX_VALUE))
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining(ApplyFixture.DB.toString())
                .hasMessageContaining("lease 7 is stored under another key");
    }
}

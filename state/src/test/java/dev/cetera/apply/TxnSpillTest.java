package dev.cetera.apply;

import static dev.cetera.apply.ApplyFixture.delete;
import static dev.cetera.apply.ApplyFixture.op;
import static dev.cetera.apply.ApplyFixture.put;
import static dev.cetera.apply.ApplyFixture.raftRequest;
import static dev.cetera.apply.ApplyFixture.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.IndexLimits;
import dev.cetera.mvcc.Attachments;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.StoreLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Entries whose changes exceed the memory of a transaction, compared with the same entries applied in memory.
class TxnSpillTest {
    private static final int KEY_COUNT = 90;
    private static final long LEASE_ID = 7;

    /// About four changes fit, so that an entry stages enough runs to merge them.
    private static final StateLimits SMALL_LIMITS = StateLimits.DEFAULTS.withStore(StoreLimits.DEFAULTS
            .withIndex(new IndexLimits(4, 1_000, 256, 1 << 16, 50, 4))
            .withTxnBytes(2_000));

    enum LargeEntry {
        DELETE(raftRequest(delete("key", "kez").setPrevKv(true))),
        REVOKE(InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE_ID))),
        TXN(raftRequest(readsBetweenWrites()));

        private final InternalRaftRequest request;

        LargeEntry(InternalRaftRequest.Builder request) {
            this.request = request.build();
        }

        InternalRaftRequest.Builder request() {
            return request.toBuilder();
        }
    }

    private static String key(int number) {
        return "key" + (100 + number);
    }

    private static TxnRequest.Builder readsBetweenWrites() {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 20; i++) {
            txn.addSuccess(op(put(key(i), "").setIgnoreValue(true).setPrevKv(true)));
            txn.addSuccess(op(range(key(0)).setRangeEnd(ApplyFixture.bytes(key(22)))));
        }
        return txn.addSuccess(op(delete(key(20), "kez"))).addSuccess(op(range(key(3))));
    }

    /// Returns a machine with committed and uncommitted keys, most of them on one lease.
    private static ApplyFixture filledMachine(FakeDisk disk, StateLimits limits) throws IOException {
        var machine = new ApplyFixture(disk, limits);
        var _ = machine.apply(ApplyFixture.grant(LEASE_ID, 60));
        for (int i = 0; i < KEY_COUNT; i++) {
            var _ = machine.apply(raftRequest(put(key(i), "value" + i).setLease(i % 9 == 0 ? 0 : LEASE_ID)));
            if (i == KEY_COUNT / 2) {
                maintain(machine);
            }
        }
        return machine;
    }

    private static void maintain(ApplyFixture machine) throws IOException {
        machine.state.backend().commit();
        while (machine.state.store().maintain()) {
            machine.state.store().releaseObsolete();
        }
    }

    /// Describes what readers see.
    private static List<Object> state(ApplyFixture machine) throws IOException {
        var store = machine.state.store();
        var state = new ArrayList<Object>(List.of(
                machine.revision(), store.hashKv(0), machine.state.lessor().list(), new Attachments(store).size()));
        var allKeys = (Outcome.Success<RangeResult>) store.range(RangeQuery.between(new byte[] {0}, new byte[] {0}));
        allKeys.value().kvs().forEach(kv -> state.add(HexFormat.of().formatHex(kv.encoded())));
        return state;
    }

    private static List<Object> stateBefore() throws IOException {
        return state(filledMachine(new FakeDisk(1), StateLimits.DEFAULTS));
    }

    private static List<Object> stateAfter(LargeEntry entry) throws IOException {
        var machine = filledMachine(new FakeDisk(1), StateLimits.DEFAULTS);
        var _ = machine.apply(entry.request());
        return state(machine);
    }

    private static long diskOperations(LargeEntry entry) throws IOException {
        var disk = new FakeDisk(1);
        var machine = filledMachine(disk, SMALL_LIMITS);
        machine.state.backend().commit();
        long before = disk.operations();
        var _ = machine.apply(entry.request());
        return disk.operations() - before;
    }

    private static void assertIntact(ApplyFixture machine) throws IOException {
        maintain(machine);
        try (var snapshot = machine.state.backend().snapshot()) {
            assertThat(snapshot.check()).isEmpty();
        }
        assertThat(machine.state.backend().openTransactions()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void spilledTxnMatchesInMemoryTxn(LargeEntry entry) throws IOException {
        var inMemory = filledMachine(new FakeDisk(1), StateLimits.DEFAULTS);
        var disk = new FakeDisk(1);
        var spilling = filledMachine(disk, SMALL_LIMITS);
        var spilledRequestIds = new ArrayList<Long>();
        spilling.state.onSpill(spilledRequestIds::add);

        assertThat(spilling.applyForOutcome(entry.request())).isEqualTo(inMemory.applyForOutcome(entry.request()));

        assertThat(spilledRequestIds).hasSize(1);
        assertThat(spilling.state.backend().pendingBytes()).isZero();
        assertThat(spilling.state.store().tailSize()).isZero();
        assertThat(state(spilling)).isEqualTo(state(inMemory));
        assertThat(spilling.state.backend().hash())
                .isEqualTo(inMemory.state.backend().hash());
        assertIntact(spilling);
        assertThat(state(new ApplyFixture(disk.crash(), SMALL_LIMITS))).isEqualTo(state(inMemory));
    }

    @ParameterizedTest
    @EnumSource
    void spilledTxnIsAtomicUnderCrashAtAnyDiskOperation(LargeEntry entry) throws IOException {
        var before = stateBefore();
        var after = stateAfter(entry);
        long operations = diskOperations(entry);
        for (long faultOperation = 1; faultOperation <= operations; faultOperation++) {
            var disk = new FakeDisk(faultOperation);
            var machine = filledMachine(disk, SMALL_LIMITS);
            machine.state.backend().commit();
            long index = machine.state.backend().committedIndex();
            disk.failAt(disk.operations() + faultOperation, Fault.CRASH);
            assertThatThrownBy(() -> machine.apply(entry.request())).isInstanceOf(SimulatedCrash.class);
            assertThat(machine.revision()).isEqualTo(before.getFirst());

            var restarted = new ApplyFixture(disk.crash(), SMALL_LIMITS);
            if (restarted.state.backend().committedIndex() == index) {
                assertThat(state(restarted)).as("operation %d", faultOperation).isEqualTo(before);
                var _ = restarted.apply(entry.request());
            }
            assertThat(state(restarted)).as("operation %d", faultOperation).isEqualTo(after);
            assertIntact(restarted);
        }
    }

    @ParameterizedTest
    @EnumSource
    void fullDiskRollsBackSpilledTxnAndRetrySucceeds(LargeEntry entry) throws IOException {
        var before = stateBefore();
        var after = stateAfter(entry);
        long operations = diskOperations(entry);
        int rolledBack = 0;
        for (long faultOperation = 1; faultOperation <= operations; faultOperation++) {
            var disk = new FakeDisk(faultOperation);
            var machine = filledMachine(disk, SMALL_LIMITS);
            disk.failAt(disk.operations() + faultOperation, Fault.NO_SPACE);
            try {
                assertThat(machine.apply(entry.request())).isInstanceOf(ApplyResult.DiskFull.class);
            } catch (IOException e) {
                assertThat(machine.state.backend().isWritable()).isFalse();
                continue;
            }
            rolledBack++;
            assertThat(state(machine)).as("operation %d", faultOperation).isEqualTo(before);
            if (faultOperation % 2 == 0) {
                assertIntact(machine);
            }

            var _ = machine.apply(entry.request());
            assertThat(state(machine)).as("operation %d", faultOperation).isEqualTo(after);
            assertIntact(machine);
            assertThat(state(new ApplyFixture(disk.crash(), SMALL_LIMITS))).isEqualTo(after);
        }
        assertThat(rolledBack).isGreaterThan((int) operations / 2);
    }

    @Test
    void consecutiveSpilledTxnsMergeIndexRunsWithoutCommitter() throws IOException {
        var disk = new FakeDisk(1);
        var machine = new ApplyFixture(disk, SMALL_LIMITS);
        for (int round = 0; round < 60; round++) {
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 10; i++) {
                txn.addSuccess(op(put(key(round * 10 + i), "")));
            }
            var _ = machine.apply(raftRequest(txn));
        }
        var expected = state(machine);

        assertThat(expected).hasSize(4 + 600);
        assertThat(state(new ApplyFixture(disk.crash(), SMALL_LIMITS))).isEqualTo(expected);
    }

    /// The file is as a member with a larger heap, or etcd, would leave it.
    @Test
    void startupStagesUnindexedRevisionLargerThanMemtables() throws IOException {
        var disk = new FakeDisk(1);
        var machine = filledMachine(disk, StateLimits.DEFAULTS);
        var _ = machine.apply(LargeEntry.REVOKE.request());
        machine.state.backend().commit();

        var restarted = new ApplyFixture(disk.crash(), SMALL_LIMITS);

        assertThat(restarted.state.store().isIndexBehind()).isFalse();
        assertThat(state(restarted)).isEqualTo(stateAfter(LargeEntry.REVOKE));
        assertIntact(restarted);
    }
}

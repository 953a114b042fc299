package dev.cetera.apply;

import static dev.cetera.apply.Machine.ask;
import static dev.cetera.apply.Machine.delete;
import static dev.cetera.apply.Machine.op;
import static dev.cetera.apply.Machine.put;
import static dev.cetera.apply.Machine.range;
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
    private static final int KEYS = 90;
    private static final long LEASE = 7;

    /// About four changes fit, so that an entry stages enough runs to merge them.
    private static final StateLimits SMALL = StateLimits.DEFAULTS.withStore(StoreLimits.DEFAULTS
            .withIndex(new IndexLimits(4, 1_000, 256, 1 << 16, 50, 4))
            .withTxnBytes(2_000));

    enum LargeEntry {
        DELETE(ask(delete("key", "kez").setPrevKv(true))),
        REVOKE(InternalRaftRequest.newBuilder()
                .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE))),
        TXN(ask(readsBetweenWrites()));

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
            txn.addSuccess(op(range(key(0)).setRangeEnd(Machine.bytes(key(22)))));
        }
        return txn.addSuccess(op(delete(key(20), "kez"))).addSuccess(op(range(key(3))));
    }

    /// Returns a machine with committed and uncommitted keys, most of them on one lease.
    private static Machine filled(FakeDisk disk, StateLimits limits) throws IOException {
        var machine = new Machine(disk, limits);
        var _ = machine.entry(Machine.grant(LEASE, 60));
        for (int i = 0; i < KEYS; i++) {
            var _ = machine.entry(ask(put(key(i), "value" + i).setLease(i % 9 == 0 ? 0 : LEASE)));
            if (i == KEYS / 2) {
                maintain(machine);
            }
        }
        return machine;
    }

    private static void maintain(Machine machine) throws IOException {
        machine.state.backend().commit();
        while (machine.state.store().maintain()) {
            machine.state.store().tidy();
        }
    }

    /// Describes what readers see.
    private static List<Object> state(Machine machine) throws IOException {
        var store = machine.state.store();
        var state = new ArrayList<Object>(List.of(
                machine.revision(), store.hashKv(0), machine.state.leases().list(), new Attachments(store).size()));
        var all = (Outcome.Done<RangeResult>) store.range(RangeQuery.between(new byte[] {0}, new byte[] {0}));
        all.value().kvs().forEach(kv -> state.add(HexFormat.of().formatHex(kv.encoded())));
        return state;
    }

    private static List<Object> stateBefore() throws IOException {
        return state(filled(new FakeDisk(1), StateLimits.DEFAULTS));
    }

    private static List<Object> stateAfter(LargeEntry entry) throws IOException {
        var machine = filled(new FakeDisk(1), StateLimits.DEFAULTS);
        var _ = machine.entry(entry.request());
        return state(machine);
    }

    private static long diskOperations(LargeEntry entry) throws IOException {
        var disk = new FakeDisk(1);
        var machine = filled(disk, SMALL);
        machine.state.backend().commit();
        long before = disk.operations();
        var _ = machine.entry(entry.request());
        return disk.operations() - before;
    }

    private static void assertIntact(Machine machine) throws IOException {
        maintain(machine);
        try (var file = machine.state.backend().snapshot()) {
            assertThat(file.check()).isEmpty();
        }
        assertThat(machine.state.backend().transactions()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aSpilledEntryHasTheSameResponseAndStateAsOneInMemory(LargeEntry entry) throws IOException {
        var inMemory = filled(new FakeDisk(1), StateLimits.DEFAULTS);
        var disk = new FakeDisk(1);
        var spilling = filled(disk, SMALL);
        var spilled = new ArrayList<Long>();
        spilling.state.onSpill(spilled::add);

        assertThat(spilling.outcome(entry.request())).isEqualTo(inMemory.outcome(entry.request()));

        assertThat(spilled).hasSize(1);
        assertThat(spilling.state.backend().pendingBytes()).isZero();
        assertThat(spilling.state.store().remembered()).isZero();
        assertThat(state(spilling)).isEqualTo(state(inMemory));
        assertThat(spilling.state.backend().hash())
                .isEqualTo(inMemory.state.backend().hash());
        assertIntact(spilling);
        assertThat(state(new Machine(disk.crash(), SMALL))).isEqualTo(state(inMemory));
    }

    @ParameterizedTest
    @EnumSource
    void aPowerLossAtAnyDiskOperationLeavesTheWholeRevisionOrNone(LargeEntry entry) throws IOException {
        var before = stateBefore();
        var after = stateAfter(entry);
        long operations = diskOperations(entry);
        for (long at = 1; at <= operations; at++) {
            var disk = new FakeDisk(at);
            var machine = filled(disk, SMALL);
            machine.state.backend().commit();
            long index = machine.state.backend().committedIndex();
            disk.failAt(disk.operations() + at, Fault.CRASH);
            assertThatThrownBy(() -> machine.entry(entry.request())).isInstanceOf(SimulatedCrash.class);
            assertThat(machine.revision()).isEqualTo(before.getFirst());

            var restarted = new Machine(disk.crash(), SMALL);
            if (restarted.state.backend().committedIndex() == index) {
                assertThat(state(restarted)).as("operation %d", at).isEqualTo(before);
                var _ = restarted.entry(entry.request());
            }
            assertThat(state(restarted)).as("operation %d", at).isEqualTo(after);
            assertIntact(restarted);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aFullDiskAtAnyOperationRollsTheEntryBackUntilItIsAppliedAgain(LargeEntry entry) throws IOException {
        var before = stateBefore();
        var after = stateAfter(entry);
        long operations = diskOperations(entry);
        int rolledBack = 0;
        for (long at = 1; at <= operations; at++) {
            var disk = new FakeDisk(at);
            var machine = filled(disk, SMALL);
            disk.failAt(disk.operations() + at, Fault.NO_SPACE);
            try {
                assertThat(machine.entry(entry.request())).isInstanceOf(ApplyResult.DiskFull.class);
            } catch (IOException failedSync) {
                assertThat(machine.state.backend().isWritable()).isFalse();
                continue;
            }
            rolledBack++;
            assertThat(state(machine)).as("operation %d", at).isEqualTo(before);
            if (at % 2 == 0) {
                assertIntact(machine);
            }

            var _ = machine.entry(entry.request());
            assertThat(state(machine)).as("operation %d", at).isEqualTo(after);
            assertIntact(machine);
            assertThat(state(new Machine(disk.crash(), SMALL))).isEqualTo(after);
        }
        assertThat(rolledBack).isGreaterThan((int) operations / 2);
    }

    @Test
    void manyLargeEntriesInARowMergeTheirRunsWithoutTheCommitter() throws IOException {
        var disk = new FakeDisk(1);
        var machine = new Machine(disk, SMALL);
        for (int round = 0; round < 60; round++) {
            var txn = TxnRequest.newBuilder();
            for (int i = 0; i < 10; i++) {
                txn.addSuccess(op(put(key(round * 10 + i), "")));
            }
            var _ = machine.entry(ask(txn));
        }
        var expected = state(machine);

        assertThat(expected).hasSize(4 + 600);
        assertThat(state(new Machine(disk.crash(), SMALL))).isEqualTo(expected);
    }

    /// The file is as a member with a larger heap, or etcd, would leave it.
    @Test
    void aStartStagesARevisionThatTheIndexLacksAndThatExceedsTheMemtables() throws IOException {
        var disk = new FakeDisk(1);
        var machine = filled(disk, StateLimits.DEFAULTS);
        var _ = machine.entry(LargeEntry.REVOKE.request());
        machine.state.backend().commit();

        var restarted = new Machine(disk.crash(), SMALL);

        assertThat(restarted.state.store().isIndexBehind()).isFalse();
        assertThat(state(restarted)).isEqualTo(stateAfter(LargeEntry.REVOKE));
        assertIntact(restarted);
    }
}

package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.HashResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Kept;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class MaintenanceRequestsTest {
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final FakeDisk disk = new FakeDisk(1);

    private static LocalNode desk(SteppedEngine member) {
        return new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatal::add));
    }

    private static RangeRequest everything() {
        return RangeRequest.newBuilder()
                .setKey(ALL)
                .setRangeEnd(ALL)
                .setSerializable(true)
                .build();
    }

    /// No member of etcd could store it, nor start again with such an entry in its log.
    @Test
    void noAlarmOfNobodyIsNotProposed() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            long applied = member.engine.state().appliedIndex();
            var raised = new Kept<AlarmResponse>();
            desk(member)
                    .alarm(
                            AlarmRequest.newBuilder()
                                    .setAction(AlarmAction.ACTIVATE)
                                    .build(),
                            raised);
            member.settle();
            assertThat(raised.values).containsExactly(AlarmResponse.getDefaultInstance());
            assertThat(member.engine.state().appliedIndex()).isEqualTo(applied);
        }
    }

    @Test
    void onAFullDiskTheClientIsRefusedAndTheMemberGoesOn() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var localNode = desk(member);
            member.put("key", "x".repeat(100_000));
            member.settle();
            disk.limitCapacity(disk.usedBytes());
            var snapshot = new Kept<SnapshotSource>();
            localNode.snapshot(snapshot);
            var hash = new Kept<HashResponse>();
            localNode.hash(hash);
            var defragmented = new Kept<DefragmentResponse>();
            localNode.defragment(defragmented);
            assertThat(snapshot.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(hash.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(defragmented.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(member.fatal).isEmpty();

            disk.limitCapacity(Long.MAX_VALUE);
            localNode.defragment(defragmented);
            assertThat(defragmented.values).hasSize(1);
        }
    }

    @Test
    void aDefragmentationThatFailsForAnythingElseEndsTheMember() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.engine.timers().commit();
            member.settle();
            disk.failAt(disk.operations() + 1, Fault.IO_ERROR);
            var defragmented = new Kept<DefragmentResponse>();
            desk(member).defragment(defragmented);
            assertThat(defragmented.refusals).containsExactly(Refusal.STOPPED);
            assertThat(member.fatal).hasSize(1);
        }
    }

    /// A closed snapshot simulates one with an unreadable page.
    @Test
    void anImageThatCantBeReadEndsTheMember() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var taken = new Kept<SnapshotSource>();
            desk(member).snapshot(taken);
            var image = taken.values.getFirst();
            image.close();
            assertThatThrownBy(() -> image.read(ByteBuffer.allocate(1))).isInstanceOf(IllegalStateException.class);
            assertThat(member.fatal).hasSize(1);
        }
    }

    @Test
    void whoeverWaitsForADefragmentationTakesNoReadersPlace() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var reads = new ArrayList<Runnable>();
            var maintenance = new ArrayList<Runnable>();
            var reading = new BlockingExecutor(reads::add, member.fatal::add);
            var writing = new BlockingExecutor(maintenance::add, member.fatal::add);
            var localNode = new LocalNode(member.engine, reading, reading, writing, reading);
            localNode.defragment(new Kept<>());
            localNode.snapshot(new Kept<>());
            localNode.hash(new Kept<>());
            assertThat(maintenance).hasSize(3);
            assertThat(reads).isEmpty();
            localNode.range(everything(), new Kept<>());
            assertThat(reads).hasSize(1);
        }
    }

    @Test
    void hashesOfAllKeysTakeNoReadersPlace() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var hashes = new ArrayList<Runnable>();
            var others = new BlockingExecutor(Runnable::run, member.fatal::add);
            var localNode = new LocalNode(
                    member.engine, others, others, others, new BlockingExecutor(hashes::add, member.fatal::add));
            var hash = new Kept<HashKVResponse>();
            localNode.hashKv(0, hash);
            var list = new Kept<RawRangeResponse>();
            localNode.range(everything(), list);
            assertThat(hash.isOpen()).isTrue();
            assertThat(list.values).hasSize(1);
            hashes.forEach(Runnable::run);
            assertThat(hash.values).hasSize(1);
        }
    }
}

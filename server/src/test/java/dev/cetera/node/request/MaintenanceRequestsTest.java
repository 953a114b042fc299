package dev.cetera.node.request;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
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
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class MaintenanceRequestsTest {
    private static final ByteString ZERO_KEY = ByteString.copyFrom(new byte[1]);

    private final FakeDisk disk = new FakeDisk(1);

    private static LocalNode nodeOf(SteppedEngine member) {
        return new LocalNode(member.engine, new BlockingExecutor(Runnable::run, member.fatalErrors::add));
    }

    private static RangeRequest allKeysRange() {
        return RangeRequest.newBuilder()
                .setKey(ZERO_KEY)
                .setRangeEnd(ZERO_KEY)
                .setSerializable(true)
                .build();
    }

    /// No member of etcd could store it, nor start again with such an entry in its log.
    @Test
    void alarmOfTypeNoneForMemberZeroIsNotProposed() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            long appliedIndex = member.engine.state().appliedIndex();
            var result = new RecordingCallback<AlarmResponse>();
            nodeOf(member)
                    .alarm(
                            AlarmRequest.newBuilder()
                                    .setAction(AlarmAction.ACTIVATE)
                                    .build(),
                            result);
            member.runUntilIdle();
            assertThat(result.values).containsExactly(AlarmResponse.getDefaultInstance());
            assertThat(member.engine.state().appliedIndex()).isEqualTo(appliedIndex);
        }
    }

    @Test
    void maintenanceOnFullDiskFailsWithNoSpaceAndIsNotFatal() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var localNode = nodeOf(member);
            member.put("key", "x".repeat(100_000));
            member.runUntilIdle();
            disk.limitCapacity(disk.usedBytes());
            var snapshot = new RecordingCallback<SnapshotSource>();
            localNode.snapshot(snapshot);
            var hash = new RecordingCallback<HashResponse>();
            localNode.hash(hash);
            var defragmentation = new RecordingCallback<DefragmentResponse>();
            localNode.defragment(defragmentation);
            assertThat(snapshot.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(hash.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(defragmentation.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(member.fatalErrors).isEmpty();

            disk.limitCapacity(Long.MAX_VALUE);
            localNode.defragment(defragmentation);
            assertThat(defragmentation.values).hasSize(1);
        }
    }

    @Test
    void ioErrorDuringDefragmentationIsFatal() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.engine.timers().commit();
            member.runUntilIdle();
            disk.failAt(disk.operations() + 1, Fault.IO_ERROR);
            var defragmentation = new RecordingCallback<DefragmentResponse>();
            nodeOf(member).defragment(defragmentation);
            assertThat(defragmentation.refusals).containsExactly(Refusal.STOPPED);
            assertThat(member.fatalErrors).hasSize(1);
        }
    }

    @Test
    void unreadableBackendSnapshotIsFatal() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("key", "to be damaged");
            member.runUntilIdle();
            var snapshot = new RecordingCallback<SnapshotSource>();
            nodeOf(member).snapshot(snapshot);
            var file = new String(disk.bytes(SteppedEngine.DB_FILE), ISO_8859_1);
            disk.flipBit(SteppedEngine.DB_FILE, file.indexOf("to be damaged"), 0);
            try (var image = snapshot.values.getFirst()) {
                assertThatThrownBy(() -> image.read(ByteBuffer.allocate(file.length())))
                        .isInstanceOf(CorruptionException.class);
            }
            assertThat(member.fatalErrors).hasSize(1);
        }
    }

    @Test
    void maintenanceDoesNotUseTheReadExecutor() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var readJobs = new ArrayList<Runnable>();
            var maintenanceJobs = new ArrayList<Runnable>();
            var readExecutor = new BlockingExecutor(readJobs::add, member.fatalErrors::add);
            var maintenanceExecutor = new BlockingExecutor(maintenanceJobs::add, member.fatalErrors::add);
            var localNode = new LocalNode(member.engine, readExecutor, readExecutor, maintenanceExecutor, readExecutor);
            localNode.defragment(new RecordingCallback<>());
            localNode.snapshot(new RecordingCallback<>());
            localNode.hash(new RecordingCallback<>());
            assertThat(maintenanceJobs).hasSize(3);
            assertThat(readJobs).isEmpty();
            localNode.range(allKeysRange(), new RecordingCallback<>());
            assertThat(readJobs).hasSize(1);
        }
    }

    @Test
    void hashKvDoesNotUseTheReadExecutor() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var hashJobs = new ArrayList<Runnable>();
            var inlineExecutor = new BlockingExecutor(Runnable::run, member.fatalErrors::add);
            var localNode = new LocalNode(
                    member.engine,
                    inlineExecutor,
                    inlineExecutor,
                    inlineExecutor,
                    new BlockingExecutor(hashJobs::add, member.fatalErrors::add));
            var hash = new RecordingCallback<HashKVResponse>();
            localNode.hashKv(0, hash);
            var range = new RecordingCallback<RawRangeResponse>();
            localNode.range(allKeysRange(), range);
            assertThat(hash.isPending()).isTrue();
            assertThat(range.values).hasSize(1);
            hashJobs.forEach(Runnable::run);
            assertThat(hash.values).hasSize(1);
        }
    }
}

package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.CallOrigin;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.node.RawRangeResponse;
import dev.cetera.node.ScanExecutor;
import dev.cetera.node.SnapshotSource;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.schema.KeyValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that long reads can be restarted, end with their call, and end before they raise the NOSPACE alarm.
final class LongReadsTest {
    private static final int KEYS = 300;
    private static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setSerializable(true)
            .build();

    private final SteppedEngine member;
    private final LocalNode node;

    /// The work after which a scan is restarted, and (next field) the work of its last attempt.
    private int restartUnits = Integer.MAX_VALUE;

    private int units;

    LongReadsTest() throws Exception {
        member = SteppedEngine.started(new FakeDisk(1), SteppedEngine.Settings.DEFAULTS.withQuotaBytes(5 << 20));
        node = new LocalNode(member.engine, BlockingExecutor.forScans(this::execute, member.fatalErrors::add));
    }

    private void execute(Object connection, boolean restartable, ScanExecutor.Task task) {
        units = 0;
        task.run(work -> {
            units += work;
            if (restartable && units > restartUnits) {
                throw new ScanExecutor.RestartException();
            }
        });
        if (restartable && units > restartUnits) {
            execute(connection, false, task);
        }
    }

    @AfterEach
    void assertNoLeaks() throws Exception {
        try (member) {
            assertThat(member.fatalErrors).isEmpty();
            assertThat(member.engine.sortMemory().usedBytes()).isZero();
            assertThat(member.engine.machine().backend().openTransactions()).isZero();
        }
    }

    private void overwriteAll(int valueBytes) throws Exception {
        for (int i = 1; i <= KEYS; i++) {
            member.put("k" + i, "v".repeat(valueBytes));
            if (i % 10 == 0) {
                member.runUntilIdle();
                member.compact(node.revision());
                member.runUntilIdle();
            }
        }
    }

    @Test
    void everyKindOfScanCanBeRestartedAndEndsWithItsCall() throws Exception {
        overwriteAll(1);
        for (var range : List.of(
                ALL.toBuilder().setKeysOnly(true),
                ALL.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND),
                ALL.toBuilder().setSortTarget(RangeRequest.SortTarget.VALUE),
                ALL.toBuilder().setMinModRevision(Long.MAX_VALUE))) {
            this.<RawRangeResponse>assertInterruptible((caller, callback) -> caller.range(range.build(), callback));
            assertInterruptible(
                    TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range)));
        }
        assertInterruptible(TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(ALL.getKey())
                        .setRangeEnd(ALL.getRangeEnd())
                        .setVersion(1)));
    }

    private void assertInterruptible(TxnRequest.Builder txn) throws Exception {
        this.<StreamedResponse<TxnResponse>>assertInterruptible(
                (caller, callback) -> caller.txn(txn.build(), callback));
    }

    private <T> void assertInterruptible(BiConsumer<Node, Callback<T>> read) throws Exception {
        restartUnits = KEYS / 2;
        var restarted = new RecordingCallback<T>();
        read.accept(node, restarted);
        member.runUntilIdle();
        assertThat(restarted.values).hasSize(1);
        assertThat(restarted.refusals).isEmpty();
        assertThat(units).isGreaterThanOrEqualTo(KEYS);

        var cancelled = new RecordingCallback<T>();
        read.accept(node.asCaller(new Caller.Anonymous(), new CallOrigin("connection", () -> units > 50)), cancelled);
        member.runUntilIdle();
        assertThat(cancelled.refusals).hasSize(1);
        assertThat(units).isBetween(50, 100);
    }

    @Test
    void stalledListAndDownloadEndBeforeTheyRaiseTheAlarm() throws Exception {
        overwriteAll(10_000);
        var list = new RecordingCallback<RawRangeResponse>();
        var download = new RecordingCallback<SnapshotSource>();
        node.range(ALL, list);
        node.snapshot(download);
        try (var log = new LogLines("mvcc")) {
            overwriteAll(10_000);
            assertThat(log.lines)
                    .anyMatch(line -> line.contains("ended a snapshot download: slow readers hold backend pages"));
        }

        assertThat(member.engine.machine().alarms().list()).isEmpty();
        var chunk = new RecordingCallback<List<KeyValue>>();
        Objects.requireNonNull(list.values.getFirst().stream()).readNext(1, chunk);
        assertThat(chunk.refusals).containsExactly(Refusal.ANSWER_TOO_LARGE);
        assertThatThrownBy(() -> download.values.getFirst().read(ByteBuffer.allocate(1)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("--quota-backend-bytes");
    }
}

package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.index.IndexLimits;
import dev.cetera.mvcc.StoreLimits;
import dev.cetera.node.engine.ScriptedFollower.FormerRole;
import dev.cetera.node.engine.ScriptedFollower.Scenario;
import dev.cetera.node.spi.CatchUpProgress.Phase;
import dev.cetera.node.spi.CatchUpProgress.State;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.node.spi.RaftReceiver.Resumption;
import dev.cetera.raftpb.TransferManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The sender flushes tiny memtables and the receiver does not, so a receiver has the sender's runs only if it took
/// them.
class ResumableTransferTest {
    private static final NodeLimits SMALL_MEMTABLES = NodeLimits.DEFAULTS.withState(NodeLimits.DEFAULTS
            .state()
            .withStore(StoreLimits.DEFAULTS.withIndex(new IndexLimits(4, 2000, 256, 1 << 16, 1000, 8))));

    private final Scenario scenario = Scenario.of(FormerRole.FOLLOWER, SMALL_MEMTABLES);
    private final TransferManifest manifest = scenario.manifest();
    private final int databaseBytes = scenario.database().length;
    private final FakeDisk disk = scenario.disk().kill();
    private final ScriptedFollower member = start(disk);

    ResumableTransferTest() throws Exception {
        assertThat(sentRuns()).isNotEmpty();
    }

    private ScriptedFollower start(FakeDisk targetDisk) throws Exception {
        var started = new ScriptedFollower(scenario, targetDisk);
        started.runUntilIdle();
        return started;
    }

    private int offset(ScriptedFollower receiver) throws IOException {
        return (int) ((Resumption.From) receiver.engine.receiver().resumption(manifest)).offset();
    }

    /// Sends from the receiver's offset up to `end`, and finishes the transfer if that is all.
    private void send(ScriptedFollower receiver, byte[] parts, int end) throws IOException {
        int offset = offset(receiver);
        try (var sink = receiver.engine.receiver().resumeSnapshot(scenario.message(), manifest, offset)) {
            sink.write(ByteBuffer.wrap(parts, offset, end - offset));
            if (end == parts.length) {
                sink.finish();
            }
        }
    }

    private void sendAll(ScriptedFollower receiver) throws Exception {
        send(receiver, scenario.parts(), scenario.parts().length);
        receiver.runUntilIdle();
    }

    private List<ByteBuffer> sentRuns() {
        var runs = new ArrayList<ByteBuffer>();
        int position = databaseBytes;
        for (long size : manifest.sizes().subList(1, manifest.sizes().size())) {
            runs.add(ByteBuffer.wrap(scenario.parts(), position, (int) size));
            position += (int) size;
        }
        return runs;
    }

    private List<ByteBuffer> storedRuns(FakeDisk targetDisk) {
        return targetDisk.files().entrySet().stream()
                .filter(file -> file.getKey().toString().endsWith(".run"))
                .map(file -> ByteBuffer.wrap(file.getValue()))
                .toList();
    }

    private static List<String> leftovers(FakeDisk targetDisk) throws IOException {
        return targetDisk.list(SteppedEngine.SNAP_DIR).stream()
                .filter(name -> name.contains("tmp") || name.endsWith(".snap.db"))
                .toList();
    }

    private void assertInstalled(ScriptedFollower receiver) throws IOException {
        assertThat(receiver.fatalErrors).isEmpty();
        assertThat(receiver.engine.state().appliedIndex()).isEqualTo(scenario.index());
        for (int i = 0; i < 60; i++) {
            assertThat(receiver.get("key" + i)).isEqualTo("value" + i);
        }
    }

    @Test
    void receivedKeyIndexReplacesLocalOne() throws Exception {
        sendAll(member);
        assertInstalled(member);
        member.engine.timers().commit();
        member.runUntilIdle();
        assertThat(storedRuns(disk)).containsExactlyInAnyOrderElementsOf(sentRuns());
        assertThat(leftovers(disk)).isEmpty();
        assertThat(member.engine.receiver().resumption(manifest)).isEqualTo(new Resumption.Delivered());
    }

    @ParameterizedTest
    @EnumSource(names = {"CRASH", "IO_ERROR", "NO_SPACE"})
    void transferResumesOrIsInstalledAfterFaultAtAnyDiskOperation(Fault fault) throws Exception {
        long operationsBefore = disk.operations();
        sendAll(member);
        int resumedCount = 0;
        for (long operation = 1; operation <= disk.operations() - operationsBefore; operation++) {
            var failingDisk = scenario.disk().kill();
            var first = start(failingDisk);
            failingDisk.failAt(failingDisk.operations() + operation, fault);
            try {
                sendAll(first);
            } catch (SimulatedCrash | IOException _) {
                // The transfer was refused, or the member has stopped.
            }
            var recoveredDisk = failingDisk.crash();
            try (var restarted = start(recoveredDisk)) {
                if (restarted.engine.receiver().resumption(manifest) instanceof Resumption.From(long offset)) {
                    resumedCount += offset > 0 ? 1 : 0;
                    sendAll(restarted);
                }
                assertInstalled(restarted);
                if (fault == Fault.CRASH) {
                    assertThat(storedRuns(recoveredDisk))
                            .as("crash at " + operation)
                            .containsAll(sentRuns());
                }
            }
        }
        if (fault == Fault.CRASH) {
            assertThat(resumedCount).isGreaterThan(5);
        }
    }

    @Test
    void aDamagedIndexIsRebuilt() throws Exception {
        var parts = scenario.parts().clone();
        parts[databaseBytes + 10] ^= 1;
        send(member, parts, parts.length);
        member.runUntilIdle();
        assertInstalled(member);
        assertThat(storedRuns(disk)).doesNotContainAnyElementsOf(sentRuns());
        assertThat(leftovers(disk)).isEmpty();
    }

    @Test
    void aDamagedValueIsRejected() throws Exception {
        var parts = new String(scenario.parts(), StandardCharsets.ISO_8859_1)
                .replace("value17", "value71")
                .getBytes(StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> send(member, parts, parts.length))
                .isInstanceOf(CorruptionException.class)
                .hasMessageContaining("checksum mismatch");
        assertThat(leftovers(disk)).isEmpty();
    }

    @Test
    void aDatabaseWithoutChecksumsIsRejected() {
        var parts = scenario.parts().clone();
        System.arraycopy(scenario.database(), 0, parts, 0, databaseBytes);
        assertThatThrownBy(() -> send(member, parts, parts.length)).hasMessageContaining("no checksums");
    }

    @Test
    void excessBytesAndResumeBeyondStoredOffsetAreRejected() throws Exception {
        var longer = Arrays.copyOf(scenario.parts(), scenario.parts().length + 1);
        assertThatThrownBy(() -> send(member, longer, longer.length)).hasMessageContaining("longer than");
        assertThatThrownBy(() -> member.engine.receiver().resumeSnapshot(scenario.message(), manifest, 4096))
                .hasMessageContaining("only 0 are stored");
        assertThat(leftovers(disk)).isEmpty();
    }

    @Test
    void theIndexOfAnIgnoredSnapshotIsDeleted() throws Exception {
        send(member, scenario.parts(), scenario.parts().length);
        sendAll(member);
        assertInstalled(member);
        member.engine.timers().commit();
        member.runUntilIdle();
        assertThat(storedRuns(disk)).containsExactlyInAnyOrderElementsOf(sentRuns());
    }

    @Test
    void anOpenTransferReportsItsProgressAndExcludesASecondConnection() throws Exception {
        try (var sink = member.engine.receiver().resumeSnapshot(scenario.message(), manifest, 0)) {
            sink.write(ByteBuffer.wrap(scenario.parts(), 0, 100));
            sink.write(ByteBuffer.wrap(scenario.parts(), 100, 100));
            assertThat(member.engine.environment().catchUp().current())
                    .isEqualTo(new State(Phase.TRANSFER, 100.0 / manifest.totalBytes(), -1));
            assertThatThrownBy(() -> offset(member)).hasMessageContaining("still open");
        }
        assertThat(member.engine.environment().catchUp().current()).isNull();
    }

    @Test
    void resumptionFromOlderTermIsRejectedAsStale() throws Exception {
        var stale =
                new TransferManifest(member.engine.state().status().term() - 1, manifest.index(), 7, manifest.sizes());
        assertThat(member.engine.receiver().resumption(stale)).isEqualTo(new Resumption.Stale());
    }

    @Test
    void anInterruptedTransferExpiresAfterFiveMinutes() throws Exception {
        send(member, scenario.parts(), databaseBytes + 1);
        for (long millis : List.of(0L, 299_000L, 1000L)) {
            assertThat(offset(member)).isEqualTo(databaseBytes);
            member.time.advance(millis);
            member.engine.timers().purge();
            member.runUntilIdle();
        }
        assertThat(leftovers(disk)).isEmpty();
    }

    @Test
    void anotherTransferDeletesAnInterruptedOne() throws Exception {
        send(member, scenario.parts(), databaseBytes);
        member.receive();
        member.runUntilIdle();
        assertInstalled(member);
        assertThat(leftovers(disk)).isEmpty();
    }
}

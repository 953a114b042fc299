package dev.cetera.node.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.apply.IncompatibleVersionException;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.ScriptedFollower.FormerRole;
import dev.cetera.node.engine.ScriptedFollower.Scenario;
import dev.cetera.raft.Message.InstallSnapshot;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReceivedSnapshotTest {
    private final Scenario scenario;
    private final FakeDisk disk;
    private final ScriptedFollower member;

    ReceivedSnapshotTest() throws Exception {
        scenario = Scenario.of(FormerRole.FOLLOWER);
        disk = scenario.disk().kill();
        member = new ScriptedFollower(scenario, disk);
        member.runUntilIdle();
    }

    private static InstallSnapshot withIndex(InstallSnapshot message, long index) {
        var meta = message.snapshot().meta();
        return withSnapshot(
                message,
                new Snapshot(
                        new SnapshotMeta(index, meta.term(), meta.conf()),
                        message.snapshot().data()));
    }

    private static InstallSnapshot withSnapshot(InstallSnapshot message, Snapshot snapshot) {
        return new InstallSnapshot(message.to(), message.from(), message.term(), snapshot);
    }

    private List<String> receivedFiles() throws IOException {
        return disk.list(SteppedEngine.SNAP_DIR).stream()
                .filter(name -> name.startsWith("tmp") || name.endsWith(".snap.db"))
                .toList();
    }

    private void drain(Stage stage) throws Exception {
        while (member.engine.runBatch(stage)) {}
    }

    private void assertInstalled() throws IOException {
        assertThat(member.engine.state().appliedIndex()).isGreaterThanOrEqualTo(scenario.index());
        assertThat(member.get("key59")).isEqualTo("value59");
        assertThat(member.fatalErrors).isEmpty();
    }

    // Invalid snapshots

    @Test
    void corruptDatabaseIsRejectedAndMemberKeepsRunning() throws Exception {
        var intact = scenario.database();
        var flipped = intact.clone();
        for (int offset = 8192; offset < flipped.length; offset += 512) {
            flipped[offset] ^= 1;
        }
        for (var invalid : List.of(
                new byte[0], new byte[100], new byte[100_000], Arrays.copyOf(intact, intact.length - 4096), flipped)) {
            assertThatThrownBy(() -> member.receive(scenario.message(), invalid))
                    .isInstanceOf(IOException.class);
            assertThat(receivedFiles()).isEmpty();
        }
        member.receive();
        member.runUntilIdle();
        assertInstalled();
    }

    @Test
    void databaseBelowSnapshotIndexIsRejected() throws Exception {
        long laterIndex = scenario.index() + 1_000;
        assertThatThrownBy(() -> member.receive(withIndex(scenario.message(), laterIndex), scenario.database()))
                .hasMessageContaining("below the snapshot index " + laterIndex);
        assertThat(receivedFiles()).isEmpty();
    }

    @Test
    void snapshotWithMalformedV2StoreIsRejected() throws Exception {
        var invalidSnapshot = new Snapshot(scenario.message().snapshot().meta(), "{\"Root\":7}".getBytes(UTF_8));
        assertThatThrownBy(() -> member.receive(withSnapshot(scenario.message(), invalidSnapshot), scenario.database()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("v2 store");
        assertThat(receivedFiles()).isEmpty();
    }

    @Test
    void snapshotAddressedToAnotherMemberIsRejected() {
        var misaddressed = new InstallSnapshot(
                77,
                scenario.message().from(),
                scenario.message().term(),
                scenario.message().snapshot());
        assertThatThrownBy(() -> member.engine.receiver().receiveSnapshot(misaddressed))
                .isInstanceOf(IOException.class);
    }

    @Test
    void concurrentSnapshotReceivesAreLimitedAndAbortFreesSlot() throws Exception {
        var first = member.engine.receiver().receiveSnapshot(scenario.message());
        var second = member.engine.receiver().receiveSnapshot(scenario.message());
        assertThat(receivedFiles()).hasSize(2);
        assertThatThrownBy(() -> member.engine.receiver().receiveSnapshot(scenario.message()))
                .hasMessage("too many database snapshots at once");
        first.close();
        first.close();
        second.close();
        assertThat(receivedFiles()).isEmpty();
        member.receive();
        member.runUntilIdle();
        assertInstalled();
    }

    /// Raft accepts both, and only the newer one is installed.
    @Test
    void twoSnapshotsInOneRaftBatchLeaveNoDatabaseFiles() throws Exception {
        member.receive(withIndex(scenario.message(), scenario.index() - 1), scenario.database());
        member.receive();
        member.runUntilIdle();
        assertInstalled();
        assertThat(receivedFiles()).isEmpty();
    }

    @Test
    void diskErrorDuringReceiveLeavesNoFilesAndIsNotFatal() throws Exception {
        for (var fault : List.of(Fault.NO_SPACE, Fault.IO_ERROR)) {
            int failures = 0;
            for (long operation = 1; ; operation++) {
                long start = disk.operations();
                disk.failAt(start + operation, fault);
                try {
                    member.receive(withIndex(scenario.message(), 1), scenario.database());
                    break;
                } catch (IOException expected) {
                    failures++;
                }
                assertThat(receivedFiles()).as(fault + " at " + operation).isEmpty();
            }
            assertThatThrownBy(() -> disk.createDirectories(Path.of("/elsewhere" + fault)))
                    .as("takes the fault that nothing came to")
                    .isInstanceOf(IOException.class);
            member.runUntilIdle();
            assertThat(receivedFiles()).as("raft had no use for it").isEmpty();
            assertThat(failures).isGreaterThanOrEqualTo(6);
        }
        member.receive();
        member.runUntilIdle();
        assertInstalled();
    }

    // Duplicate, late and concurrent snapshots

    @Test
    void duplicateSnapshotIsIgnoredAndItsDatabaseDeleted() throws Exception {
        member.receive();
        member.runUntilIdle();
        assertInstalled();
        for (long indexOffset = 0; indexOffset < 3; indexOffset++) {
            member.receive(withIndex(scenario.message(), scenario.index() - indexOffset), scenario.database());
            assertThat(receivedFiles()).hasSize(1);
            member.runUntilIdle();
            assertThat(receivedFiles()).isEmpty();
        }
        assertInstalled();
    }

    @Test
    void concurrentIdenticalSnapshotsShareOneDatabaseFile() throws Exception {
        var first = member.engine.receiver().receiveSnapshot(scenario.message());
        var second = member.engine.receiver().receiveSnapshot(scenario.message());
        for (var sink : List.of(first, second)) {
            sink.write(java.nio.ByteBuffer.wrap(scenario.database()));
        }
        first.finish();
        first.close();
        drain(Stage.RAFT);
        drain(Stage.BOLT);
        second.finish();
        second.close();
        drain(Stage.RAFT);
        drain(Stage.BOLT);
        assertThat(receivedFiles()).as("the first one needs it still").hasSize(1);
        member.runUntilIdle();
        assertInstalled();
        assertThat(receivedFiles()).isEmpty();
    }

    @Test
    void duplicateSnapshotDuringInstallLeavesNoFiles() throws Exception {
        member.receive();
        drain(Stage.RAFT);
        drain(Stage.WAL);
        drain(Stage.APPLY);
        member.receive();
        assertThat(receivedFiles()).hasSize(1);
        member.runUntilIdle();
        assertThat(receivedFiles()).isEmpty();
        assertInstalled();
    }

    @Test
    void newerSnapshotIsInstalledAfterPendingOne() throws Exception {
        member.receive(withIndex(scenario.message(), scenario.index() - 1), scenario.database());
        drain(Stage.RAFT);
        member.receive();
        drain(Stage.RAFT);
        drain(Stage.WAL);
        assertThat(receivedFiles()).hasSize(2);
        member.runUntilIdle();
        assertInstalled();
        assertThat(member.engine.state().appliedIndex()).isEqualTo(scenario.index());
        assertThat(receivedFiles()).isEmpty();
    }

    @Test
    void entriesFollowingSnapshotAreAppliedAfterInstall() throws Exception {
        member.receive();
        drain(Stage.RAFT);
        member.appendAfterSnapshot(5);
        member.runUntilIdle();
        assertInstalled();
        assertThat(member.get("after5")).isEqualTo("value");
    }

    // Interaction with other work

    @Test
    void installWorksWithDefragmentationAndOpenBackendSnapshot() throws Exception {
        var backend = member.engine.machine().backend();
        backend.defragment();
        member.receive();
        try (var oldImage = backend.snapshot()) {
            long size = oldImage.size();
            member.runUntilIdle();
            assertInstalled();
            var bytes = new byte[(int) size];
            assertThat(oldImage.readCopy(0, bytes, 0, bytes.length)).isEqualTo(bytes.length);
        }
        backend.defragment();
        member.appendAfterSnapshot(3);
        member.runUntilIdle();
        assertThat(member.get("after3")).isEqualTo("value");
        assertThat(backend.committedIndex()).isLessThanOrEqualTo(backend.consistentIndex());
        backend.commit();
        assertThat(backend.committedIndex()).isEqualTo(member.engine.state().appliedIndex());
    }

    @Test
    void installDropsPendingChangesOfOldBackend() throws Exception {
        var backend = member.engine.machine().backend();
        long appliedIndex = member.engine.state().appliedIndex();
        assertThat(backend.consistentIndex()).isEqualTo(appliedIndex);
        member.receive();
        member.runUntilIdle();
        assertThat(backend.pendingChanges()).isZero();
        assertThat(backend.committedIndex()).isGreaterThanOrEqualTo(scenario.index());
    }

    @Test
    void localSnapshotSupersededByReceivedOneIsIgnored() throws Exception {
        member.append(25);
        for (int i = 0; i < 3; i++) {
            drain(Stage.RAFT);
            drain(Stage.WAL);
            drain(Stage.APPLY);
        }
        assertThat(member.engine.state().appliedIndex()).isLessThan(scenario.index());
        member.receive();
        drain(Stage.RAFT);
        drain(Stage.WAL);
        drain(Stage.APPLY);
        assertThat(disk.list(SteppedEngine.SNAP_DIR))
                .filteredOn(name -> name.endsWith(".snap"))
                .hasSize(1);
        member.runUntilIdle();
        assertThat(disk.list(SteppedEngine.SNAP_DIR))
                .as("its own was waiting to be saved")
                .filteredOn(name -> name.endsWith(".snap"))
                .hasSize(2);
        member.appendAfterSnapshot(3);
        member.runUntilIdle();
        assertThat(member.get("after3")).isEqualTo("value");
        member.engine.timers().purge();
        member.runUntilIdle();
        try (var restarted = new ScriptedFollower(scenario, disk.kill())) {
            restarted.runUntilIdle();
            assertThat(restarted.get("after3")).isEqualTo("value");
        }
    }

    @Test
    void installInvalidatesOldViewsAndNewViewsSeeNewState() throws Exception {
        var store = member.engine.machine().store();
        var oldView = store.view();
        assertThat(oldView.isCurrent()).isTrue();
        member.receive();
        member.runUntilIdle();
        assertThat(oldView.isCurrent()).isFalse();
        assertThat(store.view().isCurrent()).isTrue();
        assertThat(store.view().revision()).isGreaterThan(oldView.revision());
        assertThat(store.range(dev.cetera.mvcc.RangeQuery.between("before".getBytes(UTF_8), new byte[0])
                        .atRevision(oldView.revision())))
                .isInstanceOf(Outcome.Success.class);
    }

    @Test
    void installIsReportedToMetrics() throws Exception {
        member.receive();
        assertThat(member.installEvents).containsOnly(0.0);
        member.runUntilIdle();
        assertThat(member.installEvents).endsWith(1.0);
        assertThat(member.metrics.server.snapshotApplyInProgress.value()).isZero();
    }

    @Test
    void installUpdatesTransportMembership() throws Exception {
        int updatesBefore = member.membershipUpdates.size();
        member.receive();
        member.runUntilIdle();
        assertThat(member.membershipUpdates).hasSizeGreaterThan(updatesBefore);
        assertThat(member.membershipUpdates.getLast())
                .isEqualTo(scenario.leader().state().membership());
    }

    // Cluster version and authentication

    @Test
    void snapshotWithUnsupportedClusterVersionIsFatal() throws Exception {
        var v2Store = new V2Store();
        v2Store.recover(scenario.message().snapshot().data());
        var members = new Members(v2Store);
        members.load();
        members.apply(Members.setVersion(1, new Version(3, 9, 0)));
        var newer = new Snapshot(scenario.message().snapshot().meta(), v2Store.save());
        member.receive(withSnapshot(scenario.message(), newer), scenario.database());
        assertThatThrownBy(member::runUntilIdle)
                .isInstanceOf(IncompatibleVersionException.class)
                .hasMessageContaining("cluster cannot be downgraded");
    }

    @Test
    void installRestoresAuthEnabledFromDatabase() throws Exception {
        var scratchDisk = new FakeDisk(1);
        var path = Path.of("/x/db");
        scratchDisk.put(path, scenario.database());
        try (var backend = Backend.open(scratchDisk, path)) {
            backend.put(Bucket.AUTH, "authEnabled".getBytes(US_ASCII), new byte[] {1});
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        member.receive(scenario.message(), scratchDisk.bytes(path));
        member.runUntilIdle();
        assertThat(member.engine.machine().authStore().current().isEnabled()).isTrue();
    }
}

package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.apply.IncompatibleVersionException;
import dev.cetera.cluster.Members;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.LockedException;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.logs.LogLines;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Settings;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.ProtoWriter;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class BootstrapTest {
    private static final Settings SNAPPING = Settings.DEFAULTS.withSnapshotCount(10);

    /// Returns a cleanly closed directory with snapshots and their WAL.
    private static FakeDisk withSnapshots() throws Exception {
        var disk = new FakeDisk(1);
        var member = SteppedEngine.started(disk, SNAPPING);
        for (int i = 0; i < 40; i++) {
            member.put("key", "value" + i);
            member.settle();
        }
        member.close();
        return disk.kill();
    }

    private static List<String> files(FakeDisk disk) throws IOException {
        var all = new ArrayList<String>();
        for (var dir : List.of(SteppedEngine.SNAP, SteppedEngine.WAL)) {
            for (var name : disk.list(dir)) {
                all.add(dir.resolve(name) + " " + disk.size(dir.resolve(name)));
            }
        }
        return all;
    }

    // Bootstrap

    @Test
    void foundingThatIsCutShortAnywhereIsTakenUpAgain() throws Exception {
        var whole = new FakeDisk(1);
        SteppedEngine.started(whole).close();
        for (long operation = 1; operation <= whole.operations(); operation++) {
            var disk = new FakeDisk(operation);
            disk.failAt(operation, Fault.CRASH);
            try {
                SteppedEngine.started(disk).close();
            } catch (SimulatedCrash expected) {
                // the injected crash
            }
            for (var after : List.of(disk.crash(), disk.kill())) {
                try (var member = SteppedEngine.started(after)) {
                    assertThat(member.published)
                            .as("cut at operation " + operation)
                            .isEqualTo(1);
                    var put = member.put("a", "1");
                    member.settle();
                    assertThat(put.values).hasSize(1);
                } catch (Exception | Error failed) {
                    throw new AssertionError("cut at operation " + operation, failed);
                }
            }
        }
    }

    @Test
    void aLogThatWasNeverFinishedIsNotFinishedForAnotherCluster() throws Exception {
        var disk = new FakeDisk(1);
        Wal.create(durable(disk), SteppedEngine.WAL, new Wal.Metadata(1, 2)).close();
        assertThatThrownBy(() -> SteppedEngine.started(disk))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("was created for member 1 of cluster 2 but bootstrap never finished");
    }

    private static FakeDisk durable(FakeDisk disk) throws IOException {
        disk.createDirectories(SteppedEngine.SNAP);
        return disk;
    }

    @Test
    void aDirectoryMayStandOnAFileSystemThatCanOnlyBeRead() throws Exception {
        var disk = new FakeDisk(1);
        disk.mode(Path.of("/"), "dr-xr-xr-x");
        try (var member = SteppedEngine.started(disk)) {
            assertThat(member.published).isEqualTo(1);
        }
    }

    @Test
    void aPowerLossLeavesTheDirectoriesAboveALogOfItsOwn() throws Exception {
        var disk = new FakeDisk(1);
        var log = Path.of("/logs/etcd/one");
        var config = Settings.DEFAULTS.config("one", "http://127.0.0.1:2380", log);
        var around = NodeEnvironment.of(
                        TimeSource.system(),
                        RaftTransport.NONE,
                        PeerClient.NONE,
                        new Metrics(Metrics.Detail.BASIC),
                        1,
                        _ -> {})
                .withWalOptions(new WalOptions(20_000));
        Bootstrap.open(disk, config, _ -> {}, around).close();
        for (int outcome = 0; outcome < 20; outcome++) {
            assertThat(Wal.exists(disk.crash(), log)).as("outcome " + outcome).isTrue();
        }
    }

    @Test
    void aBackendWithEntriesAndNoLogIsRefused() throws Exception {
        var disk = new FakeDisk(1);
        try (var backend = Backend.open(durable(disk), SteppedEngine.DB)) {
            backend.consistentIndex(5);
            backend.commit();
        }
        assertThatThrownBy(() -> SteppedEngine.started(disk))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("holds entries up to index 5, and there is no WAL");
    }

    /// CVE-2020-15113: etcd used an existing directory regardless of its permissions. Rejecting it would stop members
    /// that have run for years, so it only causes a warning.
    @Test
    void cve2020_15113ADirectoryThatOthersMayEnterIsNamed() throws Exception {
        var disk = durable(new FakeDisk(1));
        disk.mode(SteppedEngine.DATA, "drwxr-xr-x");
        try (var log = new LogLines("pkg/fileutil")) {
            SteppedEngine.started(disk).close();
            assertThat(log.lines)
                    .containsExactly("check file permission: directory \"/data\" exist, but the permission is"
                            + " \"drwxr-xr-x\". The recommended permission is \"-rwx------\" to prevent possible"
                            + " unprivileged access to the data.");
        }
        try (var log = new LogLines("pkg/fileutil")) {
            SteppedEngine.started(new FakeDisk(1)).close();
            assertThat(log.lines).isEmpty();
        }
    }

    // Restart

    @Test
    void anExistingMemberKeepsItsIdentityWhateverTheFlagsSay() throws Exception {
        var disk = new FakeDisk(1);
        long member;
        long cluster;
        try (var first = SteppedEngine.started(disk)) {
            member = first.engine.state().memberId();
            cluster = first.engine.state().clusterId();
        }
        try (var again = SteppedEngine.started(disk, Settings.DEFAULTS.withToken("other"))) {
            assertThat(again.engine.state().memberId()).isEqualTo(member);
            assertThat(again.engine.state().clusterId()).isEqualTo(cluster);
        }
    }

    @Test
    void everythingIsReplayedWithoutTheBackendWhenTheLogIsWhole() throws Exception {
        var disk = new FakeDisk(1);
        try (var first = SteppedEngine.started(disk)) {
            first.put("a", "1");
            first.settle();
        }
        disk.delete(SteppedEngine.DB);
        try (var again = SteppedEngine.started(disk)) {
            assertThat(again.get("a")).isEqualTo("1");
            assertThat(again.engine.machine().store().view().revision()).isEqualTo(2);
        }
    }

    /// Returns a directory whose WAL is older than its backend, as after copying two volumes at different times.
    private static FakeDisk withOlderLog() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        var segment = SteppedEngine.WAL.resolve(disk.list(SteppedEngine.WAL).getFirst());
        var older = disk.bytes(segment);
        try (var member = SteppedEngine.started(disk)) {
            for (int i = 0; i < 20; i++) {
                member.put("key", "value" + i);
                member.settle();
            }
        }
        disk.put(segment, older);
        return disk;
    }

    @Test
    void aMemberThatIsAloneGoesOnBehindItsDatabaseWhenTheLogIsOlder() throws Exception {
        var disk = withOlderLog();
        for (int i = 0; i < 2; i++) {
            try (var member = SteppedEngine.started(disk)) {
                assertThat(member.get("key")).isEqualTo(i == 0 ? "value19" : "new");
                var put = member.put("key", "new");
                member.settle();
                assertThat(put.values).hasSize(1);
                assertThat(member.get("key")).isEqualTo("new");
            }
        }
    }

    @Test
    void goingOnBehindTheDatabaseIsTakenUpAgainWhereverItWasCutShort() throws Exception {
        var left = withOlderLog();
        var whole = left.copy();
        SteppedEngine.started(whole).close();
        for (long operation = 1; operation <= whole.operations(); operation++) {
            var disk = left.copy();
            disk.failAt(operation, Fault.CRASH);
            try {
                SteppedEngine.started(disk).close();
            } catch (SimulatedCrash expected) {
                // the injected crash
            }
            for (var after : List.of(disk.crash(), disk.kill())) {
                try (var member = SteppedEngine.started(after)) {
                    var put = member.put("more", "value");
                    member.settle();
                    assertThat(put.values).as("cut at operation " + operation).hasSize(1);
                    assertThat(member.get("key")).isEqualTo("value19");
                } catch (Exception | Error failed) {
                    throw new AssertionError("cut at operation " + operation, failed);
                }
            }
        }
    }

    @Test
    void whereTheDatabaseKnowsOfOthersAnOlderLogStaysAsItIs() throws Exception {
        var disk = withOlderLog();
        long last = Wal.read(disk, SteppedEngine.WAL, Wal.SnapshotMark.NONE)
                .entries()
                .getLast()
                .index();
        try (var backend = Backend.open(disk, SteppedEngine.DB)) {
            backend.put(Bucket.MEMBERS, "4d".getBytes(StandardCharsets.US_ASCII), new byte[] {'{', '}'});
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            assertThat(member.engine.state().status().lastIndex()).isEqualTo(last);
        }
    }

    @Test
    void aLogThatEndsLongBeforeItsDatabaseIsRefused() throws Exception {
        var disk = withOlderLog();
        backendAt(disk, 1L << 40);
        assertThatThrownBy(() -> SteppedEngine.started(disk))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("/data/member/snap/db holds entries up to index 1099511627776: they do not");
    }

    /// Returns a directory whose WAL records the snapshot of a restore, and which lacks that snapshot's file.
    private static FakeDisk restoredWithoutSnapshotFile() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        try (var wal = Wal.open(disk, SteppedEngine.WAL, Wal.SnapshotMark.NONE, (_, _) -> {}, new WalOptions(20_000))
                .wal()) {
            wal.saveSnapshot(new Wal.SnapshotMark(1, 1));
        }
        return disk;
    }

    @Test
    void theLostSnapshotOfARestoreIsRecreatedSoThatNewMembersReceiveTheBackend() throws Exception {
        var disk = restoredWithoutSnapshotFile();
        SteppedEngine.started(disk).close();
        var snapshot = Snapshots.load(disk, SteppedEngine.DB.resolveSibling("0000000000000001-0000000000000001.snap"));
        assertThat(snapshot.meta().conf().voters()).hasSize(1);
        SteppedEngine.started(disk).close();
    }

    @Test
    void aRestoredMemberOfWhichOnlyTheLogIsLeftIsRefused() throws Exception {
        var disk = restoredWithoutSnapshotFile();
        disk.delete(SteppedEngine.DB);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("restored from a backup")
                    .hasMessageContaining("neither /data/member/snap/db nor the snapshot that the WAL in"
                            + " /data/member/wal begins with");
        }
    }

    @Test
    void aDirectoryInUseIsRefusedAndItsLocksAreLetGoOfAtTheEnd() throws Exception {
        var disk = new FakeDisk(1);
        try (var _ = SteppedEngine.started(disk)) {
            assertThatThrownBy(() -> SteppedEngine.started(disk)).isInstanceOf(LockedException.class);
        }
        SteppedEngine.started(disk).close();
    }

    @Test
    void aRefusedStartLetsGoOfItsLocks() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        try (var backend = Backend.open(disk, SteppedEngine.DB)) {
            backend.put(Bucket.AUTH_USERS, "u".getBytes(StandardCharsets.US_ASCII), new byte[] {10, 5});
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk))
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining("cannot decode a lease, alarm, user or role");
        }
        Backend.open(disk, SteppedEngine.DB).close();
    }

    @Test
    void aSnapshotWithoutTheBackendIsRefusedAndNothingIsTouched() throws Exception {
        var disk = withSnapshots();
        disk.delete(SteppedEngine.DB);
        var before = files(disk);
        for (int i = 0; i < 2; i++) {
            try (var log = new LogLines("etcdserver")) {
                assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                        .isInstanceOf(StartException.class)
                        .hasMessage("recovering backend from snapshot error: database snapshot file path error:"
                                + " snap: snapshot file doesn't exist (/data/member/snap/db is missing, and the snapshot"
                                + " is of index 44)");
                assertThat(String.join("\n", log.lines))
                        .containsSubsequence(
                                "Recovering from snapshot backend",
                                "failed to find database snapshot file (snap: snapshot file doesn't exist)");
            }
        }
        assertThat(files(disk)).isEqualTo(before);
    }

    @Test
    void whereTheLogHasForgottenWhatADamagedSnapshotCoversTheSnapshotIsNamed() throws Exception {
        var disk = withSnapshots();
        for (var name : disk.list(SteppedEngine.SNAP)) {
            if (name.endsWith(".snap")) {
                disk.flipBit(SteppedEngine.SNAP.resolve(name), 20, 0);
            }
        }
        var first = disk.list(SteppedEngine.WAL).getFirst();
        disk.rename(
                SteppedEngine.WAL.resolve(first),
                SteppedEngine.WAL.resolve(first.substring(0, 17) + "0000000000000005.wal"));
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith(
                            "open wal error: wal: file not found; damaged snapshots: [/data/member/snap/")
                    .hasMessageContaining(".snap.broken");
        }
    }

    /// etcd 3.5 and later put it in every such record.
    @Test
    void aSnapshotRecordHoldsTheConfiguration() throws Exception {
        var disk = withSnapshots();
        var newest = Objects.requireNonNull(new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {}).newest(_ -> true))
                .meta();
        byte[] expected = new ProtoWriter(64)
                .varint(1, newest.index())
                .varint(2, newest.term())
                .bytes(3, RaftCodec.encode(newest.conf()))
                .toBytes();
        var wal = new ByteArrayOutputStream();
        for (var name : disk.list(SteppedEngine.WAL)) {
            wal.writeBytes(disk.bytes(SteppedEngine.WAL.resolve(name)));
        }
        assertThat(HexFormat.of().formatHex(wal.toByteArray()))
                .contains(HexFormat.of().formatHex(expected));
    }

    @Test
    void whereTheLogBeginsWithAReceivedSnapshotThatIsDamagedTheSnapshotIsNamed() throws Exception {
        var disk = withSnapshots();
        var newest = Objects.requireNonNull(new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {}).newest(_ -> true))
                .meta();
        var metadata = Wal.read(disk, SteppedEngine.WAL, Wal.SnapshotMark.NONE).metadata();
        for (var name : disk.list(SteppedEngine.WAL)) {
            disk.delete(SteppedEngine.WAL.resolve(name));
        }
        try (var wal = Wal.create(disk, SteppedEngine.WAL, metadata)) {
            var mark = new Wal.SnapshotMark(newest.index(), newest.term());
            var state = new HardState(newest.term(), 0, newest.index());
            wal.goOnFrom(mark, newest.conf(), state);
            wal.append(state, List.of(new Entry(newest.term(), newest.index() + 1, EntryType.NORMAL, new byte[] {1})));
            wal.sync();
        }
        for (var name : disk.list(SteppedEngine.SNAP)) {
            if (name.endsWith(".snap")) {
                disk.flipBit(SteppedEngine.SNAP.resolve(name), 20, 0);
            }
        }
        assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("damaged snapshots: [/data/member/snap/")
                .hasMessageContaining(".snap.broken");
    }

    @Test
    void aBackendOlderThanTheSnapshotIsRefused() throws Exception {
        var disk = withSnapshots();
        disk.delete(SteppedEngine.DB);
        backendAt(disk, 5);
        assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("snap: snapshot file doesn't exist (/data/member/snap/db holds entries up to"
                        + " index 5, and the snapshot is of index");
    }

    private static void backendAt(FakeDisk disk, long index) throws IOException {
        try (var backend = Backend.open(disk, SteppedEngine.DB)) {
            backend.consistentIndex(index);
            backend.commit();
        }
    }

    @Test
    void aBackendThatCameWithTheSnapshotIsPutInItsPlace() throws Exception {
        var disk = withSnapshots();
        disk.rename(SteppedEngine.DB, received(disk));
        backendAt(disk, 5);
        try (var member = SteppedEngine.started(disk, SNAPPING)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    @Test
    void aBackendThatCameWithTheSnapshotServesWhereThereIsNoOther() throws Exception {
        var disk = withSnapshots();
        disk.rename(SteppedEngine.DB, received(disk));
        try (var member = SteppedEngine.started(disk, SNAPPING)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    @Test
    void whatAnEarlierRunHasLeftIsRemovedButNotFromUnderAMemberThatRuns() throws Exception {
        var disk = withSnapshots();
        var left = List.of("tmp0", "db.tmp.1", "0000000000000003.snap.db");
        for (var name : left) {
            disk.put(SteppedEngine.SNAP.resolve(name), new byte[1]);
        }
        try (var _ = SteppedEngine.started(disk, SNAPPING)) {
            assertThat(disk.list(SteppedEngine.SNAP)).doesNotContainAnyElementsOf(left);
            for (var name : left) {
                disk.put(SteppedEngine.SNAP.resolve(name), new byte[1]);
            }
            assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING)).isInstanceOf(LockedException.class);
            assertThat(disk.list(SteppedEngine.SNAP)).containsAll(left);
        }
    }

    @Test
    void entriesOfAnOlderTermThanTheSnapshotAreLeftBehindIt() throws Exception {
        // etcd leaves the earlier entries in the WAL when it receives a snapshot.
        var disk = withSnapshots();
        var newest = Objects.requireNonNull(new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {}).newest(_ -> true));
        long index = newest.meta().index();
        var meta = new SnapshotMeta(
                index + 5, newest.meta().term() + 7, newest.meta().conf());
        new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {}).save(new Snapshot(meta, newest.data()));
        long last;
        try (var wal = Wal.open(
                        disk,
                        SteppedEngine.WAL,
                        new Wal.SnapshotMark(index, newest.meta().term()),
                        (_, _) -> {},
                        new dev.cetera.wal.WalOptions(20_000))
                .wal()) {
            last = index + 10;
            var entries = new ArrayList<Entry>();
            for (long at = index + 1; at <= last; at++) {
                entries.add(new Entry(newest.meta().term(), at, EntryType.NORMAL, new byte[0]));
            }
            wal.append(HardState.NONE, entries);
            wal.saveSnapshot(new Wal.SnapshotMark(meta.index(), meta.term()));
            wal.append(new HardState(meta.term(), 0, meta.index()), List.of());
            wal.sync();
        }
        try (var backend = Backend.open(disk, SteppedEngine.DB)) {
            backend.consistentIndex(meta.index());
            backend.commit();
        }
        try (var member = new SteppedEngine(disk, SNAPPING)) {
            assertThat(member.engine.state().status().lastIndex()).isEqualTo(meta.index());
        }
    }

    @Test
    void aReceivedBackendThatIsOldItselfIsRefused() throws Exception {
        var disk = withSnapshots();
        disk.delete(SteppedEngine.DB);
        backendAt(disk, 7);
        disk.rename(SteppedEngine.DB, received(disk));
        backendAt(disk, 5);
        assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("index 7) does not match with snapshot (index ");
    }

    /// Returns the path of a received database for the newest snapshot.
    private static java.nio.file.Path received(FakeDisk disk) throws IOException {
        var newest = disk.list(SteppedEngine.SNAP).stream()
                .filter(name -> name.endsWith(".snap"))
                .sorted()
                .reduce((_, later) -> later)
                .orElseThrow();
        return SteppedEngine.SNAP.resolve(newest.substring(17, 33) + ".snap.db");
    }

    @Test
    void aSnapshotThatTheLogDoesNotNameIsPassedOver() throws Exception {
        var disk = withSnapshots();
        var snapshots = new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {});
        var newest = Objects.requireNonNull(snapshots.newest(_ -> true));
        var meta = newest.meta();
        snapshots.save(new Snapshot(new SnapshotMeta(meta.index() + 1_000, meta.term(), meta.conf()), newest.data()));
        try (var member = SteppedEngine.started(disk, SNAPPING)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    // Versions

    @Test
    void aClusterThatHasGoneBeyondThisReleaseIsRefused() throws Exception {
        var disk = withSnapshots();
        var snapshots = new Snapshots(disk, SteppedEngine.SNAP, (_, _) -> {});
        var newest = Objects.requireNonNull(snapshots.newest(_ -> true));
        var legacy = new V2Store();
        legacy.recover(newest.data());
        var members = new Members(legacy);
        members.load();
        members.apply(Members.setVersion(1, new Version(3, 8, 0)));
        snapshots.save(new Snapshot(newest.meta(), legacy.save()));
        var before = files(disk);

        assertThatThrownBy(() -> SteppedEngine.started(disk, SNAPPING))
                .isInstanceOf(IncompatibleVersionException.class)
                .hasMessage("cluster cannot be downgraded (current version: 3.7.5 is lower than determined cluster"
                        + " version: 3.8).");
        assertThat(files(disk)).isEqualTo(before);
    }
}

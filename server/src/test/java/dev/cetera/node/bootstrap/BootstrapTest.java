package dev.cetera.node.bootstrap;

import static dev.cetera.node.engine.SteppedEngine.DATA_DIR;
import static dev.cetera.node.engine.SteppedEngine.SNAP_DIR;
import static dev.cetera.node.engine.SteppedEngine.WAL_DIR;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.apply.IncompatibleVersionException;
import dev.cetera.cluster.Members;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.ForwardingDisk;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BootstrapTest {
    private static final Settings FREQUENT_SNAPSHOTS = Settings.DEFAULTS.withSnapshotCount(10);

    /// Returns a cleanly closed directory with snapshots and their WAL.
    private static FakeDisk diskWithSnapshots() throws Exception {
        var disk = new FakeDisk(1);
        var member = SteppedEngine.started(disk, FREQUENT_SNAPSHOTS);
        for (int i = 0; i < 40; i++) {
            member.put("key", "value" + i);
            member.runUntilIdle();
        }
        member.close();
        return disk.kill();
    }

    private static List<String> files(FakeDisk disk) throws IOException {
        var listing = new ArrayList<String>();
        for (var dir : List.of(SNAP_DIR, WAL_DIR)) {
            for (var name : disk.list(dir)) {
                listing.add(dir.resolve(name) + " " + disk.size(dir.resolve(name)));
            }
        }
        return listing;
    }

    // Bootstrap

    /// On a throttled disk, each sync delays the first election by a second.
    @Test
    void aRestartSyncsEachDirectoryAboveItsFilesOnce() throws Exception {
        var synced = new ArrayList<Path>();
        var disk = new ForwardingDisk(diskWithSnapshots()) {
            @Override
            public void syncDirectory(Path directory) throws IOException {
                synced.add(directory);
                super.syncDirectory(directory);
            }
        };
        Bootstrap.prepareDirectories(disk, Settings.DEFAULTS.config());
        assertThat(synced)
                .containsExactlyElementsOf(Stream.iterate(SNAP_DIR.getParent(), Objects::nonNull, Path::getParent)
                        .toList());
    }

    @Test
    void bootstrapResumesAfterCrashAtAnyDiskOperation() throws Exception {
        var cleanRun = new FakeDisk(1);
        SteppedEngine.started(cleanRun).close();
        for (long operation = 1; operation <= cleanRun.operations(); operation++) {
            var disk = new FakeDisk(operation);
            disk.failAt(operation, Fault.CRASH);
            try {
                SteppedEngine.started(disk).close();
            } catch (SimulatedCrash expected) {
                // the injected crash
            }
            for (var recoveredDisk : List.of(disk.crash(), disk.kill())) {
                try (var member = SteppedEngine.started(recoveredDisk)) {
                    assertThat(member.publishCount)
                            .as("cut at operation " + operation)
                            .isEqualTo(1);
                    var put = member.put("a", "1");
                    member.runUntilIdle();
                    assertThat(put.values).hasSize(1);
                } catch (Exception | Error e) {
                    throw new AssertionError("cut at operation " + operation, e);
                }
            }
        }
    }

    @Test
    void incompleteBootstrapOfAnotherClusterIsRejected() throws Exception {
        var disk = new FakeDisk(1);
        Wal.create(withSnapDir(disk), WAL_DIR, new Wal.Metadata(1, 2)).close();
        assertThatThrownBy(() -> SteppedEngine.started(disk))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("was created for member 1 of cluster 2 but bootstrap never finished");
    }

    private static FakeDisk withSnapDir(FakeDisk disk) throws IOException {
        disk.createDirectories(SNAP_DIR);
        return disk;
    }

    @Test
    void dataDirMayHaveReadOnlyParent() throws Exception {
        var disk = new FakeDisk(1);
        disk.mode(Path.of("/"), "dr-xr-xr-x");
        try (var member = SteppedEngine.started(disk)) {
            assertThat(member.publishCount).isEqualTo(1);
        }
    }

    @Test
    void parentsOfDedicatedWalDirSurvivePowerLoss() throws Exception {
        var disk = new FakeDisk(1);
        var walDir = Path.of("/logs/etcd/one");
        var config = Settings.DEFAULTS.config("one", "http://127.0.0.1:2380", walDir);
        var environment = NodeEnvironment.of(
                        TimeSource.system(),
                        RaftTransport.NONE,
                        PeerClient.NONE,
                        new Metrics(Metrics.Detail.BASIC),
                        1,
                        _ -> {})
                .withWalOptions(new WalOptions(20_000));
        Bootstrap.open(disk, config, _ -> {}, environment).close();
        for (int attempt = 0; attempt < 20; attempt++) {
            assertThat(Wal.exists(disk.crash(), walDir))
                    .as("outcome " + attempt)
                    .isTrue();
        }
    }

    @Test
    void nonEmptyBackendWithoutWalIsRejected() throws Exception {
        var disk = new FakeDisk(1);
        try (var backend = Backend.open(withSnapDir(disk), SteppedEngine.DB_FILE)) {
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
    void cve2020_15113DataDirAccessibleToOthersLogsWarning() throws Exception {
        var disk = withSnapDir(new FakeDisk(1));
        disk.mode(DATA_DIR, "drwxr-xr-x");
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
    void restartKeepsMemberAndClusterIdDespiteNewToken() throws Exception {
        var disk = new FakeDisk(1);
        long memberId;
        long clusterId;
        try (var first = SteppedEngine.started(disk)) {
            memberId = first.engine.state().memberId();
            clusterId = first.engine.state().clusterId();
        }
        try (var restarted = SteppedEngine.started(disk, Settings.DEFAULTS.withToken("other"))) {
            assertThat(restarted.engine.state().memberId()).isEqualTo(memberId);
            assertThat(restarted.engine.state().clusterId()).isEqualTo(clusterId);
        }
    }

    @Test
    void missingBackendIsRebuiltFromCompleteWal() throws Exception {
        var disk = new FakeDisk(1);
        try (var first = SteppedEngine.started(disk)) {
            first.put("a", "1");
            first.runUntilIdle();
        }
        disk.delete(SteppedEngine.DB_FILE);
        try (var restarted = SteppedEngine.started(disk)) {
            assertThat(restarted.get("a")).isEqualTo("1");
            assertThat(restarted.engine.machine().store().view().revision()).isEqualTo(2);
        }
    }

    /// Returns a directory whose WAL is older than its backend, as after copying two volumes at different times.
    private static FakeDisk diskWithStaleWal() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        var segment = WAL_DIR.resolve(disk.list(WAL_DIR).getFirst());
        var staleSegment = disk.bytes(segment);
        try (var member = SteppedEngine.started(disk)) {
            for (int i = 0; i < 20; i++) {
                member.put("key", "value" + i);
                member.runUntilIdle();
            }
        }
        disk.put(segment, staleSegment);
        return disk;
    }

    @Test
    void soleMemberAdvancesStaleWalToConsistentIndex() throws Exception {
        var disk = diskWithStaleWal();
        for (int i = 0; i < 2; i++) {
            try (var member = SteppedEngine.started(disk)) {
                assertThat(member.get("key")).isEqualTo(i == 0 ? "value19" : "new");
                var put = member.put("key", "new");
                member.runUntilIdle();
                assertThat(put.values).hasSize(1);
                assertThat(member.get("key")).isEqualTo("new");
            }
        }
    }

    @Test
    void advancingStaleWalResumesAfterCrashAtAnyDiskOperation() throws Exception {
        var staleDisk = diskWithStaleWal();
        var cleanRun = staleDisk.copy();
        SteppedEngine.started(cleanRun).close();
        for (long operation = 1; operation <= cleanRun.operations(); operation++) {
            var disk = staleDisk.copy();
            disk.failAt(operation, Fault.CRASH);
            try {
                SteppedEngine.started(disk).close();
            } catch (SimulatedCrash expected) {
                // the injected crash
            }
            for (var recoveredDisk : List.of(disk.crash(), disk.kill())) {
                try (var member = SteppedEngine.started(recoveredDisk)) {
                    var put = member.put("more", "value");
                    member.runUntilIdle();
                    assertThat(put.values).as("cut at operation " + operation).hasSize(1);
                    assertThat(member.get("key")).isEqualTo("value19");
                } catch (Exception | Error e) {
                    throw new AssertionError("cut at operation " + operation, e);
                }
            }
        }
    }

    @Test
    void staleWalIsNotAdvancedIfBackendListsOtherMembers() throws Exception {
        var disk = diskWithStaleWal();
        long lastIndex = Wal.read(disk, WAL_DIR, Wal.SnapshotMark.NONE)
                .entries()
                .getLast()
                .index();
        try (var backend = Backend.open(disk, SteppedEngine.DB_FILE)) {
            backend.put(Bucket.MEMBERS, "4d".getBytes(StandardCharsets.US_ASCII), new byte[] {'{', '}'});
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            assertThat(member.engine.state().status().lastIndex()).isEqualTo(lastIndex);
        }
    }

    @Test
    void walFarBehindBackendIsRejected() throws Exception {
        var disk = diskWithStaleWal();
        setConsistentIndex(disk, 1L << 40);
        assertThatThrownBy(() -> SteppedEngine.started(disk))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("/data/member/snap/db holds entries up to index 1099511627776: they do not");
    }

    /// Returns a directory whose WAL records the snapshot of a restore, and which lacks that snapshot's file.
    private static FakeDisk restoredWithoutSnapshotFile() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        try (var wal = Wal.open(disk, WAL_DIR, Wal.SnapshotMark.NONE, (_, _) -> {}, new WalOptions(20_000))
                .wal()) {
            wal.saveSnapshot(new Wal.SnapshotMark(1, 1));
        }
        return disk;
    }

    @Test
    void theLostSnapshotOfARestoreIsRecreatedSoThatNewMembersReceiveTheBackend() throws Exception {
        var disk = restoredWithoutSnapshotFile();
        SteppedEngine.started(disk).close();
        var snapshot =
                Snapshots.load(disk, SteppedEngine.DB_FILE.resolveSibling("0000000000000001-0000000000000001.snap"));
        assertThat(snapshot.meta().conf().voters()).hasSize(1);
        SteppedEngine.started(disk).close();
    }

    @Test
    void restoredMemberWithoutBackendAndSnapshotIsRejected() throws Exception {
        var disk = restoredWithoutSnapshotFile();
        disk.delete(SteppedEngine.DB_FILE);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("restored from a backup")
                    .hasMessageContaining("neither /data/member/snap/db nor the snapshot that the WAL in"
                            + " /data/member/wal begins with");
        }
    }

    @Test
    void dataDirIsLockedUntilMemberCloses() throws Exception {
        var disk = new FakeDisk(1);
        try (var _ = SteppedEngine.started(disk)) {
            assertThatThrownBy(() -> SteppedEngine.started(disk)).isInstanceOf(LockedException.class);
        }
        SteppedEngine.started(disk).close();
    }

    @Test
    void failedStartReleasesFileLocks() throws Exception {
        var disk = new FakeDisk(1);
        SteppedEngine.started(disk).close();
        try (var backend = Backend.open(disk, SteppedEngine.DB_FILE)) {
            backend.put(Bucket.AUTH_USERS, "u".getBytes(StandardCharsets.US_ASCII), new byte[] {10, 5});
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk))
                    .isInstanceOf(CorruptionException.class)
                    .hasMessageContaining("cannot decode a lease, alarm, user or role");
        }
        Backend.open(disk, SteppedEngine.DB_FILE).close();
    }

    @Test
    void snapshotWithoutBackendIsRejectedAndFilesAreUnchanged() throws Exception {
        var disk = diskWithSnapshots();
        disk.delete(SteppedEngine.DB_FILE);
        var filesBefore = files(disk);
        for (int i = 0; i < 2; i++) {
            try (var log = new LogLines("etcdserver")) {
                assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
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
        assertThat(files(disk)).isEqualTo(filesBefore);
    }

    @Test
    void errorNamesCorruptSnapshotIfWalWasPurged() throws Exception {
        var disk = diskWithSnapshots();
        for (var name : disk.list(SNAP_DIR)) {
            if (name.endsWith(".snap")) {
                disk.flipBit(SNAP_DIR.resolve(name), 20, 0);
            }
        }
        var first = disk.list(WAL_DIR).getFirst();
        disk.rename(WAL_DIR.resolve(first), WAL_DIR.resolve(first.substring(0, 17) + "0000000000000005.wal"));
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith(
                            "open wal error: wal: file not found; damaged snapshots: [/data/member/snap/")
                    .hasMessageContaining(".snap.broken");
        }
    }

    /// etcd 3.5 and later put it in every such record.
    @Test
    void walSnapshotRecordContainsConfState() throws Exception {
        var disk = diskWithSnapshots();
        var newest = requireNonNull(new Snapshots(disk, SNAP_DIR, (_, _) -> {}).loadNewest(_ -> true))
                .meta();
        byte[] expected = new ProtoWriter(64)
                .varint(1, newest.index())
                .varint(2, newest.term())
                .bytes(3, RaftCodec.encode(newest.conf()))
                .toBytes();
        var wal = new ByteArrayOutputStream();
        for (var name : disk.list(WAL_DIR)) {
            wal.writeBytes(disk.bytes(WAL_DIR.resolve(name)));
        }
        assertThat(HexFormat.of().formatHex(wal.toByteArray()))
                .contains(HexFormat.of().formatHex(expected));
    }

    @Test
    void errorNamesCorruptSnapshotIfWalStartsAtReceivedSnapshot() throws Exception {
        var disk = diskWithSnapshots();
        var newest = requireNonNull(new Snapshots(disk, SNAP_DIR, (_, _) -> {}).loadNewest(_ -> true))
                .meta();
        var metadata = Wal.read(disk, WAL_DIR, Wal.SnapshotMark.NONE).metadata();
        for (var name : disk.list(WAL_DIR)) {
            disk.delete(WAL_DIR.resolve(name));
        }
        try (var wal = Wal.create(disk, WAL_DIR, metadata)) {
            var mark = new Wal.SnapshotMark(newest.index(), newest.term());
            var state = new HardState(newest.term(), 0, newest.index());
            wal.resetToSnapshot(mark, newest.conf(), state);
            wal.append(state, List.of(new Entry(newest.term(), newest.index() + 1, EntryType.NORMAL, new byte[] {1})));
            wal.sync();
        }
        for (var name : disk.list(SNAP_DIR)) {
            if (name.endsWith(".snap")) {
                disk.flipBit(SNAP_DIR.resolve(name), 20, 0);
            }
        }
        assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("damaged snapshots: [/data/member/snap/")
                .hasMessageContaining(".snap.broken");
    }

    @Test
    void aBackendOlderThanTheSnapshotIsRefused() throws Exception {
        var disk = diskWithSnapshots();
        disk.delete(SteppedEngine.DB_FILE);
        setConsistentIndex(disk, 5);
        assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("snap: snapshot file doesn't exist (/data/member/snap/db holds entries up to"
                        + " index 5, and the snapshot is of index");
    }

    private static void setConsistentIndex(FakeDisk disk, long index) throws IOException {
        try (var backend = Backend.open(disk, SteppedEngine.DB_FILE)) {
            backend.consistentIndex(index);
            backend.commit();
        }
    }

    @Test
    void receivedSnapDbReplacesStaleBackend() throws Exception {
        var disk = diskWithSnapshots();
        disk.rename(SteppedEngine.DB_FILE, receivedDbPath(disk));
        setConsistentIndex(disk, 5);
        try (var member = SteppedEngine.started(disk, FREQUENT_SNAPSHOTS)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    @Test
    void receivedSnapDbReplacesMissingBackend() throws Exception {
        var disk = diskWithSnapshots();
        disk.rename(SteppedEngine.DB_FILE, receivedDbPath(disk));
        try (var member = SteppedEngine.started(disk, FREQUENT_SNAPSHOTS)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    @Test
    void leftoverFilesAreRemovedUnlessDataDirIsLocked() throws Exception {
        var disk = diskWithSnapshots();
        var leftovers = List.of("tmp0", "db.tmp.1", "0000000000000003.snap.db");
        for (var name : leftovers) {
            disk.put(SNAP_DIR.resolve(name), new byte[1]);
        }
        try (var _ = SteppedEngine.started(disk, FREQUENT_SNAPSHOTS)) {
            assertThat(disk.list(SNAP_DIR)).doesNotContainAnyElementsOf(leftovers);
            for (var name : leftovers) {
                disk.put(SNAP_DIR.resolve(name), new byte[1]);
            }
            assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                    .isInstanceOf(LockedException.class);
            assertThat(disk.list(SNAP_DIR)).containsAll(leftovers);
        }
    }

    @Test
    void walEntriesWithOlderTermThanSnapshotAreDropped() throws Exception {
        // etcd leaves the earlier entries in the WAL when it receives a snapshot.
        var disk = diskWithSnapshots();
        var newest = requireNonNull(new Snapshots(disk, SNAP_DIR, (_, _) -> {}).loadNewest(_ -> true));
        long index = newest.meta().index();
        var meta = new SnapshotMeta(
                index + 5, newest.meta().term() + 7, newest.meta().conf());
        new Snapshots(disk, SNAP_DIR, (_, _) -> {}).save(new Snapshot(meta, newest.data()));
        long lastIndex;
        try (var wal = Wal.open(
                        disk,
                        WAL_DIR,
                        new Wal.SnapshotMark(index, newest.meta().term()),
                        (_, _) -> {},
                        new dev.cetera.wal.WalOptions(20_000))
                .wal()) {
            lastIndex = index + 10;
            var entries = new ArrayList<Entry>();
            for (long entryIndex = index + 1; entryIndex <= lastIndex; entryIndex++) {
                entries.add(new Entry(newest.meta().term(), entryIndex, EntryType.NORMAL, new byte[0]));
            }
            wal.append(HardState.NONE, entries);
            wal.saveSnapshot(new Wal.SnapshotMark(meta.index(), meta.term()));
            wal.append(new HardState(meta.term(), 0, meta.index()), List.of());
            wal.sync();
        }
        try (var backend = Backend.open(disk, SteppedEngine.DB_FILE)) {
            backend.consistentIndex(meta.index());
            backend.commit();
        }
        try (var member = new SteppedEngine(disk, FREQUENT_SNAPSHOTS)) {
            assertThat(member.engine.state().status().lastIndex()).isEqualTo(meta.index());
        }
    }

    @Test
    void receivedSnapDbOlderThanSnapshotIsRejected() throws Exception {
        var disk = diskWithSnapshots();
        disk.delete(SteppedEngine.DB_FILE);
        setConsistentIndex(disk, 7);
        disk.rename(SteppedEngine.DB_FILE, receivedDbPath(disk));
        setConsistentIndex(disk, 5);
        assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("index 7) does not match with snapshot (index ");
    }

    /// Returns the path of a received database for the newest snapshot.
    private static java.nio.file.Path receivedDbPath(FakeDisk disk) throws IOException {
        var newest = disk.list(SNAP_DIR).stream()
                .filter(name -> name.endsWith(".snap"))
                .sorted()
                .reduce((_, later) -> later)
                .orElseThrow();
        return SNAP_DIR.resolve(newest.substring(17, 33) + ".snap.db");
    }

    @Test
    void snapshotNotRecordedInWalIsIgnored() throws Exception {
        var disk = diskWithSnapshots();
        var snapshots = new Snapshots(disk, SNAP_DIR, (_, _) -> {});
        var newest = requireNonNull(snapshots.loadNewest(_ -> true));
        var meta = newest.meta();
        snapshots.save(new Snapshot(new SnapshotMeta(meta.index() + 1_000, meta.term(), meta.conf()), newest.data()));
        try (var member = SteppedEngine.started(disk, FREQUENT_SNAPSHOTS)) {
            assertThat(member.get("key")).isEqualTo("value39");
        }
    }

    // Versions

    @Test
    void clusterVersionNewerThanSupportedIsRejected() throws Exception {
        var disk = diskWithSnapshots();
        var snapshots = new Snapshots(disk, SNAP_DIR, (_, _) -> {});
        var newest = requireNonNull(snapshots.loadNewest(_ -> true));
        var v2Store = new V2Store();
        v2Store.recover(newest.data());
        var members = new Members(v2Store);
        members.load();
        members.apply(Members.setVersion(1, new Version(3, 8, 0)));
        snapshots.save(new Snapshot(newest.meta(), v2Store.save()));
        var filesBefore = files(disk);

        assertThatThrownBy(() -> SteppedEngine.started(disk, FREQUENT_SNAPSHOTS))
                .isInstanceOf(IncompatibleVersionException.class)
                .hasMessage("cluster cannot be downgraded (current version: 3.7.5 is lower than determined cluster"
                        + " version: 3.8).");
        assertThat(files(disk)).isEqualTo(filesBefore);
    }
}

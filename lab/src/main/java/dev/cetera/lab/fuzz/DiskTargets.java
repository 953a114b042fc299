package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;

/// Fuzz targets for WAL and snapshot files.
final class DiskTargets {
    private static final Path WAL_DIR = Path.of("/member/wal");
    private static final Path SNAPSHOT_DIR = Path.of("/member/snap");
    private static final WalOptions SMALL_SEGMENTS = new WalOptions(2048);
    private static final Wal.Metadata METADATA = new Wal.Metadata(0x1234, 0xabcd);

    private DiskTargets() {}

    // WAL

    /// Returns a target for a WAL directory. It lists the snapshot records, reads the WAL, opens it with repair,
    /// appends an entry and reads it again.
    static FuzzTarget wal() throws IOException {
        return FuzzTarget.of("wal", List.of(seedWal(3), seedWal(40)), Set.of(IOException.class), DiskTargets::readWal)
                .withMutations(
                        Bundle.mutatingPart(WalFrames.MUTATION, Havoc.INSTANCE),
                        Bundle.mutatingPart(WalFrames.MUTATION))
                .withRepair(Bundle.mappingParts(WalFrames::repair))
                .withBudget(new Budget(16L << 20, 100, 2_000));
    }

    private static byte[] seedWal(int entries) throws IOException {
        var disk = new FakeDisk(1);
        try (var wal = Wal.create(disk, WAL_DIR, METADATA, SMALL_SEGMENTS)) {
            for (int i = 1; i <= entries; i++) {
                var type = i % 7 == 0 ? EntryType.CONF_CHANGE : EntryType.NORMAL;
                wal.append(
                        new HardState(1 + i / 10, i % 3, i),
                        List.of(new Entry(1 + i / 10, i, type, new byte[i * 5 % 300])));
                wal.sync();
                if (i == 20) {
                    wal.saveSnapshot(new Wal.SnapshotMark(i, 1 + i / 10));
                }
            }
        }
        var bundle = new Bundle(List.of());
        for (var name : disk.list(WAL_DIR)) {
            bundle = bundle.withPart(name, withoutTail(disk.bytes(WAL_DIR.resolve(name))));
        }
        return bundle.pack();
    }

    /// Trims most of the segment's preallocated space.
    private static byte[] withoutTail(byte[] segment) {
        int end = segment.length;
        while (end > 0 && segment[end - 1] == 0) {
            end--;
        }
        return java.util.Arrays.copyOf(segment, Math.min(segment.length, (end + 7) / 8 * 8 + 64));
    }

    static FakeDisk disk(byte[] input, Path dir) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(dir);
        for (var part : Bundle.unpack(input).parts()) {
            // Skip invalid file names, which no real directory can contain.
            var name = part.name();
            if (!name.isEmpty() && name.indexOf('/') < 0 && name.indexOf('\0') < 0 && !name.matches("\\.\\.?")) {
                disk.put(dir.resolve(name), part.bytes());
            }
        }
        return disk;
    }

    private static String readWal(byte[] input) throws IOException {
        var disk = disk(input, WAL_DIR);
        var marks = Wal.validSnapshots(disk, WAL_DIR);
        var start = marks.isEmpty() ? Wal.SnapshotMark.NONE : marks.get(Math.floorMod(input.length, marks.size()));
        IOException readError = null;
        Wal.Replay readReplay = null;
        try {
            readReplay = Wal.read(disk, WAL_DIR, start);
            requireConsecutive(readReplay, start);
        } catch (IOException e) {
            readError = e;
        }
        Wal.Replay openedReplay;
        Entry appended;
        try (var log = openWal(disk, start)) {
            openedReplay = log.replay;
            requireConsecutive(openedReplay, start);
            long lastIndex = openedReplay.entries().isEmpty()
                    ? start.index()
                    : openedReplay.entries().getLast().index();
            if (lastIndex == Long.MAX_VALUE) {
                return "full";
            }
            appended = new Entry(Long.MAX_VALUE, lastIndex + 1, EntryType.NORMAL, new byte[100]);
            log.wal.append(new HardState(Long.MAX_VALUE, 1, 0), List.of(appended));
            log.wal.sync();
        }
        if (readReplay != null && !readReplay.equals(openedReplay)) {
            throw new AssertionError("read " + readReplay + " but opened " + openedReplay);
        }
        var expected = new ArrayList<>(openedReplay.entries());
        expected.add(appended);
        try (var reopened = openWal(disk, start)) {
            if (!reopened.replay.entries().equals(expected)) {
                throw new AssertionError("wrote " + expected + " but read " + reopened.replay.entries());
            }
        }
        return (readError == null ? "read " : "opened only ")
                + Math.min(2, openedReplay.entries().size()) + " " + Math.min(3, marks.size());
    }

    private record OpenWal(Wal wal, Wal.Replay replay) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            wal.close();
        }
    }

    private static OpenWal openWal(FakeDisk disk, Wal.SnapshotMark start) throws IOException {
        var opened = Wal.open(disk, WAL_DIR, start, (_, _) -> {}, SMALL_SEGMENTS);
        return new OpenWal(opened.wal(), opened.replay());
    }

    private static void requireConsecutive(Wal.Replay replay, Wal.SnapshotMark start) {
        long expected = start.index();
        for (var entry : replay.entries()) {
            expected++;
            if (entry.index() != expected) {
                throw new AssertionError("entry " + entry.index() + ", expected " + expected);
            }
        }
    }

    // Snapshot files

    /// Returns a target for a snapshot directory. It loads the newest readable snapshot, saves it and loads it again.
    static FuzzTarget snapshots() throws IOException {
        var seed = Bundle.of("0000000000000002-0000000000000027.snap", savedSnapshot(0x27))
                .withPart("0000000000000001-0000000000000003.snap", savedSnapshot(3))
                .withPart("0000000000000027.snap.db", new byte[5])
                .withPart("tmp0", new byte[3])
                .withPart("db.tmp.0", new byte[3])
                .withPart("db", new byte[9]);
        return FuzzTarget.of("snap", List.of(seed.pack()), Set.of(IOException.class), DiskTargets::readSnapshots)
                .withMutations(
                        Bundle.mutatingPart(ProtoMutation.INSTANCE), Bundle.mutatingPart(DiskTargets::mutateSnapshot))
                .withRepair(Bundle.mappingParts(DiskTargets::repairSnapshot));
    }

    private static Snapshot snapshot(long index) {
        var store = new V2Store();
        store.set("/0/version", "3.3.0");
        var conf = new ConfState(List.of(1L, 2L, -3L), List.of(4L), List.of(1L), List.of(5L), true);
        return new Snapshot(new SnapshotMeta(index, 2, conf), store.save());
    }

    private static byte[] savedSnapshot(long index) throws IOException {
        var disk = new FakeDisk(1);
        disk.createDirectories(SNAPSHOT_DIR);
        var snapshots = new Snapshots(disk, SNAPSHOT_DIR, (_, _) -> {});
        var snapshot = snapshot(index);
        snapshots.save(snapshot);
        return disk.bytes(snapshots.file(snapshot.meta()));
    }

    private static byte[] mutateSnapshot(byte[] file, java.util.Random random) {
        return repairSnapshot(ProtoMutation.INSTANCE.apply(file, random));
    }

    /// Re-encodes a snapshot file as a correct checksum followed by the data. Returns a malformed file unchanged.
    private static byte[] repairSnapshot(byte[] file) {
        try {
            var in = new dev.cetera.raftpb.ProtoReader("snapshot", file, 0, file.length);
            byte[] data = {};
            while (in.next()) {
                if (in.field() == 2) {
                    data = in.bytes("Data");
                } else {
                    in.skip();
                }
            }
            var crc = new CRC32C();
            crc.update(data);
            return new dev.cetera.raftpb.ProtoWriter(16 + data.length)
                    .varint(1, crc.getValue())
                    .bytes(2, data)
                    .toBytes();
        } catch (dev.cetera.raftpb.MalformedException e) {
            return file;
        }
    }

    private static String readSnapshots(byte[] input) throws IOException {
        var disk = disk(input, SNAPSHOT_DIR);
        var snapshots = new Snapshots(disk, SNAPSHOT_DIR, (_, _) -> {});
        var newest = snapshots.loadNewest(meta -> meta.index() != 1);
        snapshots.removeLeftovers(newest == null ? 0 : newest.meta().index());
        snapshots.purge(1, null);
        snapshots.deleteDatabases(index -> index > 9);
        try (var incoming = snapshots.receive(77)) {
            incoming.write(ByteBuffer.wrap("database".getBytes(UTF_8)));
            incoming.complete(_ -> {});
            incoming.publish();
        }
        if (newest == null) {
            return "none";
        }
        snapshots.save(newest);
        var reloaded = Snapshots.load(disk, snapshots.file(newest.meta()));
        if (!reloaded.equals(newest)) {
            throw new AssertionError("saved " + newest.meta() + " but loaded " + reloaded.meta());
        }
        return newest.data().length == 0 ? "empty" : "found";
    }

    // V2 store

    /// Returns a target for the v2 store's JSON in a snapshot. It checks the round trip and loads the membership
    /// from the store.
    static FuzzTarget v2Store() throws IOException {
        return FuzzTarget.of(
                        "v2-tree",
                        List.of(savedV2Store()),
                        Set.of(dev.cetera.v2.V2FormatException.class),
                        DiskTargets::readV2Store)
                .withMutations(JsonMutation.INSTANCE);
    }

    static byte[] savedV2Store() throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            var members = stateMachineFixture.machine().members();
            members.apply(Members.publish(7, 1, new Member.Attributes("m1", List.of("http://h:2379"))));
            members.apply(Members.setVersion(8, new Version(3, 3, 0)));
            members.apply(Members.add(9, Member.of(2, List.of("http://h2:2380"), "")));
            members.apply(Members.remove(10, 2));
            for (var request : EntryTargets.v2Requests()) {
                stateMachineFixture.apply(EntryType.NORMAL, request.toByteArray());
            }
            return stateMachineFixture.machine().saveV2Store();
        }
    }

    private static String readV2Store(byte[] input) throws IOException {
        var store = new V2Store();
        store.recover(input);
        byte[] saved = store.save();
        var reloaded = new V2Store();
        reloaded.recover(saved);
        if (!java.util.Arrays.equals(reloaded.save(), saved)) {
            throw new AssertionError(
                    "saved " + new String(saved, UTF_8) + " but recovered " + new String(reloaded.save(), UTF_8));
        }
        var members = new Members(store);
        members.load();
        return "members " + Math.min(3, members.current().members().size());
    }
}

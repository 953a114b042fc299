package dev.cetera.node.engine;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.snap.Snapshots;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Objects;

/// What etcd and etcdutl do to a stopped member's directory. Interoperability tests run the real programs.
public final class OtherPrograms {
    private OtherPrograms() {}

    /// Returns the backend of a cluster whose only key is `restored`.
    public static byte[] snapshot() throws Exception {
        try (var cluster = InMemoryCluster.started("source")) {
            var source = cluster.leader();
            source.put("restored", "value");
            cluster.advanceTime(200);
            source.stop();
            return source.disk.bytes(source.config.backendFile());
        }
    }

    /// Replaces the data directory as a restore without `--wal-dir` does, and keeps the files elsewhere.
    public static void restore(TestMember member, byte[] snapshot, String initialCluster, String name)
            throws Exception {
        var config = member.config;
        var disk = new FakeDisk(3);
        member.disk.files().forEach((path, bytes) -> {
            if (!path.startsWith(config.dataDir())) {
                disk.put(path, bytes);
            }
        });
        disk.put(config.backendFile(), snapshot);
        var parsed = InitialCluster.parse(initialCluster);
        var cluster = parsed.bootstrap(config.clusterToken());
        var store = new V2Store();
        var members = new Members(store);
        var entries = new ArrayList<Entry>();
        for (var change : cluster.confChanges()) {
            var _ = members.apply(change);
            entries.add(new Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, RaftCodec.encode(change)));
        }
        try (var bolt = Bolt.open(disk, config.backendFile(), BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            Objects.requireNonNull(tx.bucket(Bucket.META.bytes()))
                    .put(
                            MetaKey.CONSISTENT_INDEX.bytes(),
                            ByteBuffer.allocate(8).putLong(entries.size()).array());
            tx.commit();
        }
        var ids = new Wal.Metadata(
                MemberId.ofInitialMember(parsed.urls(name), config.clusterToken()), cluster.clusterId());
        var meta = new SnapshotMeta(entries.size(), 1, members.current().confState());
        try (var wal = Wal.create(disk, config.memberDir().resolve("wal"), ids, new WalOptions(20_000))) {
            wal.append(new HardState(1, 0, entries.size()), entries);
            new Snapshots(disk, config.snapDir(), (_, _) -> {}).save(new Snapshot(meta, store.save()));
            wal.saveSnapshot(new Wal.SnapshotMark(meta.index(), 1), meta.conf());
            wal.sync();
        }
        member.engine = null;
        member.disk = disk;
    }

    /// Restores a member with its own flags.
    public static void restore(TestMember member, byte[] snapshot) throws Exception {
        restore(member, snapshot, member.config.initialCluster(), member.name);
    }

    /// Commits to the backend as etcd does, without an annotation.
    public static void commitAsEtcd(TestMember member) throws IOException {
        try (var bolt = Bolt.open(member.disk, member.config.backendFile(), BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.commit();
        }
    }
}

package dev.cetera.lab.sim.wipe;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.MemberId;
import dev.cetera.ctl.snapshot.Restore;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.OpenMode;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.recovery.LogStatus;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import dev.cetera.schema.Snapshot;
import dev.cetera.snap.Snapshots;
import java.io.IOException;

/// What `snapshot restore` and etcd do to a stopped member's disk. Stateless.
final class OtherPrograms {
    /// The only key of the snapshot that is restored.
    static final String RESTORED_KEY = "restored";

    private OtherPrograms() {}

    /// Returns a disk with a restored directory. It has the IDs of a bootstrap, as with etcdutl.
    static FakeDisk restore(MemberConfig config, long seed) throws IOException, BadClusterException {
        var disk = new FakeDisk(seed);
        disk.createDirectories(Host.SNAPSHOTS);
        try (var backend = Backend.open(disk, Host.BACKEND)) {
            var record = KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8(RESTORED_KEY))
                    .setCreateRevision(2)
                    .setModRevision(2)
                    .setVersion(1);
            backend.put(Bucket.KEY, Revision.putKey(2, 0), record.build().toByteArray());
            backend.consistentIndex(100);
            backend.commit();
        }
        var cluster = InitialCluster.parse(config.initialCluster()).bootstrap(config.clusterToken());
        long memberId = MemberId.ofInitialMember(config.peerUrls(), config.clusterToken());
        new Restore(disk, Host.SNAPSHOTS, Host.WAL_DIR, cluster, memberId, 0).run();
        // Each crash copies the disk, so the segment is cut to the size of the simulated ones.
        try (var segment =
                disk.open(Host.WAL_DIR.resolve(disk.list(Host.WAL_DIR).getFirst()), OpenMode.WRITE)) {
            segment.truncate(Host.WAL_SEGMENT_BYTES);
            segment.sync();
        }
        for (var directory = Host.SNAPSHOTS; directory != null; directory = directory.getParent()) {
            disk.syncDirectory(directory);
        }
        return disk;
    }

    /// Turns the directory of a member that has served into one that etcd has run since Cetera wrote `marker`: etcd
    /// leaves that file, and its commits have no annotation.
    ///
    /// @return false if the backend has no entry after the newest snapshot, and so looks like a received one
    static boolean leaveAsEtcd(FakeDisk disk, LogStatus.State marker) throws IOException {
        var snapshot = new Snapshots(disk, Host.SNAPSHOTS, (_, _) -> {}).loadNewest(_ -> true);
        try (var backend = Snapshot.of(disk, Host.BACKEND)) {
            if (snapshot != null && backend.consistentIndex() <= snapshot.meta().index()) {
                return false;
            }
        }
        try (var bolt = Bolt.open(disk, Host.BACKEND, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.commit();
        }
        var memberDir = Host.SNAPSHOTS.resolveSibling("");
        disk.open(marker.marker(memberDir), OpenMode.CREATE).close();
        disk.syncDirectory(memberDir);
        return true;
    }
}

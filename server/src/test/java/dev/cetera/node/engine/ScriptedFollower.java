package dev.cetera.node.engine;

import dev.cetera.cluster.Membership;
import dev.cetera.disk.FakeDisk;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.node.spi.ResumableSource;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.TransferManifest;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A single engine for which the test plays the leader. Confined to the test thread.
final class ScriptedFollower implements AutoCloseable {
    /// A member on its disk and what its leader would send it.
    ///
    /// @param disk     as the member has left it
    /// @param message  the snapshot that it needs
    /// @param database what comes with it
    /// @param manifest describes the resumable form of the database
    /// @param parts    the bytes of that form
    /// @param leader   a member that has everything
    record Scene(
            FakeDisk disk,
            MemberConfig config,
            Message.InstallSnapshot message,
            byte[] database,
            TransferManifest manifest,
            byte[] parts,
            InMemoryCluster cluster,
            InMemoryCluster.One leader) {
        long index() {
            return message.snapshot().meta().index();
        }

        /// Three members, of which one is cut off and then needs a snapshot.
        static Scene of(Lagging how) throws Exception {
            return of(how, NodeLimits.DEFAULTS);
        }

        /// Like [#of(Lagging)], with limits for the members that wrote the files.
        static Scene of(Lagging how, NodeLimits sizes) throws Exception {
            var cluster = new InMemoryCluster("a", "b", "c");
            for (var one : cluster.all.values()) {
                one.config = SteppedEngine.Settings.DEFAULTS
                        .withSnapshotCount(20)
                        .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                        .config(one.name, one.peerUrl);
                one.sizes = sizes;
                one.start();
            }
            cluster.untilLed();
            var behind = how == Lagging.FOLLOWED ? cluster.follower() : cluster.leader();
            cluster.leader().put("before", "1");
            cluster.pass(200);
            cluster.cutOff(behind);
            if (how == Lagging.LED) {
                // The partitioned leader keeps appending entries that no other member receives.
                for (int i = 0; i < 200; i++) {
                    behind.put("lost" + i, "x");
                }
                cluster.settle();
                cluster.pass(6_000);
            }
            for (int i = 0; i < 60; i++) {
                cluster.leader().put("key" + i, "value" + i);
                cluster.settle();
            }
            return deliver(cluster, behind);
        }

        private static Scene deliver(InMemoryCluster cluster, InMemoryCluster.One behind) throws Exception {
            var disk = behind.disk.kill();
            behind.disk = disk.kill();
            behind.start();
            var caught = new ArrayList<Scene>();
            cluster.intercept = outgoing -> {
                if (caught.isEmpty()) {
                    var source = (ResumableSource) outgoing.database();
                    var message = outgoing.message();
                    var manifest = new TransferManifest(
                            message.term(), message.snapshot().meta().index(), 7, source.partSizes());
                    var parts = ByteBuffer.allocate((int) manifest.bytes());
                    while (source.readParts(parts.position(), parts) > 0) {}
                    caught.add(new Scene(
                            disk,
                            behind.config,
                            message,
                            read(outgoing),
                            manifest,
                            parts.array(),
                            cluster,
                            cluster.leader()));
                }
            };
            cluster.heal();
            for (int i = 0; i < 100 && caught.isEmpty(); i++) {
                cluster.pass(100);
            }
            cluster.intercept = null;
            return caught.getFirst();
        }

        private static byte[] read(OutgoingSnapshot outgoing) throws IOException {
            var all = ByteBuffer.allocate((int) outgoing.database().size());
            while (outgoing.database().read(all) > 0) {}
            return all.array();
        }
    }

    /// The role that the lagging member had before the partition.
    enum Lagging {
        FOLLOWED,
        /// Its log extends beyond the snapshot, with entries that no other member has.
        LED
    }

    private final class Ears implements RaftTransport {
        @Override
        public void send(List<Message> messages) {
            for (var message : messages) {
                if (message instanceof Message.AppendAccepted accepted) {
                    acknowledged = Math.max(acknowledged, accepted.index());
                }
            }
        }

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            throw new AssertionError("a follower sends no snapshots");
        }

        @Override
        public void members(Membership now) {
            told.add(now);
            installing.add(metrics.server.snapshotApplyInProgress.value());
        }

        @Override
        public void remotes(List<dev.cetera.cluster.Member> others) {}

        @Override
        public OptionalLong activeSince(long member) {
            return OptionalLong.empty();
        }
    }

    final Engine engine;
    final List<Membership> told = new ArrayList<>();
    final List<Throwable> fatal = new ArrayList<>();

    final Metrics metrics = new Metrics(Metrics.Detail.BASIC);

    /// The gauge `etcd_server_snapshot_apply_in_progress_total` at each change of the transport's members.
    final List<Double> installing = new ArrayList<>();

    /// The highest index that it has promised to keep.
    long acknowledged;

    final InMemoryCluster.OwnTime time = new InMemoryCluster.OwnTime();

    private final Scene scene;
    private boolean compactionDue;

    ScriptedFollower(Scene scene, FakeDisk disk) throws IOException {
        this.scene = scene;
        engine = Engine.open(
                disk,
                scene.config(),
                _ -> {},
                NodeEnvironment.of(time, new Ears(), PeerClient.NONE, metrics, 1, fatal::add)
                        .withWalOptions(new WalOptions(20_000))
                        .withContinueSoon(_ -> compactionDue = true));
        engine.timers().tick();
    }

    void receive() throws IOException {
        receive(scene.message(), scene.database());
    }

    void receive(Message.InstallSnapshot message, byte[] database) throws IOException {
        try (var inlet = engine.receiver().receiveSnapshot(message)) {
            for (int at = 0; at < database.length; at += 10_000) {
                inlet.write(ByteBuffer.wrap(database, at, Math.min(10_000, database.length - at)));
            }
            inlet.finish();
        }
    }

    /// Delivers committed entries that follow the snapshot.
    void follow(int entries) {
        var snapshot = scene.message().snapshot().meta();
        var next = new ArrayList<Entry>();
        for (int i = 1; i <= entries; i++) {
            next.add(entry(i));
        }
        long term = Math.max(scene.message().term(), engine.state().status().term());
        boolean _ = engine.receiver()
                .receive(new Message.Append(
                        engine.state().memberId(),
                        scene.message().from(),
                        term,
                        snapshot.term(),
                        snapshot.index(),
                        next,
                        snapshot.index() + entries));
    }

    /// Delivers committed entries that follow its last index.
    void append(int entries) {
        var now = engine.state().status();
        var next = new ArrayList<Entry>();
        for (int i = 1; i <= entries; i++) {
            next.add(new Entry(now.term(), now.lastIndex() + i, EntryType.NORMAL, entry(i).data()));
        }
        long lastTerm = engine.state().status().term();
        boolean _ = engine.receiver()
                .receive(new Message.Append(
                        engine.state().memberId(),
                        scene.message().from(),
                        scene.message().term(),
                        lastTerm,
                        now.lastIndex(),
                        next,
                        now.lastIndex() + entries));
    }

    private Entry entry(int number) {
        var put = SteppedEngine.put("after" + number, "value", 0)
                .setHeader(
                        dev.cetera.api.etcdserverpb.RequestHeader.newBuilder().setID(1_000 + number))
                .build();
        return new Entry(scene.message().term(), scene.index() + number, EntryType.NORMAL, put.toByteArray());
    }

    void settle() throws Exception {
        boolean moved = true;
        while (moved) {
            moved = false;
            for (var stage : Engine.Stage.values()) {
                moved |= engine.turn(stage);
            }
            if (compactionDue) {
                compactionDue = false;
                engine.timers().continueCompaction();
                moved = true;
            }
        }
    }

    long revision() {
        return engine.machine().store().view().revision();
    }

    KvHash hash(long revision) throws IOException {
        if (!(engine.machine().store().hashKv(revision) instanceof Outcome.Done<KvHash>(var hash))) {
            throw new AssertionError("no hash at " + revision);
        }
        return hash;
    }

    @Nullable
    String get(String key) throws IOException {
        return SteppedEngine.get(engine, key);
    }

    @Override
    public void close() throws IOException {
        engine.shutdown().rejectRequests();
        engine.close();
    }
}

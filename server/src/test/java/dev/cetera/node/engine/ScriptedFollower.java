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
    record Scenario(
            FakeDisk disk,
            MemberConfig config,
            Message.InstallSnapshot message,
            byte[] database,
            TransferManifest manifest,
            byte[] parts,
            InMemoryCluster cluster,
            InMemoryCluster.TestMember leader) {
        long index() {
            return message.snapshot().meta().index();
        }

        /// Three members, of which one is cut off and then needs a snapshot.
        static Scenario of(FormerRole formerRole) throws Exception {
            return of(formerRole, NodeLimits.DEFAULTS);
        }

        /// Like [#of(FormerRole)], with limits for the members that wrote the files.
        static Scenario of(FormerRole formerRole, NodeLimits limits) throws Exception {
            var cluster = new InMemoryCluster("a", "b", "c");
            for (var member : cluster.members.values()) {
                member.config = SteppedEngine.Settings.DEFAULTS
                        .withSnapshotCount(20)
                        .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                        .config(member.name, member.peerUrl);
                member.limits = limits;
                member.start();
            }
            cluster.awaitReady();
            var lagging = formerRole == FormerRole.FOLLOWER ? cluster.follower() : cluster.leader();
            cluster.leader().put("before", "1");
            cluster.advanceTime(200);
            cluster.partition(lagging);
            if (formerRole == FormerRole.LEADER) {
                // The partitioned leader keeps appending entries that no other member receives.
                for (int i = 0; i < 200; i++) {
                    lagging.put("lost" + i, "x");
                }
                cluster.runUntilIdle();
                cluster.advanceTime(6_000);
            }
            for (int i = 0; i < 60; i++) {
                cluster.leader().put("key" + i, "value" + i);
                cluster.runUntilIdle();
            }
            return captureSnapshot(cluster, lagging);
        }

        private static Scenario captureSnapshot(InMemoryCluster cluster, InMemoryCluster.TestMember lagging)
                throws Exception {
            var disk = lagging.disk.kill();
            lagging.disk = disk.kill();
            lagging.start();
            var captured = new ArrayList<Scenario>();
            cluster.snapshotInterceptor = outgoing -> {
                if (captured.isEmpty()) {
                    var source = (ResumableSource) outgoing.database();
                    var message = outgoing.message();
                    var manifest = new TransferManifest(
                            message.term(), message.snapshot().meta().index(), 7, source.partSizes());
                    var parts = ByteBuffer.allocate((int) manifest.totalBytes());
                    while (source.readParts(parts.position(), parts) > 0) {}
                    captured.add(new Scenario(
                            disk,
                            lagging.config,
                            message,
                            read(outgoing),
                            manifest,
                            parts.array(),
                            cluster,
                            cluster.leader()));
                }
            };
            cluster.heal();
            for (int i = 0; i < 100 && captured.isEmpty(); i++) {
                cluster.advanceTime(100);
            }
            cluster.snapshotInterceptor = null;
            return captured.getFirst();
        }

        private static byte[] read(OutgoingSnapshot outgoing) throws IOException {
            var buffer = ByteBuffer.allocate((int) outgoing.database().size());
            while (outgoing.database().read(buffer) > 0) {}
            return buffer.array();
        }
    }

    /// The role that the lagging member had before the partition.
    enum FormerRole {
        FOLLOWER,
        /// Its log extends beyond the snapshot, with entries that no other member has.
        LEADER
    }

    private final class RecordingTransport implements RaftTransport {
        @Override
        public void send(List<Message> messages) {
            for (var message : messages) {
                if (message instanceof Message.AppendAccepted accepted) {
                    acknowledgedIndex = Math.max(acknowledgedIndex, accepted.index());
                }
            }
        }

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {
            throw new AssertionError("a follower sends no snapshots");
        }

        @Override
        public void updateMembers(Membership membership) {
            membershipUpdates.add(membership);
            installEvents.add(metrics.server.snapshotApplyInProgress.value());
        }

        @Override
        public void addRemotes(List<dev.cetera.cluster.Member> others) {}

        @Override
        public OptionalLong activeSince(long member) {
            return OptionalLong.empty();
        }
    }

    final Engine engine;
    final List<Membership> membershipUpdates = new ArrayList<>();
    final List<Throwable> fatalErrors = new ArrayList<>();

    final Metrics metrics = new Metrics(Metrics.Detail.BASIC);

    /// The gauge `etcd_server_snapshot_apply_in_progress_total` at each change of the transport's members.
    final List<Double> installEvents = new ArrayList<>();

    /// The highest index that it has promised to keep.
    long acknowledgedIndex;

    final InMemoryCluster.ManualClock time = new InMemoryCluster.ManualClock();

    private final Scenario scenario;
    private boolean compactionDue;

    ScriptedFollower(Scenario scenario, FakeDisk disk) throws IOException {
        this.scenario = scenario;
        engine = Engine.open(
                disk,
                scenario.config(),
                _ -> {},
                NodeEnvironment.of(time, new RecordingTransport(), PeerClient.NONE, metrics, 1, fatalErrors::add)
                        .withWalOptions(new WalOptions(20_000))
                        .withCompactionScheduler(_ -> compactionDue = true));
        engine.timers().tick();
    }

    void receive() throws IOException {
        receive(scenario.message(), scenario.database());
    }

    void receive(Message.InstallSnapshot message, byte[] database) throws IOException {
        try (var sink = engine.receiver().receiveSnapshot(message)) {
            for (int offset = 0; offset < database.length; offset += 10_000) {
                sink.write(ByteBuffer.wrap(database, offset, Math.min(10_000, database.length - offset)));
            }
            sink.finish();
        }
    }

    /// Delivers committed entries that follow the snapshot.
    void appendAfterSnapshot(int count) {
        var snapshot = scenario.message().snapshot().meta();
        var batch = new ArrayList<Entry>();
        for (int i = 1; i <= count; i++) {
            batch.add(entry(i));
        }
        long term = Math.max(scenario.message().term(), engine.state().status().term());
        boolean _ = engine.receiver()
                .receive(new Message.Append(
                        engine.state().memberId(),
                        scenario.message().from(),
                        term,
                        snapshot.term(),
                        snapshot.index(),
                        batch,
                        snapshot.index() + count));
    }

    /// Delivers committed entries that follow its last index.
    void append(int count) {
        var status = engine.state().status();
        var batch = new ArrayList<Entry>();
        for (int i = 1; i <= count; i++) {
            batch.add(new Entry(status.term(), status.lastIndex() + i, EntryType.NORMAL, entry(i).data()));
        }
        long lastTerm = engine.state().status().term();
        boolean _ = engine.receiver()
                .receive(new Message.Append(
                        engine.state().memberId(),
                        scenario.message().from(),
                        scenario.message().term(),
                        lastTerm,
                        status.lastIndex(),
                        batch,
                        status.lastIndex() + count));
    }

    private Entry entry(int number) {
        var put = SteppedEngine.put("after" + number, "value", 0)
                .setHeader(
                        dev.cetera.api.etcdserverpb.RequestHeader.newBuilder().setID(1_000 + number))
                .build();
        return new Entry(scenario.message().term(), scenario.index() + number, EntryType.NORMAL, put.toByteArray());
    }

    void runUntilIdle() throws Exception {
        boolean progressed = true;
        while (progressed) {
            progressed = false;
            for (var stage : Engine.Stage.values()) {
                progressed |= engine.runBatch(stage);
            }
            if (compactionDue) {
                compactionDue = false;
                engine.timers().continueCompaction();
                progressed = true;
            }
        }
    }

    long revision() {
        return engine.machine().store().view().revision();
    }

    KvHash hash(long revision) throws IOException {
        if (!(engine.machine().store().hashKv(revision) instanceof Outcome.Success<KvHash>(var hash))) {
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

package dev.cetera.launcher;

import dev.cetera.cluster.Membership;
import dev.cetera.config.Config;
import dev.cetera.embed.NodeFactory;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.FakeNode;
import dev.cetera.node.Node;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.TransferManifest;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A member that is ready at once, or when the test completes its future.
final class FakeMember implements NodeFactory, NodeFactory.RunningMember {
    final FakeNode node = new FakeNode();
    final CompletableFuture<Void> ready;
    boolean closed;
    boolean leadershipTransferred;
    Runnable onLeadershipTransfer = () -> {};
    Runnable onLinger = () -> {};
    Supplier<List<ServerServiceDefinition>> services = List::of;

    FakeMember() {
        this(CompletableFuture.completedFuture(null));
    }

    FakeMember(CompletableFuture<Void> ready) {
        this.ready = ready;
    }

    /// Returns the flags of a member that listens on free ports.
    static String[] arguments(Path dir) {
        return new String[] {
            "--name=s1",
            "--data-dir=" + dir,
            "--listen-client-urls=http://127.0.0.1:0",
            "--advertise-client-urls=http://127.0.0.1:0",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--initial-advertise-peer-urls=http://127.0.0.1:0",
            "--listen-metrics-urls=http://127.0.0.1:0",
            "--initial-cluster-release=3.3"
        };
    }

    @Override
    public RunningMember start(Config config, Metrics metrics, PeerAccess peerAccess, Consumer<Throwable> onExit) {
        return this;
    }

    @Override
    public Node node() {
        return node;
    }

    @Override
    public RaftReceiver raftReceiver() {
        return new NoOpRaftReceiver();
    }

    @Override
    public void lingerForQuorum(BooleanSupplier hasStreams) {
        onLinger.run();
    }

    @Override
    public void transferLeadership() throws InterruptedException {
        onLeadershipTransfer.run();
        if (Thread.interrupted()) { // like a real wait for the new leader
            throw new InterruptedException();
        }
        leadershipTransferred = !closed;
    }

    @Override
    public List<ServerServiceDefinition> services() {
        return services.get();
    }

    @Override
    public CompletableFuture<Void> ready() {
        return ready;
    }

    @Override
    public void close() {
        closed = true;
        node.close();
    }

    /// A receiver that gets no raft messages.
    private static final class NoOpRaftReceiver implements RaftReceiver {
        @Override
        public long memberId() {
            return 1;
        }

        @Override
        public long clusterId() {
            return 1;
        }

        @Override
        public Membership membership() {
            return new Membership(List.of(), Set.of(), null);
        }

        @Override
        public boolean receive(Message message) {
            return false;
        }

        @Override
        public void unreachable(long member) {}

        @Override
        public void snapshotDelivered(long member, boolean delivered) {}

        @Override
        public SnapshotSink receiveSnapshot(Message.InstallSnapshot message) throws IOException {
            throw new IOException("no");
        }

        @Override
        public Status status() {
            return new Status(memberId(), 1, 0, Role.FOLLOWER, 0, 0, 0);
        }

        @Override
        public Resumption resumption(TransferManifest manifest) {
            return new Resumption.From(0);
        }

        @Override
        public SnapshotSink resumeSnapshot(Message.InstallSnapshot message, TransferManifest manifest, long offset)
                throws IOException {
            return receiveSnapshot(message);
        }

        @Override
        public void removed(long peer) {}
    }
}

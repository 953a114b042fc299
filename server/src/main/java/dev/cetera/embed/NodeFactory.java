package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.heap.HeapPool;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Node;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.version.PresentedRelease;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Opens or bootstraps a member and starts it. The ports are already bound at that point and hold incoming connections.
/// Not part of the embedding API.
@FunctionalInterface
public interface NodeFactory {
    /// A member's peer transport and client, and the release that it presents to its peers.
    record PeerAccess(RaftTransport transport, PeerClient peerClient, PresentedRelease release) {}

    /// A member that has been started.
    interface RunningMember {
        Node node();

        /// Returns the receiver of Raft messages from peers.
        RaftReceiver raftReceiver();

        /// Returns the gRPC services that are not backed by [Node], such as the watch service.
        List<ServerServiceDefinition> services();

        /// Returns the interceptor through which all client requests must pass.
        default RequestInterceptor interceptor() {
            return RequestInterceptor.NONE;
        }

        /// Makes the member's pooled memory budgets borrow from a pool.
        default void attach(HeapPool pool) {}

        /// See [dev.cetera.memory.UnsentAccount#areViewsNeeded].
        default boolean areViewsNeeded() {
            return false;
        }

        /// Returns a future that completes when the member can serve clients, or fails if it never will.
        CompletableFuture<Void> ready();

        /// Sets the action that runs whenever the member is found to differ from the majority of its cluster.
        default void onDiverged(Runnable action) {}

        /// Transfers leadership if this member is the leader. Called before [#close] while peers are still
        /// reachable, and again in case the member was reelected. Blocks for a bounded time.
        void transferLeadership() throws InterruptedException;

        /// See [dev.cetera.node.runtime.LeadershipHandover#lingerForQuorum].
        void lingerForQuorum(BooleanSupplier hasStreams) throws InterruptedException;

        /// Stops the member. Pending requests fail, and acknowledged writes are on disk. Idempotent.
        void close() throws IOException, InterruptedException;
    }

    /// Starts a member.
    ///
    /// @param onFatal called once, from any thread, if the member cannot continue (a failed sync, a violated
    ///     invariant), or with a [dev.cetera.node.RemovedException] if it was removed from its cluster
    /// @throws IOException if the data directory is unusable; the message is meant for the operator
    RunningMember start(Config config, Metrics metrics, PeerAccess peerAccess, Consumer<Throwable> onFatal)
            throws IOException;
}

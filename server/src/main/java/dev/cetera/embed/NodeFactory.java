package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Node;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.PresentedRelease;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Opens or bootstraps a member and starts it. The ports are already bound at that point and hold incoming connections.
@FunctionalInterface
interface NodeFactory {
    /// A member's means of reaching its peers, and the release that it presents to them.
    ///
    /// @param acceptClients makes the client ports accept connections and hold them until the member serves
    record PeerAccess(RaftTransport link, PeerClient peers, PresentedRelease release, Runnable acceptClients) {}

    /// A member that has been started.
    interface Running {
        Node node();

        /// Where other members' messages go.
        RaftReceiver inbound();

        /// gRPC services of this member beside those in front of [Node]: the watch service.
        List<ServerServiceDefinition> services();

        /// Done when the member can serve clients; fails when it never will.
        CompletableFuture<Void> ready();

        /// Completes if the member is found to differ from the majority of its cluster.
        default CompletableFuture<?> diverged() {
            return new CompletableFuture<>();
        }

        /// Hands leadership on before [#close], while the others can still be reached, and again where it may have
        /// come back. Blocks for a bounded time.
        void handOver() throws InterruptedException;

        /// Stops the member: what is outstanding is refused, what was acknowledged is on disk. Idempotent.
        void close() throws IOException, InterruptedException;
    }

    /// Starts a member.
    ///
    /// @param end told once, from any thread, when the member cannot go on (a failed sync, a broken
    ///     invariant), or by a [dev.cetera.node.RemovedException] when it has no more business
    /// @throws IOException when the data directory cannot be used; the message is for the operator
    Running start(Config config, Metrics metrics, PeerAccess peerAccess, Consumer<Throwable> end) throws IOException;
}

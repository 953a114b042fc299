package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.logs.LogLevel;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.join.BootstrapPermission;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// The steps of [Cetera#start(Config, Consumer)] one by one, for the launcher, which sets up the server log and
/// the signal handlers between them. Not part of the embedding API. Stateless.
public final class Standalone {
    private Standalone() {}

    /// Returns whether the member has no WAL yet, and therefore bootstraps or joins a cluster.
    public static boolean isNew(Config config) {
        return DiskMember.isNew(config);
    }

    /// Returns whether the member's flags allow it to bootstrap a cluster.
    public static BootstrapPermission checkBootstrap(Config config) {
        return V2BootstrapCheck.check(config);
    }

    /// Returns the release that a member with this configuration will most likely present.
    public static Version estimateRelease(Config config) {
        return DiskMember.estimateRelease(config);
    }

    /// Returns the configuration with the discovered initial cluster. Blocks until that cluster is complete.
    ///
    /// @throws dev.cetera.discovery.ClusterFullException if the discovery service has all initial members already
    public static Config discover(Config config, ClientSockets sockets) throws IOException {
        return DiscoveryStep.run(config, sockets);
    }

    /// The [NodeFactory] of a member on the real file system.
    public static NodeFactory.RunningMember openMember(
            Config config, Metrics metrics, NodeFactory.PeerAccess peerAccess, Consumer<Throwable> onFatal)
            throws IOException {
        return DiskMember.start(config, metrics, peerAccess, onFatal);
    }

    /// Like [#openMember], for a member that reports how far it is with a long start.
    public static NodeFactory nodeFactory(CatchUpProgress progress) {
        return (config, metrics, peerAccess, onFatal) ->
                DiskMember.start(config, metrics, peerAccess, onFatal, progress);
    }

    /// Binds the ports and starts the member that `factory` creates.
    ///
    /// @param onLogLevelChange called when an operator changes the log level over HTTP
    /// @param onFatal called once, on a dedicated thread, if the member cannot continue or was removed
    /// @param cancelled polled while a member with `--autopilot` waits to join a cluster; the start then fails
    /// @param bootstrapPermission whether a member with `--autopilot` may bootstrap a cluster if it finds none
    public static Cetera start(
            Config config,
            ClientSockets sockets,
            NodeFactory factory,
            Consumer<LogLevel> onLogLevelChange,
            Consumer<Throwable> onFatal,
            BooleanSupplier cancelled,
            BootstrapPermission bootstrapPermission)
            throws IOException {
        return Cetera.start(config, sockets, factory, onLogLevelChange, onFatal, cancelled, bootstrapPermission);
    }

    /// Returns whether autopilot repairs a member that has ended with this failure when it is started again.
    public static boolean isRepairable(Config config, Throwable failure) {
        return JoinStep.isRepairable(config, failure);
    }

    /// Returns whether a member has ended so that its next start recovers from a lost quorum.
    public static boolean isRecovering(Throwable cause) {
        return cause instanceof RecoveryWatcher.RestartException;
    }
}

package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.logs.LogLevel;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.join.BootstrapPermission;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A running member with its client and peer listeners. Start one with [#start(Config, Consumer)].
///
/// Thread-safe; [#close] is idempotent.
public final class Cetera implements AutoCloseable {
    private final MemberServer server;

    private Cetera(MemberServer server) {
        this.server = server;
    }

    /// Returns a builder that configures a member with Java types and starts it.
    public static MemberBuilder builder() {
        return new MemberBuilder();
    }

    /// Starts a member inside an application. Returns once the member is running, which may be before it can serve
    /// clients; see [#serving] and [#clientAddresses]. Signal handling and the log level are left to the
    /// application. With a discovery service, a new member first waits until all initial members have registered;
    /// an interrupt ends that wait. With `--autopilot`, a member without usable data likewise waits until a cluster
    /// has admitted it, and one that has ended because of damage is repaired by its next start.
    ///
    /// @param config the member's configuration, for example from [Config#ofFlags]
    /// @param onFatal called once, on a dedicated thread, if the member cannot continue, or with a
    ///     [dev.cetera.node.RemovedException] if it was removed from its cluster; the application should then close
    ///     the member or exit
    /// @throws IOException if the member cannot start; the message is meant for the operator
    public static Cetera start(Config config, Consumer<Throwable> onFatal) throws IOException {
        if (!config.settings().get(MemberSetting.PROXY).equals("off")) {
            throw new IOException("--proxy starts a v2 proxy, which cannot be embedded");
        }
        var permission = V2BootstrapCheck.check(config);
        // With autopilot, the member may still find a cluster to join.
        if (permission instanceof BootstrapPermission.Refused(var message)
                && !config.settings().get(MemberSetting.AUTOPILOT)) {
            throw new IOException(message);
        }
        try (var sockets = new ClientSockets(config)) {
            var discovered = DiscoveryStep.run(config, sockets);
            return start(discovered, sockets, DiskMember::start, _ -> {}, onFatal, () -> false, permission);
        }
    }

    /// Starts a member, after it has joined a cluster if it runs autopilot.
    ///
    /// @param onLogLevelChange called when an operator changes the log level over HTTP
    /// @param cancelled see [JoinStep#start]
    /// @param bootstrapPermission see [JoinStep#start]
    static Cetera start(
            Config config,
            ClientSockets sockets,
            NodeFactory factory,
            Consumer<LogLevel> onLogLevelChange,
            Consumer<Throwable> onFatal,
            BooleanSupplier cancelled,
            BootstrapPermission bootstrapPermission)
            throws IOException {
        PathCheck.run(config);
        sockets.tryListen();
        Interceptors.check(config.settings());
        JoinStep.Starter starter = () -> {
            var server = new MemberServer(config);
            server.start(sockets, factory, onLogLevelChange, onFatal);
            return new Cetera(server);
        };
        return config.settings().get(MemberSetting.AUTOPILOT)
                ? JoinStep.start(config, sockets, cancelled, bootstrapPermission, starter)
                : starter.start();
    }

    Metrics metrics() {
        return server.metrics();
    }

    /// Returns a future that completes when the member serves clients, or fails if it never will. Dependent actions
    /// may block.
    public CompletableFuture<Void> serving() {
        return server.serving();
    }

    /// Returns the addresses on which clients are served, in the order of the listen URLs. Those of
    /// `--listen-client-http-urls` come last.
    public List<InetSocketAddress> clientAddresses() {
        return server.clientListener().addresses();
    }

    /// Stops the member gracefully: transfers leadership, rejects new calls, waits for calls in progress, stops the
    /// member and releases its ports. Peer connections stay open until the member has stopped, because other
    /// members may be waiting for it.
    ///
    /// An interrupt cuts the waiting short, but the member is still closed. If another thread is already closing
    /// the member, this method returns when that has finished, so the member can then be started again.
    @Override
    public void close() {
        server.close();
    }

    /// Waits up to `millis` milliseconds until the member serves clients.
    ///
    /// @throws IOException if the member will never serve, or does not serve in time
    /// @throws InterruptedException if the calling thread is interrupted
    public void awaitServing(long millis) throws IOException, InterruptedException {
        try {
            serving().get(millis, TimeUnit.MILLISECONDS);
        } catch (java.util.concurrent.ExecutionException error) {
            throw new IOException(error.getCause());
        } catch (java.util.concurrent.TimeoutException e) {
            throw new IOException("the member is not ready to serve after " + millis + " ms", e);
        }
    }
}

package dev.cetera.launcher;

import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.config.Config;
import dev.cetera.config.ProxyCommand;
import dev.cetera.config.ProxySetting;
import dev.cetera.endpoint.Hosts;
import dev.cetera.logs.Log;
import dev.cetera.logs.LogLevel;
import dev.cetera.logs.Logs;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.proxy.grpc.GrpcProxy;
import dev.cetera.proxy.tcp.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Runs a proxy until a signal or a fatal error. Confined to the main thread.
final class ProxyProgram {
    private static final Log LOG = Log.of("etcdmain");

    /// Starts a proxy.
    @FunctionalInterface
    interface Starter {
        /// Starts the proxy and returns an action that stops it.
        ///
        /// @param onFatalError called if the proxy cannot continue
        Runnable start(EventLoops eventLoops, Consumer<Throwable> onFatalError) throws IOException;
    }

    private ProxyProgram() {}

    /// Runs the gateway or the gRPC proxy, and returns the exit code.
    static int run(Outcome.Proxy command, Logs logs, SystemdNotifier systemd) {
        boolean isGrpc = command.command() == ProxyCommand.GRPC_PROXY;
        logs.setLevel(isGrpc && command.settings().get(ProxySetting.DEBUG) ? LogLevel.DEBUG : LogLevel.INFO);
        if (isGrpc) {
            CryptoSetup.forGrpcProxy(command.settings());
        }
        try {
            return run(
                    (eventLoops, onFatalError) -> isGrpc
                            ? startGrpcProxy(command, eventLoops, onFatalError)::close
                            : startGateway(command, eventLoops)::close,
                    Signals.IgnoredInterrupt.STAYS_IGNORED,
                    systemd);
        } finally {
            logs.flush();
        }
    }

    /// Runs a proxy and returns the exit code, or 128 plus the signal number if a signal stopped it.
    static int run(Starter starter, Signals.IgnoredInterrupt ignoredInterrupt, SystemdNotifier systemd) {
        var exitFuture = new CompletableFuture<Integer>();
        try (var eventLoops = EventLoops.forProxy()) {
            var stop = starter.start(eventLoops, cause -> {
                LOG.critical(Main.describeError(cause));
                exitFuture.complete(Main.EXIT_FATAL);
            });
            Signals.installHandler(ignoredInterrupt, signal -> {
                if (!exitFuture.complete(Main.EXIT_BY_SIGNAL + signal)) {
                    Signals.raiseWithDefaultAction(signal);
                }
            });
            systemd.notifyReady();
            int code = exitFuture.join();
            systemd.notifyStopping();
            stop.run();
            return code > Main.EXIT_BY_SIGNAL && ProcessHandle.current().pid() == 1 ? 0 : code;
        } catch (IOException e) {
            LOG.critical(Main.describeError(e));
        } catch (IllegalArgumentException e) {
            LOG.critical(String.valueOf(e.getMessage()));
        }
        return Main.EXIT_FATAL;
    }

    static TcpProxy startGateway(Outcome.Proxy command, EventLoops eventLoops) throws IOException {
        var flags = command.settings();
        var listen = listenAddress(command);
        var identity = new Config.Tls("", "", "", flags.get(ProxySetting.GATEWAY_TRUSTED_CA_FILE), "", false, false);
        if (flags.isSet(ProxySetting.GATEWAY_TRUSTED_CA_FILE)
                && flags.get(ProxySetting.DISCOVERY_SRV).isEmpty()) {
            LOG.warning(
                    "--trusted-ca-file verifies only the targets of --discovery-srv; clients must verify the members");
        }
        var endpoints = new ArrayList<TcpProxy.Endpoint>();
        for (var endpoint : ProxyEndpoints.of(flags, identity, listen, eventLoops)) {
            var address = endpoint.address();
            if (address.isSocketFile()) {
                throw new IOException("endpoint " + address.text() + " is not a TCP address");
            }
            var url = new PeerUrl("http", address.host(), address.port());
            endpoints.add(new TcpProxy.Endpoint(url, endpoint.priority(), endpoint.weight()));
        }
        return new TcpProxy(eventLoops, listen, endpoints, flags.get(ProxySetting.RETRY_DELAY));
    }

    static GrpcProxy startGrpcProxy(Outcome.Proxy command, EventLoops eventLoops, Consumer<Throwable> onFatalError)
            throws IOException {
        var flags = command.settings();
        var listen = listenAddress(command);
        var identity = new Config.Tls(
                flags.get(ProxySetting.CERT),
                flags.get(ProxySetting.KEY),
                "",
                flags.get(ProxySetting.CACERT),
                "",
                false,
                false);
        var endpoints = ProxyEndpoints.of(flags, identity, listen, eventLoops).stream()
                .map(endpoint -> endpoint.address().text())
                .toList();
        return new GrpcProxy(eventLoops, listen, endpoints, flags, onFatalError);
    }

    private static InetSocketAddress listenAddress(Outcome.Proxy command) throws IOException {
        var url = command.listenUrl();
        try {
            return Hosts.listenAddress(url.host(), url.port());
        } catch (IllegalArgumentException | UnknownHostException e) {
            throw new IOException("listen tcp " + url.address() + ": " + e.getMessage(), e);
        }
    }
}

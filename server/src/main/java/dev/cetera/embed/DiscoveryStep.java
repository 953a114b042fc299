package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.discovery.Discovery;
import dev.cetera.logs.Log;
import dev.cetera.net.BindFailure;
import dev.cetera.tls.ServerTls;
import java.io.IOException;
import java.net.ServerSocket;
import java.util.List;

/// Runs discovery before a member starts, so that a failed discovery leaves no files. Stateless.
final class DiscoveryStep {
    private static final Log LOG = Log.of("etcdserver");

    private DiscoveryStep() {}

    /// Returns the configuration with the discovered initial cluster. A member that has a WAL skips discovery.
    ///
    /// @throws dev.cetera.discovery.ClusterFullException if the discovery service has all initial members already
    static Config run(Config config, ClientSockets sockets) throws IOException {
        sockets.tryListen();
        if (!Discovery.isConfigured(config)) {
            return config;
        }
        if (!DiskMember.isNew(config)) {
            LOG.warning("discovery token ignored since a cluster has already been initialized");
            // As in etcd, peers' certificates are checked against their hosts from now on.
            return config.withoutSrvDiscovery();
        }
        if (Discovery.usesService(config)) {
            checkCanStart(config, sockets);
        }
        return config.withDiscovered(Discovery.join(config));
    }

    /// Checks for the most common configuration errors first, because a registration permanently takes one of the
    /// cluster's slots, and a new voter counts towards its quorum.
    static void checkCanStart(Config config, ClientSockets sockets) throws IOException {
        if (TlsSettings.hasClusterCa(config)) {
            var _ = ClusterCaSettings.open(config);
        }
        for (var tls : List.of(config.security().peers(), config.security().clients())) {
            if (!tls.isEmpty()) {
                ServerTls.checkFiles(tls.certificate(), tls.key());
            }
            ServerTls.checkCrlIsUndamaged(tls.revoked());
        }
        for (var url : config.addresses().listenPeer()) {
            if (!url.isSocketFile() && !config.settings().get(MemberSetting.SOCKET_REUSE_PORT)) {
                var address = Listeners.tcpAddress(url);
                try (var socket = new ServerSocket()) {
                    socket.bind(address);
                } catch (IOException e) {
                    throw new BindFailure("tcp", url.address(), e);
                }
            }
        }
        sockets.listen();
    }
}

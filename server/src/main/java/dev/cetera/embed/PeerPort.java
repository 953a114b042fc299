package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Url;
import dev.cetera.disk.Disk;
import dev.cetera.http.CorsAndHostFilter;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.WebPolicy;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.EventLoops;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.Node;
import dev.cetera.node.bootstrap.DuplicateRestoreCheck;
import dev.cetera.peer.api.AutopilotEndpoints;
import dev.cetera.peer.api.PeerEndpoints;
import dev.cetera.peer.client.HttpPeerClient;
import dev.cetera.peer.rafthttp.PeerOptions;
import dev.cetera.peer.rafthttp.PeerTransport;
import dev.cetera.rpc.service.Services;
import dev.cetera.tls.ClientTls;
import dev.cetera.version.PresentedRelease;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// A member's peer listeners, with the transport and the client through which it reaches other members. Thread-safe.
final class PeerPort implements AutoCloseable {
    private static final Log LOG = Log.of("embed");

    private final Listeners listeners;
    private final ClientTls tls;
    private final PeerTransport transport;
    private final HttpPeerClient clientListener;
    private final MuxListener port;

    /// 0 until the member has started.
    private final AtomicLong clusterId = new AtomicLong();

    /// Binds the peer URLs. Requests are served after [#serve].
    PeerPort(
            Config config,
            PresentedRelease release,
            Metrics metrics,
            EventLoops eventLoops,
            Listeners listeners,
            int maxMessageBytes)
            throws IOException {
        var source = listeners.localDialAddress();
        if (source != null) {
            eventLoops.setSourceAddress(source);
        }
        this.listeners = listeners;
        this.tls = listeners.peerDialTls();
        var peerTransport = new PeerTransport(eventLoops, tls, options(config, release), metrics, TimeSource.system());
        this.transport = peerTransport;
        this.clientListener = new HttpPeerClient(eventLoops, tls, config.raft().electionMillis(), clusterId::get);
        clientListener.dialClientUrlsWith(listeners::clientUrlDialTls);
        clientListener.reportClusterCaWith(listeners::clusterCa);
        clientListener.reportClientCertificatesWith(listeners.seenCertificates()::report);
        var webPolicy = WebPolicy.forPeerPort(config);
        try {
            this.port = MuxListener.forPeers(
                    eventLoops,
                    listeners.peerAddresses(),
                    maxMessageBytes,
                    DiskMember.isNew(config) ? MuxListener.StartupPolicy.REFUSE : MuxListener.StartupPolicy.WAIT,
                    startupRoutes(config),
                    release,
                    () -> CorsAndHostFilter.handlers(webPolicy, peerTransport.newHandler()),
                    ConnectionTimeouts.DEFAULT);
        } catch (Throwable failure) {
            transport.close();
            clientListener.close();
            throw failure;
        }
        transport.onListening(config.addresses().advertisePeer().stream().allMatch(Url::isLocal));
        for (var url : config.addresses().listenPeer()) {
            LOG.info("listening for peers on " + url);
        }
    }

    private static Map<String, HttpRouter.Handler> startupRoutes(Config config) {
        var check = DuplicateRestoreCheck.of(Disk.real(), DiskMember.memberConfig(config));
        return check == null
                ? Map.of()
                : PeerEndpoints.fixedMembers(
                        check.view().clusterId(), check.view().members());
    }

    private static PeerOptions options(Config config, PresentedRelease release) {
        var advertised =
                config.addresses().advertisePeer().stream().map(Url::toString).toList();
        return PeerOptions.of(advertised, config.raft().electionMillis() * 1_000_000)
                .withRelease(release)
                .withTimeouts(
                        config.settings().get(MemberSetting.RAFT_READ_TIMEOUT),
                        config.settings().get(MemberSetting.RAFT_WRITE_TIMEOUT));
    }

    PeerTransport transport() {
        return transport;
    }

    HttpPeerClient clientListener() {
        return clientListener;
    }

    /// Makes requests to peers carry the IDs of the member, once it has started.
    void identifyAs(Node node) {
        clusterId.set(node.clusterId());
        clientListener.identifyAs(node.memberId());
    }

    /// Serves the peers' requests and starts the exchange of raft messages.
    void serve(NodeFactory.RunningMember member, Services services) throws IOException {
        var node = member.node();
        var clientTls = listeners.remoteClientTls();
        port.serve(
                services.forPeers(),
                PeerEndpoints.router(node, tls::certificateRejection)
                        .with(AutopilotEndpoints.routes(
                                node,
                                request -> new JoinCredentials(
                                        listeners.verifiesPeers(),
                                        () -> JoinSignatures.rejectionReason(clientTls, request)))));
        transport.start(member.raftReceiver());
    }

    @Override
    public void close() {
        transport.close();
        clientListener.close();
        port.close();
    }
}

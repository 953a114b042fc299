package dev.cetera.embed;

import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.ca.Port;
import dev.cetera.config.CertificateDemand;
import dev.cetera.config.Config;
import dev.cetera.config.FeatureGate;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.TlsSide;
import dev.cetera.config.Url;
import dev.cetera.discovery.Discovery;
import dev.cetera.disk.Disk;
import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.net.BindFailure;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenOptions;
import dev.cetera.net.ListenOptions.ServedProtocols;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.node.bootstrap.DirPermissionCheck;
import dev.cetera.node.certificate.SeenCertificates;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.CertificateExpiry;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.MemberCertificates;
import dev.cetera.tls.SelfSigned;
import dev.cetera.tls.ServerTls;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Derives a member's listen addresses and their TLS settings from its configuration, and reports inconsistent settings
/// with etcd's messages. The v2 proxy uses it too. Not part of the embedding API.
///
/// Confined to the thread that starts the member.
public final class Listeners {
    private static final Log LOG = Log.of("embed");

    private final Config config;
    private final EventLoops eventLoops;
    private final BooleanSupplier trustedCaRequiresCerts;
    private final boolean usesDirectory;
    private final TlsPolicy policy;
    private final Config.Tls peerTlsConfig;
    private final Config.Tls clientTlsConfig;
    /// Null without `--cluster-ca`. With it, `peers` and `clients` have no files.
    private final @Nullable MemberCertificates memberCertificates;
    private final SeenCertificates seenCertificates = new SeenCertificates(InstantSource.system());

    /// The sides with a listener that requires certificates only from release 3.4 on.
    private final Set<TlsSide> sidesWithCaOnly = new CopyOnWriteArraySet<>();

    /// Created lazily for the first TLS URL.
    private @Nullable ServerTls clientTls;

    /// Resolves the TLS settings for peers and clients.
    ///
    /// @throws IOException if the certificates or other TLS settings are unusable
    public Listeners(Config config, EventLoops eventLoops, BooleanSupplier trustedCaRequiresCerts) throws IOException {
        this(config, eventLoops, trustedCaRequiresCerts, true);
    }

    /// Returns listeners that do not use the data directory, and so lack the certificates of auto TLS.
    static Listeners withoutDirectory(Config config, EventLoops eventLoops) throws IOException {
        return new Listeners(config, eventLoops, () -> true, false);
    }

    private Listeners(
            Config config, EventLoops eventLoops, BooleanSupplier trustedCaRequiresCerts, boolean usesDirectory)
            throws IOException {
        this.usesDirectory = usesDirectory;
        this.trustedCaRequiresCerts = trustedCaRequiresCerts;
        this.config = config;
        this.eventLoops = eventLoops;
        var security = config.security();
        policy = TlsSettings.policy(config);
        memberCertificates = !TlsSettings.hasClusterCa(config)
                ? null
                : usesDirectory ? ClusterCaSettings.open(config) : ClusterCaSettings.openWithoutHistory(config);
        peerTlsConfig =
                resolveAutoTls(security.peers(), "peer", config.addresses().listenPeer());
        clientTlsConfig = resolveAutoTls(
                security.clients(),
                "client",
                Stream.concat(config.addresses().listenClient().stream(), httpUrls().stream())
                        .toList());
        // Validation only: etcd's gateway dials with this certificate, but Cetera's gateway runs in process.
        var _ = TlsSettings.outgoingTls(config, TlsSide.CLIENT, clientTlsConfig);
    }

    /// Returns the URLs that serve only HTTP to clients. If there are any, the other client URLs serve only gRPC.
    List<Url> httpUrls() {
        return config.settings().get(MemberSetting.LISTEN_CLIENT_HTTP_URLS);
    }

    /// Returns the address from which peers are dialed, or null to let the system choose. With the gate
    /// `SetMemberLocalAddr` it is the first advertised IP address that is neither loopback nor unspecified.
    @Nullable
    InetAddress localDialAddress() {
        if (!FeatureGate.SET_MEMBER_LOCAL_ADDR.isEnabled(config.settings())) {
            return null;
        }
        for (var url : config.addresses().advertisePeer()) {
            var address = Hosts.parseAddress(url.host());
            if (address != null && !address.isLoopbackAddress() && !address.isAnyLocalAddress()) {
                LOG.info("setting member local address " + url.host());
                return address;
            }
        }
        LOG.warning("unable to set a member local address due to lack of suitable local addresses");
        return null;
    }

    private Config.Tls resolveAutoTls(Config.Tls tlsConfig, String name, List<Url> urls) throws IOException {
        if (!tlsConfig.auto()) {
            return tlsConfig;
        }
        if (!tlsConfig.isEmpty()) {
            LOG.warning("ignoring " + name + " auto TLS since certs given");
            return tlsConfig.withoutAuto();
        }
        if (!usesDirectory) {
            return tlsConfig;
        }
        var directory = Path.of(config.dataDir(), "fixtures", name);
        DirPermissionCheck.warnIfAccessible(Disk.real(), directory);
        return SelfSigned.loadOrGenerate(
                directory,
                urls.stream()
                        .map(url -> Ipv6Zones.withoutZone(url.host()))
                        .distinct()
                        .toList(),
                config.settings().get(MemberSetting.SELF_SIGNED_CERT_VALIDITY));
    }

    /// Returns the TLS configuration for dialing peers.
    public ClientTls peerDialTls() throws IOException {
        if (memberCertificates != null) {
            return memberCertificates.client(Port.PEER, policy, TlsSettings.peerNames(config));
        }
        return ClientTls.openForPeers(
                TlsSettings.outgoingTls(config, TlsSide.PEER, peerTlsConfig),
                policy,
                TlsSettings.peerNames(config),
                Discovery.peerServerName(config));
    }

    /// Returns the TLS configuration for dialing client URLs: the client settings if there are any, otherwise the
    /// peer settings.
    public ClientTls clientUrlDialTls() throws IOException {
        if (memberCertificates != null) {
            return memberCertificates.client(Port.CLIENT, policy, AllowedNames.ANY);
        }
        boolean hasClientTls = !clientTlsConfig.isEmpty()
                || !clientTlsConfig.trust().isEmpty()
                || !clientTlsConfig.authority().isEmpty();
        var tlsConfig = hasClientTls
                ? TlsSettings.outgoingTls(config, TlsSide.CLIENT, clientTlsConfig)
                : TlsSettings.outgoingTls(config, TlsSide.PEER, peerTlsConfig);
        return ClientTls.open(tlsConfig, policy, AllowedNames.ANY, "");
    }

    // Peer listeners

    /// Returns whether every peer URL admits only callers with a verified certificate.
    boolean verifiesPeers() {
        return new CertificateDemand(config.settings(), TlsSide.PEER)
                        .requiresCertificates(trustedCaRequiresCerts.getAsBoolean())
                && config.addresses().listenPeer().stream().allMatch(Url::isSecure);
    }

    List<MuxListener.Address> peerAddresses() throws IOException {
        if (!peerTlsConfig.isEmpty()) {
            LOG.info("peerTLS: " + describe(peerTlsConfig));
        }
        ServerTls tls = null;
        var addresses = new ArrayList<MuxListener.Address>();
        for (var url : config.addresses().listenPeer()) {
            if (url.scheme().equals("http")) {
                warnIfTlsIgnored("peer", url, peerTlsConfig, "Ignored peer key/cert files.", "--peer-client-cert-auth");
            }
            if (url.isSecure() && tls == null) {
                var names = TlsSettings.peerNames(config);
                tls = memberCertificates != null
                        ? memberCertificates.server(Port.PEER, policy, names)
                        : openServerTls(
                                TlsSide.PEER,
                                peerTlsConfig,
                                url,
                                new ServerTls.Rules(names, config.security().peerAddress()));
            }
            addresses.add(address(
                    url,
                    url.isSecure()
                            ? new ListenerSecurity(tls, ListenerSecurity.Cleartext.REFUSED)
                            : ListenerSecurity.NONE));
        }
        return addresses;
    }

    // Client listeners

    /// Returns each client address once, even if it is listed both with and without TLS. Those of [#httpUrls] come
    /// last.
    public List<MuxListener.Address> clientAddresses() throws IOException {
        var urls = config.addresses().listenClient();
        for (var url : httpUrls()) {
            boolean isAnyPort = !url.isSocketFile() && tcpAddress(url).getPort() == 0;
            if (!isAnyPort && urls.stream().anyMatch(other -> other.address().equals(url.address()))) {
                throw new IOException(
                        "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url " + url);
            }
        }
        var addresses = new ArrayList<>(
                clientAddresses(urls, httpUrls().isEmpty() ? ServedProtocols.BOTH : ServedProtocols.GRPC));
        addresses.addAll(clientAddresses(httpUrls(), ServedProtocols.HTTP));
        return addresses;
    }

    private List<MuxListener.Address> clientAddresses(List<Url> urls, ServedProtocols protocols) throws IOException {
        long maxStreams = config.settings().get(MemberSetting.MAX_CONCURRENT_STREAMS);
        var options = new ListenOptions(
                protocols,
                reusesPort(),
                maxStreams <= 0 ? Integer.MAX_VALUE : Math.clamp(maxStreams, 1, Integer.MAX_VALUE));
        var byAddress = new LinkedHashMap<String, MuxListener.Address>();
        for (var url : urls) {
            if (!url.isSecure()) {
                warnIfTlsIgnored("client", url, clientTlsConfig, "Ignored key/cert files.", "--client-cert-auth");
            } else if (clientTlsConfig.isEmpty() && memberCertificates == null) {
                throw new IOException("TLS key/cert (--cert-file, --key-file) must be provided for client url " + url
                        + " with HTTPs scheme");
            }
            var listenerSecurity = url.isSecure()
                    ? new ListenerSecurity(clientTls(url), ListenerSecurity.Cleartext.REFUSED)
                    : ListenerSecurity.NONE;
            byAddress.merge(
                    url.address(),
                    new MuxListener.Address(socketAddress(url), url.address(), listenerSecurity, options),
                    (first, second) -> new MuxListener.Address(
                            first.socket(),
                            first.displayAddress(),
                            first.security().merge(second.security()),
                            options));
        }
        return List.copyOf(byAddress.values());
    }

    /// Returns the TLS of the client port, or null if other hosts can reach that port without TLS. Called after
    /// [#clientAddresses].
    @Nullable
    ServerTls remoteClientTls() {
        var urls = Stream.concat(config.addresses().listenClient().stream(), httpUrls().stream())
                .toList();
        return urls.stream().anyMatch(Url::isSecure) && urls.stream().allMatch(url -> url.isSecure() || url.isLocal())
                ? clientTls
                : null;
    }

    /// Returns the listen address for a metrics URL.
    MuxListener.Address metricsAddress(Url url) throws IOException {
        if (url.isSecure() && clientTlsConfig.isEmpty() && memberCertificates == null) {
            throw new IOException(
                    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");
        }
        return address(
                url,
                url.isSecure()
                        ? new ListenerSecurity(clientTls(url), ListenerSecurity.Cleartext.REFUSED)
                        : ListenerSecurity.NONE);
    }

    private ServerTls clientTls(Url url) throws IOException {
        var tls = clientTls;
        if (tls == null) {
            var names = TlsSettings.clientNames(config);
            tls = memberCertificates != null
                    ? memberCertificates.server(Port.CLIENT, policy, names)
                    : openServerTls(
                            TlsSide.CLIENT, clientTlsConfig, url, new ServerTls.Rules(names, Config.PeerAddress.ANY));
            tls = tls.withObserver(seenCertificates::onConnect);
            clientTls = tls;
        }
        return tls;
    }

    /// Returns the expiry of each certificate and CA file, by its path.
    Map<String, Supplier<Instant>> certificateExpiries() throws IOException {
        if (memberCertificates != null) {
            return Map.of(
                    config.settings().get(MemberSetting.CLUSTER_CA),
                    () -> memberCertificates.ca().firstExpiry());
        }
        return CertificateExpiry.of(
                List.of(clientTlsConfig, peerTlsConfig, TlsSettings.outgoingTls(config, TlsSide.PEER, peerTlsConfig)));
    }

    SeenCertificates seenCertificates() {
        return seenCertificates;
    }

    void storeCaHistory() {
        if (memberCertificates != null) {
            memberCertificates.storeHistory();
        }
    }

    RecoveryFiles.Settings recoverySettings() throws IOException {
        var tls = TlsSettings.outgoingTls(config, TlsSide.PEER, peerTlsConfig);
        return new RecoveryFiles.Settings(
                absolute(config.walDir()),
                absolute(config.settings().get(MemberSetting.CLUSTER_CA)),
                absolute(tls.certificate()),
                absolute(tls.key()));
    }

    private static String absolute(@Nullable String path) {
        return path == null || path.isEmpty()
                ? ""
                : Path.of(path).toAbsolutePath().toString();
    }

    /// Returns the state of the cluster CA file; empty without `--cluster-ca`.
    Optional<ClusterCaStatus> clusterCa() {
        return memberCertificates == null
                ? Optional.empty()
                : Optional.of(ClusterCaSettings.status(memberCertificates));
    }

    /// Logs the client TLS settings. Called once the member is running.
    void logClientTls() {
        if (memberCertificates != null) {
            ClusterCaSettings.log(config, memberCertificates);
        }
        if (!clientTlsConfig.isEmpty()) {
            LOG.info("ClientTLS: " + describe(clientTlsConfig));
        }
    }

    /// Warns of each listener that has a CA file and admits callers without a certificate at the current release.
    /// Thread-safe.
    public void warnIfCaIsNotEnforced() {
        if (trustedCaRequiresCerts.getAsBoolean()) {
            return;
        }
        for (var side : sidesWithCaOnly) {
            var flagPrefix = side == TlsSide.PEER ? "--peer-" : "--";
            LOG.warning(flagPrefix + "trusted-ca-file alone requires no certificate at release 3.3, so every "
                    + (side == TlsSide.PEER ? "peer" : "client") + " is admitted; set " + flagPrefix
                    + "client-cert-auth to require one");
        }
    }

    // Shared helpers

    private ServerTls openServerTls(TlsSide side, Config.Tls tlsConfig, Url url, ServerTls.Rules rules)
            throws IOException {
        if (tlsConfig.isEmpty()) {
            throw new IOException(
                    "cannot listen on TLS for " + url.address() + ": KeyFile and CertFile are not presented");
        }
        var demand = new CertificateDemand(config.settings(), side);
        var tls = ServerTls.open(TlsSettings.forListener(tlsConfig, demand.requiresCertificates(false)), policy, rules);
        if (!demand.hasCaOnly()) {
            return tls;
        }
        sidesWithCaOnly.add(side);
        return tls.withOverride(
                trustedCaRequiresCerts, ServerTls.open(TlsSettings.forListener(tlsConfig, true), policy, rules));
    }

    private static void warnIfTlsIgnored(String kind, Url url, Config.Tls tlsConfig, String consequence, String flag) {
        var scheme = "The scheme of " + kind + " url " + url + " is HTTP while ";
        if (!tlsConfig.isEmpty()) {
            LOG.warning(scheme + "peer key/cert files are presented. " + consequence);
        }
        if (tlsConfig.demand()) {
            LOG.warning(scheme + "client cert auth (" + flag + ") is enabled. Ignored client cert auth for this url.");
        }
    }

    private MuxListener.Address address(Url url, ListenerSecurity listenerSecurity) throws BindFailure {
        var options = new ListenOptions(ServedProtocols.BOTH, reusesPort(), Integer.MAX_VALUE);
        return new MuxListener.Address(socketAddress(url), url.address(), listenerSecurity, options);
    }

    private boolean reusesPort() {
        return config.settings().get(MemberSetting.SOCKET_REUSE_PORT);
    }

    private SocketAddress socketAddress(Url url) throws BindFailure {
        return url.isSocketFile() ? eventLoops.unixAddress(url.address()) : tcpAddress(url);
    }

    /// Returns the address of a listen URL. Only a program's own [Config] can have an empty host, which is
    /// loopback.
    static InetSocketAddress tcpAddress(Url url) throws BindFailure {
        try {
            return Hosts.listenAddress(url.host().isEmpty() ? Hosts.LOCAL : url.host(), url.port());
        } catch (IllegalArgumentException | UnknownHostException e) {
            throw new BindFailure("tcp", url.address(), e);
        }
    }

    /// Formats the settings as etcd logs them.
    private static String describe(Config.Tls tlsConfig) {
        return "cert = " + tlsConfig.certificate() + ", key = " + tlsConfig.key() + ", ca = " + tlsConfig.authority()
                + ", trusted-ca = " + tlsConfig.trust() + ", client-cert-auth = " + tlsConfig.demand() + ", crl-file = "
                + tlsConfig.revoked();
    }
}

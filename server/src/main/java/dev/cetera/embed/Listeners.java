package dev.cetera.embed;

import dev.cetera.config.Config;
import dev.cetera.config.Url;
import dev.cetera.disk.Disk;
import dev.cetera.listener.MuxListener;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.node.bootstrap.DirPermissionCheck;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.SelfSigned;
import dev.cetera.tls.ServerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Derives a member's listen addresses and their TLS settings from its configuration, and reports inconsistent settings
/// with etcd's messages.
///
/// Confined to the thread that starts the member.
final class Listeners {
    private static final Log LOG = Log.of("embed");

    private final Config config;
    private final EventLoops eventLoops;
    private final Config.Tls peers;
    private final Config.Tls clients;
    /// Opened once somebody comes by TLS.
    private @Nullable ServerTls clientTls;

    /// @throws IOException when the certificates, or what else TLS needs, can't be used
    Listeners(Config config, EventLoops eventLoops) throws IOException {
        this.config = config;
        this.eventLoops = eventLoops;
        var security = config.security();
        ServerTls.checkCiphers(security.cipherSuites());
        peers = side(security.peers(), "peer", config.addresses().listenPeer());
        clients = side(security.clients(), "client", config.addresses().listenClient());
    }

    private Config.Tls side(Config.Tls given, String name, List<Url> urls) throws IOException {
        if (!given.auto()) {
            return given;
        }
        if (!given.isEmpty()) {
            LOG.warning("ignoring " + name + " auto TLS since certs given");
            return given.withoutAuto();
        }
        var directory = Path.of(config.dataDir(), "fixtures", name);
        DirPermissionCheck.lookFor(Disk.real(), directory);
        return SelfSigned.in(directory, urls.stream().map(Url::host).distinct().toList());
    }

    /// For the connections to other members.
    ClientTls dialing() throws IOException {
        var security = config.security();
        return ClientTls.open(peers, security.cipherSuites(), security.peerName(), "");
    }

    // ---- for the other members ----

    List<MuxListener.Address> peers() throws IOException {
        if (!peers.isEmpty()) {
            LOG.info("peerTLS: " + shown(peers));
        }
        ServerTls tls = null;
        var addresses = new ArrayList<MuxListener.Address>();
        for (var url : config.addresses().listenPeer()) {
            if (url.scheme().equals("http")) {
                warnOfClear("peer", url, peers, "Ignored peer key/cert files.", "--peer-client-cert-auth");
            }
            if (url.isSecure() && tls == null) {
                var security = config.security();
                tls = open(peers, url, new ServerTls.Rules(security.peerName(), security.peerAddress()));
            }
            addresses.add(address(
                    url,
                    url.isSecure()
                            ? new ListenerSecurity(tls, ListenerSecurity.Clear.REFUSED)
                            : ListenerSecurity.NONE));
        }
        return addresses;
    }

    // ---- for clients ----

    /// Each address once, though it may be listed with TLS and without.
    List<MuxListener.Address> clients() throws IOException {
        var guards = new LinkedHashMap<String, MuxListener.Address>();
        for (var url : config.addresses().listenClient()) {
            if (!url.isSecure()) {
                warnOfClear("client", url, clients, "Ignored key/cert files.", "--client-cert-auth");
            } else if (clients.isEmpty()) {
                throw new IOException("TLS key/cert (--cert-file, --key-file) must be provided for client url " + url
                        + " with HTTPs scheme");
            }
            var listenerSecurity = url.isSecure()
                    ? new ListenerSecurity(clientTls(url), ListenerSecurity.Clear.REFUSED)
                    : ListenerSecurity.NONE;
            guards.merge(
                    url.address(),
                    address(url, listenerSecurity),
                    (first, second) -> new MuxListener.Address(
                            first.socket(), first.shown(), first.guard().and(second.guard())));
        }
        return List.copyOf(guards.values());
    }

    /// Of an address for those who measure.
    MuxListener.Address measuring(Url url) throws IOException {
        return address(
                url,
                url.isSecure()
                        ? new ListenerSecurity(clientTls(url), ListenerSecurity.Clear.REFUSED)
                        : ListenerSecurity.NONE);
    }

    private ServerTls clientTls(Url url) throws IOException {
        var tls = clientTls;
        if (tls == null) {
            tls = open(clients, url, ServerTls.Rules.NONE);
            clientTls = tls;
        }
        return tls;
    }

    /// Says how clients' connections are encrypted, once a member runs.
    void describeClients() {
        if (!clients.isEmpty()) {
            LOG.info("ClientTLS: " + shown(clients));
        }
    }

    // ---- both ----

    private ServerTls open(Config.Tls side, Url url, ServerTls.Rules rules) throws IOException {
        if (side.isEmpty()) {
            throw new IOException(
                    "cannot listen on TLS for " + url.address() + ": KeyFile and CertFile are not presented");
        }
        return ServerTls.open(side, config.security().cipherSuites(), rules);
    }

    private static void warnOfClear(String who, Url url, Config.Tls side, String ignored, String flag) {
        var scheme = "The scheme of " + who + " url " + url + " is HTTP while ";
        if (!side.isEmpty()) {
            LOG.warning(scheme + "peer key/cert files are presented. " + ignored);
        }
        if (side.demand()) {
            LOG.warning(scheme + "client cert auth (" + flag + ") is enabled. Ignored client cert auth for this url.");
        }
    }

    private MuxListener.Address address(Url url, ListenerSecurity listenerSecurity) {
        return new MuxListener.Address(socket(url), url.address(), listenerSecurity);
    }

    private SocketAddress socket(Url url) {
        return url.isSocketFile()
                ? eventLoops.file(url.address())
                : new InetSocketAddress(url.host(), Integer.parseInt(url.port()));
    }

    /// As etcd prints it.
    private static String shown(Config.Tls side) {
        return "cert = " + side.certificate() + ", key = " + side.key() + ", ca = " + side.authority()
                + ", trusted-ca = " + side.trust() + ", client-cert-auth = " + side.demand() + ", crl-file = "
                + side.revoked();
    }
}

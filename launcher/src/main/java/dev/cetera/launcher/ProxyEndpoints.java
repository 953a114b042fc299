package dev.cetera.launcher;

import dev.cetera.config.Config;
import dev.cetera.config.ProxySetting;
import dev.cetera.config.Settings;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.SrvRecord;
import dev.cetera.golang.GoCsv;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Determines the endpoints of the gateway and the gRPC proxy once, at startup. Stateless.
final class ProxyEndpoints {
    private static final Log LOG = Log.of("etcdmain");
    private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(5);

    /// An endpoint with the priority and weight of its SRV record, or zeros.
    record Endpoint(EndpointAddress address, int priority, int weight) {}

    private ProxyEndpoints() {}

    /// Returns the usable targets of `--discovery-srv`, or else `--endpoints`.
    ///
    /// @param identity the trusted CA, and the certificate to present when targets are verified
    /// @throws IOException if there is no endpoint, or one is the proxy itself
    /// @throws IllegalArgumentException if all endpoints are malformed
    static List<Endpoint> of(
            Settings flags, Config.Tls identity, InetSocketAddress listenAddress, EventLoops eventLoops)
            throws IOException {
        List<Endpoint> endpoints = List.of();
        if (!flags.get(ProxySetting.DISCOVERY_SRV).isEmpty()) {
            try {
                endpoints = discover(flags, identity, eventLoops);
            } catch (IOException e) {
                if (!flags.isSet(ProxySetting.ENDPOINTS)) {
                    throw e;
                }
                LOG.warning(e.getMessage() + "; using --endpoints");
            }
        }
        if (endpoints.isEmpty()) {
            var texts = EndpointAddress.split(GoCsv.split(String.join(",", flags.get(ProxySetting.ENDPOINTS))));
            endpoints = EndpointAddress.parseUsable(texts, error -> LOG.warning(error + "; ignoring it")).stream()
                    .map(address -> new Endpoint(address, 0, 0))
                    .toList();
        }
        if (endpoints.isEmpty()) {
            throw new IOException("no endpoints found");
        }
        for (var endpoint : endpoints) {
            if (isOwnAddress(endpoint.address(), listenAddress)) {
                throw new IOException("endpoint " + endpoint.address().text() + " is the proxy's own listen address");
            }
        }
        return endpoints;
    }

    private static List<Endpoint> discover(Settings flags, Config.Tls identity, EventLoops eventLoops)
            throws IOException {
        var domain = flags.get(ProxySetting.DISCOVERY_SRV);
        var records = SrvRecord.clients(domain, flags.get(ProxySetting.DISCOVERY_SRV_NAME));
        LOG.info(
                "discovered the cluster " + records.stream().map(SrvRecord::url).toList() + " from " + domain);
        if (!flags.get(ProxySetting.INSECURE_DISCOVERY) && !identity.trust().isEmpty()) {
            var tls = ClientTls.open(identity, TlsPolicy.DEFAULT, AllowedNames.ANY, domain);
            records = verifyTargets(records, Dialer.withSystemResolver(eventLoops, tls, DIAL_TIMEOUT), eventLoops);
            if (records.isEmpty()) {
                throw new IOException("no SRV target of " + domain + " presents a trusted certificate for that domain");
            }
        }
        return records.stream()
                .map(record -> new Endpoint(EndpointAddress.parse(record.url()), record.priority(), record.weight()))
                .toList();
    }

    /// DNS is not authenticated, so a target must prove by its certificate that it belongs to the domain.
    private static List<SrvRecord> verifyTargets(List<SrvRecord> records, Dialer dialer, EventLoops eventLoops) {
        var accepted = new ArrayList<SrvRecord>();
        for (var record : records) {
            if (!record.scheme().equals("https")) {
                LOG.warning("ignoring discovered endpoint " + record.url() + " because it is insecure");
                continue;
            }
            var dial = dialer.dial(
                            eventLoops.peerLoops().next(), new PeerUrl("https", record.host(), record.port()), _ -> {})
                    .awaitUninterruptibly();
            if (dial.isSuccess()) {
                var _ = dial.getNow().close();
                accepted.add(record);
            } else {
                LOG.warning("ignoring discovered endpoint " + record.url() + ": "
                        + dial.cause().getMessage());
            }
        }
        return accepted;
    }

    /// A proxy that forwards to itself would loop until it runs out of descriptors or memory (CVE-2020-15114).
    private static boolean isOwnAddress(EndpointAddress endpoint, InetSocketAddress listenAddress) throws IOException {
        if (endpoint.port() != listenAddress.getPort()) {
            return false;
        }
        try {
            for (var address : Hosts.addresses(endpoint.host())) {
                boolean local = address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
                if (address.equals(listenAddress.getAddress())
                        || address.isAnyLocalAddress()
                        || (local && listenAddress.getAddress().isAnyLocalAddress())) {
                    return true;
                }
            }
        } catch (UnknownHostException e) {
            LOG.warning("failed to resolve endpoint host: " + endpoint.host());
        }
        return false;
    }
}

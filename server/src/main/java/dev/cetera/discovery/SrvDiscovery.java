package dev.cetera.discovery;

import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.endpoint.SrvRecord;
import dev.cetera.golang.GoStrconv;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Reads the initial members from the SRV records of `--discovery-srv`. Each record is one member. The member's own
/// records get its name; the others get numbers until they publish theirs.
///
/// Records are skipped by etcd's rules, because Go and Cetera members must compute the same cluster ID. Immutable.
final class SrvDiscovery {
    private static final Log LOG = Log.of("embed");

    /// Resolves a host name to an address.
    @FunctionalInterface
    interface Resolver {
        InetAddress resolve(String host) throws UnknownHostException;
    }

    private final Config config;
    private final Resolver resolver;

    SrvDiscovery(Config config, Resolver resolver) {
        this.config = config;
        this.resolver = resolver;
    }

    /// Returns the initial cluster, which must include this member.
    String join() throws IOException {
        var members = members();
        if (members.stream().noneMatch(member -> member.startsWith(config.name() + "="))) {
            throw new IOException(
                    "cannot find local etcd member " + GoStrconv.quote(config.name()) + " in SRV records");
        }
        return String.join(",", members);
    }

    /// Returns the initial cluster.
    String observe() throws IOException {
        return String.join(",", members());
    }

    private List<String> members() throws IOException {
        var domain = config.settings().get(MemberSetting.DISCOVERY_SRV);
        var ownSchemes = ownSchemes();
        var members = new ArrayList<String>();
        int nextName = 0;
        for (var record : records(domain)) {
            String ownScheme;
            try {
                ownScheme = ownSchemes.get(new InetSocketAddress(resolver.resolve(record.host()), record.port()));
            } catch (UnknownHostException _) {
                LOG.warning(
                        "couldn't resolve host " + Log.sanitize(record.url()) + " during SRV discovery, skipping it");
                continue;
            }
            if (ownScheme == null) {
                nextName += Integer.toString(nextName).equals(config.name()) ? 1 : 0;
                members.add(nextName++ + "=" + record.url());
            } else if (ownScheme.equals(record.scheme())) {
                members.add(config.name() + "=" + record.url());
            } else {
                LOG.warning("bootstrap at " + record.url() + " from DNS has scheme mismatch with the advertised "
                        + ownScheme + " peer URL, skipping it");
            }
        }
        if (members.isEmpty()) {
            throw new IOException("error querying DNS SRV records for _etcd-server-ssl and _etcd-server in "
                    + GoStrconv.quote(domain) + ": no usable record");
        }
        members.forEach(member -> LOG.notice("got bootstrap from DNS for etcd-server at " + Log.sanitize(member)));
        return members;
    }

    /// The schemes of the advertised peer URLs, by resolved address.
    private Map<InetSocketAddress, String> ownSchemes() throws IOException {
        var schemes = new HashMap<InetSocketAddress, String>();
        for (var url : config.addresses().advertisePeer()) {
            try {
                schemes.put(
                        new InetSocketAddress(resolver.resolve(url.host()), Integer.parseInt(url.port())),
                        url.scheme());
            } catch (UnknownHostException | IllegalArgumentException e) {
                throw new IOException("couldn't resolve " + url + " during SRV discovery", e);
            }
        }
        return schemes;
    }

    private List<SrvRecord> records(String domain) {
        var suffix = config.settings().get(MemberSetting.DISCOVERY_SRV_NAME);
        var records = new ArrayList<SrvRecord>();
        for (var scheme : List.of("https", "http")) {
            try {
                records.addAll(SrvRecord.lookup("etcd-server", scheme, suffix, domain));
            } catch (IOException e) {
                LOG.warning("couldn't resolve during SRV discovery (" + e.getMessage() + ")");
            }
        }
        return records;
    }
}

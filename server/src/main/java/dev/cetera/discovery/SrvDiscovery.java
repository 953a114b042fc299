package dev.cetera.discovery;

import dev.cetera.config.Clustering.Beginning;
import dev.cetera.config.Config;
import dev.cetera.config.MemberSetting;
import dev.cetera.endpoint.SrvRecord;
import dev.cetera.golang.GoStrconv;
import dev.cetera.logs.Log;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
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
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    /// Resolves a host name to an address.
    @FunctionalInterface
    interface Resolver {
        InetAddress resolve(String host) throws UnknownHostException;
    }

    /// The result of reading the records once.
    ///
    /// @param unresolved the number of records whose host has no address
    private record Lookup(List<String> members, int unresolved, List<String> warnings) {}

    private final Config config;
    private final Resolver resolver;
    private final Rendezvous.Sleeper sleeper;

    SrvDiscovery(Config config, Resolver resolver, Rendezvous.Sleeper sleeper) {
        this.config = config;
        this.resolver = resolver;
        this.sleeper = sleeper;
    }

    /// Returns the initial cluster, which must include this member.
    String join() throws IOException {
        var members = members(config.clustering().beginning() == Beginning.JOIN ? lookUp(List.of()) : awaitMajority());
        if (members.stream().noneMatch(member -> member.startsWith(config.name() + "="))) {
            throw new IOException(
                    "cannot find local etcd member " + GoStrconv.quote(config.name()) + " in SRV records");
        }
        return String.join(",", members);
    }

    /// Returns the initial cluster.
    String observe() throws IOException {
        return String.join(",", members(lookUp(List.of())));
    }

    /// Waits until more than half of the targets resolve. Otherwise hosts that resolve only themselves would each
    /// bootstrap a cluster.
    private Lookup awaitMajority() throws IOException {
        var lookup = lookUp(List.of());
        var logged = "";
        while (lookup.unresolved > 0 && lookup.unresolved >= lookup.members.size()) {
            var message = "only " + lookup.members.size() + " of " + (lookup.members.size() + lookup.unresolved)
                    + " SRV targets resolve; waiting for more than half of them before bootstrapping a cluster."
                    + " Publish the missing names, or delete their SRV records";
            if (!message.equals(logged)) {
                LOG.warning(message);
                logged = message;
            }
            try {
                sleeper.sleep(RETRY_INTERVAL);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("discovery was interrupted");
            }
            lookup = lookUp(lookup.warnings);
        }
        return lookup;
    }

    private List<String> members(Lookup lookup) throws IOException {
        if (lookup.members.isEmpty()) {
            throw new IOException("error querying DNS SRV records for _etcd-server-ssl and _etcd-server in "
                    + GoStrconv.quote(config.settings().get(MemberSetting.DISCOVERY_SRV)) + ": no usable record");
        }
        lookup.members.forEach(
                member -> LOG.notice("got bootstrap from DNS for etcd-server at " + Log.sanitize(member)));
        return lookup.members;
    }

    /// Reads the records, and logs the warnings that are not among the `logged` ones.
    private Lookup lookUp(List<String> logged) throws IOException {
        var ownSchemes = ownSchemes();
        var members = new ArrayList<String>();
        var warnings = new ArrayList<String>();
        int unresolved = 0;
        int nextName = 0;
        for (var record : records(warnings)) {
            String ownScheme;
            try {
                ownScheme = ownSchemes.get(new InetSocketAddress(resolver.resolve(record.host()), record.port()));
            } catch (UnknownHostException _) {
                warnings.add(
                        "couldn't resolve host " + Log.sanitize(record.url()) + " during SRV discovery, skipping it");
                unresolved++;
                continue;
            }
            if (ownScheme == null) {
                nextName += Integer.toString(nextName).equals(config.name()) ? 1 : 0;
                members.add(nextName++ + "=" + record.url());
            } else if (ownScheme.equals(record.scheme())) {
                members.add(config.name() + "=" + record.url());
            } else {
                warnings.add("bootstrap at " + record.url() + " from DNS has scheme mismatch with the advertised "
                        + ownScheme + " peer URL, skipping it");
            }
        }
        warnings.stream().filter(warning -> !logged.contains(warning)).forEach(LOG::warning);
        return new Lookup(members, unresolved, warnings);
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

    private List<SrvRecord> records(List<String> warnings) {
        var domain = config.settings().get(MemberSetting.DISCOVERY_SRV);
        var suffix = config.settings().get(MemberSetting.DISCOVERY_SRV_NAME);
        var records = new ArrayList<SrvRecord>();
        for (var scheme : List.of("https", "http")) {
            try {
                records.addAll(SrvRecord.lookup("etcd-server", scheme, suffix, domain));
            } catch (IOException e) {
                warnings.add("couldn't resolve during SRV discovery (" + e.getMessage() + ")");
            }
        }
        return records;
    }
}

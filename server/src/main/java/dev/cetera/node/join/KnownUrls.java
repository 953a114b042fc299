package dev.cetera.node.join;

import dev.cetera.cluster.BadClusterException;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.logs.Log;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/// The peer URLs that a waiting member has learned from callers and contacts, and which of them belong to other
/// clusters. Thread-safe.
final class KnownUrls {
    private static final int MAX_URLS = 64;
    private static final Log LOG = Log.of("autopilot");

    private final Set<String> urls = new ConcurrentSkipListSet<>();

    /// The URLs whose latest response was that of another cluster. They are still queried, because that may change.
    private final Set<String> foreign = new ConcurrentSkipListSet<>();

    /// Adds URLs, and ignores invalid ones.
    void addAll(List<String> peerUrls) {
        for (var url : peerUrls) {
            try {
                if (urls.size() < MAX_URLS) {
                    urls.addAll(PeerUrls.parse(List.of(url)));
                }
            } catch (BadClusterException e) {
                LOG.debug("ignoring a peer URL: " + Log.sanitize(String.valueOf(e.getMessage())));
            }
        }
    }

    /// Returns those that may belong to the member's cluster.
    List<String> ownClusterUrls() {
        return urls.stream().filter(url -> !foreign.contains(url)).toList();
    }

    Set<String> foreign() {
        return Set.copyOf(foreign);
    }

    Set<String> toQuery(ClusterIdentity identity) {
        var queryUrls = new TreeSet<>(urls);
        queryUrls.addAll(identity.flagUrls());
        identity.peerUrls().forEach(queryUrls::remove);
        return queryUrls;
    }

    /// Learns from the responses of the member's own cluster, and replaces all others by failures that say why.
    List<Contact> filterResponses(List<Contact> responses, ClusterIdentity identity) {
        var contacts = new ArrayList<Contact>();
        for (var contact : responses) {
            var match = identity.match(contact, responses);
            var text = Log.sanitize(contact.url()) + " " + match.reason();
            if (match.kind() == ClusterIdentity.Kind.FOREIGN) {
                if (foreign.add(contact.url())) {
                    LOG.warning("autopilot is ignoring a member: " + text);
                }
            } else if (contact.report() != null) {
                foreign.remove(contact.url());
            }
            contacts.add(match.kind() == ClusterIdentity.Kind.OWN ? contact : Contact.failed(contact.url(), text));
        }
        contacts.forEach(contact -> addAll(contact.knownPeerUrls()));
        return contacts;
    }
}

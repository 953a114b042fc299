package dev.cetera.cluster;

import java.util.List;

/// Replaces the host name of a peer URL with its addresses, so that equivalent URLs compare equal. It may block.
@FunctionalInterface
public interface UrlResolver {
    /// Looks up nothing.
    UrlResolver NONE = List::of;

    /// Returns the result of [PeerUrls#withAddresses], or only the URL if it has no host name or that is unknown.
    List<String> resolve(String url);
}

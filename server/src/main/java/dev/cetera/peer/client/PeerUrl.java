package dev.cetera.peer.client;

import dev.cetera.endpoint.Ipv6Zones;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A peer URL: scheme, host and port. Immutable.
///
/// @param host a name or an IP literal, without brackets; empty for the local host
public record PeerUrl(String scheme, String host, int port) {
    private static final Pattern URL_PATTERN = Pattern.compile(
            "([a-zA-Z]+)://(?:\\[([0-9a-fA-F:.]+(?:%[\\w.~-]+)?)]|([^:/?#\\[\\]@\\s]*)):0*([0-9]{1,5})");

    /// Parses a peer URL, and returns null if it is malformed.
    public static @Nullable PeerUrl parse(String text) {
        var matcher = URL_PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            return null;
        }
        var scheme = matcher.group(1).toLowerCase(Locale.ROOT);
        int port = Integer.parseInt(matcher.group(4));
        if (!scheme.matches("https?|unixs?") || port < 1 || port > 65535) {
            return null;
        }
        return new PeerUrl(
                scheme, matcher.group(2) != null ? Ipv6Zones.decode(matcher.group(2)) : matcher.group(3), port);
    }

    /// Parses URLs and sorts them as etcd does. Returns null if the list is empty or any URL is malformed.
    public static @Nullable List<PeerUrl> parseAll(List<String> texts) {
        var sorted = new TreeMap<String, PeerUrl>();
        for (var text : texts) {
            var url = parse(text);
            if (url == null) {
                return null;
            }
            sorted.put(url.toString(), url);
        }
        return sorted.isEmpty() ? null : new ArrayList<>(sorted.values());
    }

    /// Returns whether [#address] is the path of a Unix socket.
    boolean isUnixSocket() {
        return scheme.startsWith("unix");
    }

    /// Returns whether connections use TLS.
    public boolean isSecure() {
        return scheme.equals("https") || scheme.equals("unixs");
    }

    /// Returns `host:port`, with an IPv6 literal in brackets.
    public String address() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    @Override
    public String toString() {
        return scheme + "://" + (address().startsWith("[") ? address().replace("%", "%25") : address());
    }
}

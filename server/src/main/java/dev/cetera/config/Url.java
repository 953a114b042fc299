package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.endpoint.Hosts;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A listen or advertise URL, such as `http://127.0.0.1:2379`. URLs are ordered by their text. Immutable.
///
/// @param scheme `http`, `https`, `unix` or `unixs`
/// @param host   a host name or an IP literal without brackets, or the path of a socket; may be empty
/// @param port   the port as it was written; empty after a path
public record Url(String scheme, String host, String port) implements Comparable<Url> {
    private static final Pattern URL_PATTERN = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]*)://([^/?#]*)(.*)");
    private static final Pattern SOCKET = Pattern.compile("(?i)(unixs?):(?://)?+([^?#]*[^?#/])");
    private static final Pattern OPAQUE = Pattern.compile("[a-zA-Z][a-zA-Z0-9+.-]*:.*");
    private static final Pattern HOST_PORT = Pattern.compile("(?:\\[([^\\[\\]]*)]|([^:\\[\\]]*)):([^:\\[\\]]*)");

    /// Parses a comma-separated list, sorts it and drops repetitions, as etcd does.
    static List<Url> parseList(String text) throws BadLiteral {
        var urls = new ArrayList<Url>();
        for (var element : text.split(",", -1)) {
            urls.add(parse(element.strip()));
        }
        return urls.stream().distinct().sorted().toList();
    }

    static Url parse(String text) throws BadLiteral {
        var socket = SOCKET.matcher(text);
        if (socket.matches() && !socket.group(2).matches("[^/]*:[^:/]+")) {
            return new Url(socket.group(1).toLowerCase(Locale.ROOT), socket.group(2), "");
        }
        var matcher = URL_PATTERN.matcher(text);
        if (!matcher.matches()) {
            if (text.indexOf(':') > 0 && !OPAQUE.matcher(text).matches()) {
                throw new BadLiteral(
                        "parse " + GoStrconv.quote(text) + ": first path segment in URL cannot contain colon");
            }
            throw badScheme(text);
        }
        var scheme = matcher.group(1).toLowerCase(Locale.ROOT);
        if (!List.of("http", "https", "unix", "unixs").contains(scheme)) {
            throw badScheme(text);
        }
        if (scheme.startsWith("unix")
                && matcher.group(2).isEmpty()
                && matcher.group(3).matches("/[^?#]+")) {
            return new Url(scheme, matcher.group(3), "");
        }
        var address = HOST_PORT.matcher(matcher.group(2));
        if (!address.matches()) {
            throw new BadLiteral("URL address does not have the form \"host:port\": " + text);
        }
        if (matcher.group(3).startsWith("/")) {
            throw new BadLiteral("URL must not contain a path: " + text);
        }
        var ipv6Host = address.group(1);
        // The percent sign before the zone of an IPv6 address is escaped.
        var host = ipv6Host != null ? ipv6Host.replaceFirst("%25(?=.)", "%") : address.group(2);
        return new Url(scheme, host, address.group(3));
    }

    private static BadLiteral badScheme(String text) {
        return new BadLiteral("URL scheme must be http, https, unix, or unixs: " + text);
    }

    /// Returns `host:port`, with an IPv6 literal in brackets, or the path of a socket.
    public String address() {
        if (host.startsWith("/") || (isSocketFile() && port.isEmpty())) {
            return host;
        }
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /// Returns whether [#address] is the path of a Unix socket.
    public boolean isSocketFile() {
        return scheme.startsWith("unix");
    }

    /// Returns whether connections use TLS.
    public boolean isSecure() {
        return scheme.equals("https") || scheme.equals("unixs");
    }

    /// Returns whether only this host can reach the URL: it is a socket, or on loopback.
    public boolean isLocal() {
        var address = Hosts.parseAddress(host);
        return isSocketFile() || host.equals("localhost") || (address != null && address.isLoopbackAddress());
    }

    static String join(List<Url> urls) {
        return urls.stream().map(Url::toString).collect(Collectors.joining(","));
    }

    @Override
    public int compareTo(Url other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public String toString() {
        return scheme + "://" + (address().startsWith("[") ? address().replace("%", "%25") : address());
    }
}

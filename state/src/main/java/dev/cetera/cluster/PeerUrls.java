package dev.cetera.cluster;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Parses lists of URLs of the form `scheme://host:port`, as used in flags and in the membership.
///
/// The URLs are hashed into IDs, so they are normalized to the form that Go prints: the scheme in lowercase, everything
/// else unchanged. Their [canonical][#canonical] form serves only comparisons.
public final class PeerUrls {
    /// The default of `--initial-advertise-peer-urls`. It does not show a move, because an ordinary restart often
    /// omits the bootstrap flags.
    public static final List<String> DEFAULT = List.of("http://localhost:2380");

    private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");

    /// Text that Go's URL parser rejects in the host or user info. An etcd member crashes on such a URL in the log.
    private static final Pattern INVALID_AUTHORITY =
            Pattern.compile("%(?!25|[89a-fA-F][0-9a-fA-F]).{0,2}|[\\x00-\\x20\"<>\\\\^`{|}\\x7f]", Pattern.DOTALL);

    /// Brackets are invalid only in the user info; in the host they enclose an IPv6 address.
    private static final Pattern BRACKET = Pattern.compile("[\\[\\]]");

    /// The scheme, then an IPv6 address and its zone or else another host, then the port.
    private static final Pattern TCP_URL =
            Pattern.compile("(https?://)(?:\\[([0-9a-fA-F:.]++)(%[^]]*+)?]|([^:\\[/]*+)):(\\d++)");

    private static final Pattern SOCKET_URL = Pattern.compile("(?i)(unixs?)(://[\\w./:+~-]+)");

    private PeerUrls() {}

    /// Returns the URLs validated, normalized and sorted.
    ///
    /// @throws BadClusterException naming the first invalid URL
    public static List<String> parse(List<String> texts) throws BadClusterException {
        return parse(texts, false);
    }

    /// Like [#parse(List)], for a member's own flags. They may also have the path of a Unix socket, which suits
    /// a member without peers. Such a URL is never added to a running cluster, because earlier releases of etcd
    /// reject it.
    public static List<String> parseFlag(List<String> texts) throws BadClusterException {
        return parse(texts, true);
    }

    private static List<String> parse(List<String> texts, boolean allowsPaths) throws BadClusterException {
        if (texts.isEmpty()) {
            throw new BadClusterException("no valid URLs given");
        }
        var urls = new ArrayList<String>(texts.size());
        for (var text : texts) {
            var socket = SOCKET_URL.matcher(text.strip());
            urls.add(
                    allowsPaths && socket.matches()
                            ? socket.group(1).toLowerCase(Locale.ROOT) + socket.group(2)
                            : parse(text.strip()));
        }
        urls.sort(null);
        return List.copyOf(urls);
    }

    private static String parse(String text) throws BadClusterException {
        int colon = text.indexOf(':');
        var scheme = colon < 0 ? "" : text.substring(0, colon).toLowerCase(Locale.ROOT);
        if (!SCHEMES.contains(scheme)) {
            throw new BadClusterException("URL scheme must be http, https, unix, or unixs: " + text);
        }
        var rest = text.substring(colon + 1);
        if (!rest.startsWith("//")) {
            throw hostPortError(text);
        }
        var afterSlashes = rest.substring(2);
        requireNoMatch(INVALID_AUTHORITY.matcher(afterSlashes), text);
        int end = endOfAuthority(afterSlashes);
        var authority = afterSlashes.substring(0, end);
        int hostStart = authority.lastIndexOf('@') + 1;
        requireNoMatch(BRACKET.matcher(authority.substring(0, hostStart)), text);
        if (!isHostAndPort(authority.substring(hostStart))) {
            throw hostPortError(text);
        }
        if (end < afterSlashes.length() && afterSlashes.charAt(end) == '/') {
            throw new BadClusterException("URL must not contain a path: " + text);
        }
        return scheme + "://" + afterSlashes;
    }

    private static void requireNoMatch(Matcher matcher, String text) throws BadClusterException {
        if (matcher.find()) {
            var part = '"' + matcher.group() + '"';
            var reason =
                    part.contains("%") ? "invalid URL escape " + part : "invalid character " + part + " in host name";
            throw new BadClusterException("parse " + text + ": " + reason);
        }
    }

    private static int endOfAuthority(String text) {
        for (int i = 0; i < text.length(); i++) {
            if ("/?#".indexOf(text.charAt(i)) >= 0) {
                return i;
            }
        }
        return text.length();
    }

    private static BadClusterException hostPortError(String text) {
        return new BadClusterException("URL address does not have the form \"host:port\": " + text);
    }

    /// Returns whether the text is `host:port`, `:port`, `host:` or `[v6]:port`, with only digits in the port.
    private static boolean isHostAndPort(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 0 || !text.substring(colon + 1).chars().allMatch(c -> c >= '0' && c <= '9')) {
            return false;
        }
        var host = text.substring(0, colon);
        if (host.startsWith("[")) {
            return host.indexOf(']') == host.length() - 1;
        }
        return host.chars().noneMatch(c -> c == ':' || c == '[' || c == ']');
    }

    /// Returns the host of a URL, without the brackets of an IPv6 address.
    ///
    /// @param url a normalized URL
    public static String host(String url) {
        var authority = url.substring(url.indexOf("//") + 2);
        authority = authority.substring(0, endOfAuthority(authority));
        authority = authority.substring(authority.lastIndexOf('@') + 1);
        var host = authority.substring(0, authority.lastIndexOf(':'));
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    /// Returns a text that is the same for all spellings of a URL's IP address and port. It looks up no name.
    public static String canonical(String url) {
        var parts = TCP_URL.matcher(url);
        if (!parts.matches()) {
            return url;
        }
        var host = parts.group(4);
        if (host == null) {
            try {
                host = urlHost(InetAddress.ofLiteral(parts.group(2))) + Objects.requireNonNullElse(parts.group(3), "");
            } catch (IllegalArgumentException _) {
                return url;
            }
        }
        return parts.group(1) + host + ":" + parts.group(5).replaceFirst("^0+", "");
    }

    /// Returns the [canonical][#canonical] forms.
    public static Set<String> canonical(List<String> urls) {
        return urls.stream().map(PeerUrls::canonical).collect(Collectors.toUnmodifiableSet());
    }

    /// Returns whether two lists have a URL in common, in any spelling.
    public static boolean overlap(List<String> a, List<String> b) {
        return !Collections.disjoint(canonical(a), canonical(b));
    }

    /// Returns whether a member advertises other URLs than the member list has. The [#DEFAULT] does not count.
    public static boolean hasMoved(List<String> listed, List<String> advertised) {
        return !advertised.isEmpty()
                && !advertised.equals(DEFAULT)
                && !canonical(listed).equals(canonical(advertised));
    }

    /// Returns whether etcd looks up the host of a normalized URL to compare it. It leaves out `localhost`.
    public static boolean hasHostName(String url) {
        var parts = TCP_URL.matcher(url);
        var host = parts.matches() ? parts.group(4) : null;
        return host != null && !host.equals("localhost") && !host.matches("[0-9.]*");
    }

    /// Returns a URL with the first address of each family in place of its host name. Go may prefer either.
    public static List<String> withAddresses(String url, List<InetAddress> addresses) {
        var byFamily = new LinkedHashMap<Class<?>, String>();
        for (var address : addresses) {
            byFamily.putIfAbsent(
                    address.getClass(),
                    url.substring(0, url.indexOf("//") + 2) + urlHost(address) + url.substring(url.lastIndexOf(':')));
        }
        return List.copyOf(byFamily.values());
    }

    private static String urlHost(InetAddress address) {
        return address instanceof Inet6Address ? "[" + address.getHostAddress() + "]" : address.getHostAddress();
    }
}

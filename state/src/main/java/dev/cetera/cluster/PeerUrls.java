package dev.cetera.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses lists of URLs of the form `scheme://host:port`, as used in flags and in the membership.
///
/// The URLs are hashed into IDs and compared as exact strings, so they are normalized to the form that Go prints: the
/// scheme in lowercase, everything else unchanged.
public final class PeerUrls {
    private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");

    /// Text that Go's URL parser rejects in the host or user info. An etcd member crashes on such a URL in the log.
    private static final Pattern INVALID_AUTHORITY =
            Pattern.compile("%(?!25|[89a-fA-F][0-9a-fA-F]).{0,2}|[\\x00-\\x20\"<>\\\\^`{|}\\x7f]", Pattern.DOTALL);

    /// Brackets are invalid only in the user info; in the host they enclose an IPv6 address.
    private static final Pattern BRACKET = Pattern.compile("[\\[\\]]");

    private PeerUrls() {}

    /// Returns the URLs validated, normalized and sorted.
    ///
    /// @throws BadClusterException naming the first invalid URL
    public static List<String> parse(List<String> texts) throws BadClusterException {
        if (texts.isEmpty()) {
            throw new BadClusterException("no valid URLs given");
        }
        var urls = new ArrayList<String>(texts.size());
        for (var text : texts) {
            urls.add(parse(text.strip()));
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
}

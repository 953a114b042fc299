package dev.cetera.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The parsed address of an endpoint. Immutable.
///
/// @param text the address as the user wrote it, which is also the name of the endpoint
/// @param secure whether the scheme requires TLS
/// @param host a host name, an IP address without brackets, or the path of a Unix socket. Empty for the local host,
///     which then has no name that a certificate could have
/// @param port the TCP port, or -1 for a Unix socket
public record EndpointAddress(String text, boolean secure, String host, int port) {
    private static final int DEFAULT_PORT = 2379;

    // The generated methods would be linked at the start of each command, which takes a new JVM about 15 ms.
    @Override
    public boolean equals(@Nullable Object object) {
        return object instanceof EndpointAddress other
                && text.equals(other.text)
                && secure == other.secure
                && host.equals(other.host)
                && port == other.port;
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /// Splits the elements that are comma-separated lists, and drops blanks around the commas, empty parts and
    /// empty elements. A comma in the path of a Unix socket stays, unless a scheme follows it.
    public static List<String> split(List<String> texts) {
        var endpoints = new ArrayList<String>();
        for (var text : texts) {
            if (text.indexOf(',') < 0 && !text.isBlank()) {
                endpoints.add(text);
                continue;
            }
            for (var group : text.split(",(?=\\s*\\w+://)", -1)) {
                boolean isSocket = group.strip().toLowerCase(Locale.ROOT).matches("(?s)unixs?://.*");
                Stream.of(isSocket ? new String[] {group} : group.split(",", -1))
                        .map(String::strip)
                        .filter(part -> !part.isEmpty())
                        .forEach(endpoints::add);
            }
        }
        return List.copyOf(endpoints);
    }

    /// Parses the endpoints that are well-formed. As with Go's client, the others do not prevent their use.
    ///
    /// @param onMalformed receives the error of each endpoint that is left out
    /// @throws IllegalArgumentException if all are malformed. Also for a malformed one with a TLS scheme
    ///     beside one without a scheme, which might then lose TLS
    public static List<EndpointAddress> parseUsable(List<String> texts, Consumer<String> onMalformed) {
        var addresses = new ArrayList<EndpointAddress>();
        var errors = new ArrayList<IllegalArgumentException>();
        IllegalArgumentException tlsError = null;
        for (var text : texts) {
            try {
                addresses.add(parse(text));
            } catch (IllegalArgumentException e) {
                errors.add(e);
                tlsError = text.matches("(?is).*(https|unixs):.*") ? e : tlsError;
            }
        }
        if (tlsError != null && addresses.stream().anyMatch(address -> !address.secure() && !address.cleartext())) {
            throw tlsError;
        }
        for (var error : errors) {
            if (addresses.isEmpty()) {
                throw error;
            }
            onMalformed.accept(String.valueOf(error.getMessage()));
        }
        return List.copyOf(addresses);
    }

    /// Parses `host`, `host:port`, `:port`, URLs with the schemes `http`, `https`, `unix` and `unixs`, and gRPC's
    /// `unix:path` and `dns:///host:port`.
    public static EndpointAddress parse(String text) {
        var rest = text.strip();
        var scheme = "";
        int schemeEnd = rest.indexOf("://");
        if (schemeEnd >= 0) {
            scheme = rest.substring(0, schemeEnd).toLowerCase(Locale.ROOT);
            rest = rest.substring(schemeEnd + 3);
        } else if (isSocketWithoutSlashes(rest)) {
            scheme = rest.substring(0, rest.indexOf(':'));
            rest = rest.substring(scheme.length() + 1);
        }
        switch (scheme) {
            case "unix", "unixs" -> {
                if (rest.isEmpty()) {
                    throw new IllegalArgumentException("endpoint \"" + text + "\" has no socket path");
                }
                return new EndpointAddress(text, scheme.equals("unixs"), rest, -1);
            }
            case "", "http", "https" -> {
                return parseHostAndPort(text, scheme.equals("https"), rest);
            }
            case "dns" -> {
                if (!rest.startsWith("/")) {
                    throw new IllegalArgumentException("endpoint \"" + text
                            + "\" names a DNS server, which is not supported; write dns:///host:port");
                }
                return parseHostAndPort(text, false, rest.substring(1));
            }
            default ->
                throw new IllegalArgumentException(
                        "endpoint \"" + text + "\" has a scheme other than http, https, unix, unixs and dns");
        }
    }

    /// `unix:2379` is a port of the host `unix`.
    private static boolean isSocketWithoutSlashes(String text) {
        return (text.startsWith("unix:") || text.startsWith("unixs:")) && !text.matches("unixs?:\\+?\\d+(/.*)?");
    }

    /// Ignores a URL's user, path, query and fragment.
    private static EndpointAddress parseHostAndPort(String text, boolean secure, String rest) {
        int end = 0;
        while (end < rest.length() && "/?#".indexOf(rest.charAt(end)) < 0) {
            end++;
        }
        var authority = rest.substring(text.contains("://") ? rest.lastIndexOf('@', end - 1) + 1 : 0, end);
        if (authority.chars().anyMatch(c -> c == ',' || c == ';' || Character.isWhitespace(c))
                || rest.contains("://")) {
            throw new IllegalArgumentException("endpoint \"" + text
                    + "\" must be a single host:port; commas, semicolons and blanks do not belong in one endpoint");
        }
        var host = authority;
        int port = DEFAULT_PORT;
        int colon = authority.lastIndexOf(':');
        boolean bracketed = authority.startsWith("[");
        if (colon > authority.lastIndexOf(']') && (bracketed || authority.indexOf(':') == colon)) {
            host = authority.substring(0, colon);
            try {
                port = Ports.parse(authority.substring(colon + 1));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("endpoint \"" + text + "\" has an " + e.getMessage(), e);
            }
        }
        if (bracketed && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
            if (text.contains("://")) {
                host = Ipv6Zones.decode(host);
            }
        }
        if (authority.isEmpty() || authority.equals("[]") || port == 0) {
            throw new IllegalArgumentException("endpoint \"" + text + "\" is not host:port");
        }
        return new EndpointAddress(text, secure, host, port);
    }

    /// Returns whether the scheme requires plaintext. Only `http` does; `unix`, `dns` and no scheme leave the
    /// choice open.
    public boolean cleartext() {
        return text.strip().toLowerCase(Locale.ROOT).startsWith("http://");
    }

    /// Parses a URL that a member advertises.
    ///
    /// @throws IllegalArgumentException also for an empty host, which would be the caller's and not the member's
    public static EndpointAddress parseAdvertised(String url) {
        var address = parse(url);
        if (address.host().isEmpty()) {
            throw new IllegalArgumentException("endpoint \"" + url + "\" has no host");
        }
        return address;
    }

    public boolean isSocketFile() {
        return port < 0;
    }

    /// Returns the authority of requests, against which the member's certificate is verified.
    public String authority() {
        if (isSocketFile()) {
            return "localhost";
        }
        return withPort(Ipv6Zones.withoutZone(host));
    }

    /// Returns the name that Go verifies for a Unix socket: its file name without a port. Null if that is no host
    /// name.
    public @Nullable String socketName() {
        var name = host.substring(host.lastIndexOf('/') + 1).replaceFirst(":[^:]*$", "");
        return name.matches("[\\w.-]+") ? name : null;
    }

    /// Returns the host and port of a TCP endpoint as a URL has them.
    public String urlAuthority() {
        if (host.isEmpty()) {
            return withPort(Hosts.LOCAL);
        }
        return withPort(Ipv6Zones.hasZone(host) ? host.replace("%", "%25") : host);
    }

    private String withPort(String name) {
        return (name.indexOf(':') >= 0 ? "[" + name + "]" : name) + ":" + port;
    }
}

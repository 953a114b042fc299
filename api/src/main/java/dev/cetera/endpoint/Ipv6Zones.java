package dev.cetera.endpoint;

import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;

/// Converts the zone of an IPv6 address, which is `fe80::1%eth0` in a host and `[fe80::1%25eth0]` in a URL. Stateless.
public final class Ipv6Zones {
    private Ipv6Zones() {}

    public static boolean hasZone(String host) {
        return host.indexOf('%') >= 0 && host.indexOf(':') >= 0;
    }

    /// Decodes the host of a URL. A zone that is not escaped is accepted too.
    public static String decode(String host) {
        return hasZone(host) ? host.replaceFirst("%25(?=.)", "%") : host;
    }

    /// Returns the host as a certificate names it.
    public static String withoutZone(String host) {
        return hasZone(host) ? host.substring(0, host.indexOf('%')) : host;
    }

    /// Parses a URL for the JDK's HTTP client, which does not decode a zone, and rejects names such as `br-lan`.
    ///
    /// @throws IllegalArgumentException if the URL is malformed
    public static URI toUri(String url) {
        int start = url.indexOf("://") + "://[".length();
        int end = url.indexOf(']');
        if (!url.startsWith("[", start - 1) || end < start || !hasZone(url.substring(start, end))) {
            return URI.create(url);
        }
        return URI.create(
                url.substring(0, start) + withNumericZone(decode(url.substring(start, end))) + url.substring(end));
    }

    /// Replaces the name of the interface with its index, which is valid in any [URI].
    public static String withNumericZone(String host) {
        return hasZone(host) ? withoutZone(host) + "%" + interfaceIndex(host.substring(host.indexOf('%') + 1)) : host;
    }

    /// Returns the argument if it names no interface.
    private static String interfaceIndex(String zone) {
        try {
            var networkInterface = NetworkInterface.getByName(zone);
            return networkInterface == null ? zone : String.valueOf(networkInterface.getIndex());
        } catch (SocketException e) {
            return zone;
        }
    }
}

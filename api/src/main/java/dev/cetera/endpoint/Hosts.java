package dev.cetera.endpoint;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Resolves hosts as Go does, where the JDK differs. Its methods may block. Stateless.
public final class Hosts {
    /// What Go dials for an empty host.
    public static final String LOCAL = "127.0.0.1";

    private static final Path HOSTS_FILE = Path.of("/etc/hosts");

    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final String IPV4 = OCTET + "(\\." + OCTET + "){3}";

    /// The notations of an address that Go accepts. The JDK checks the number of groups.
    private static final Pattern LITERAL =
            Pattern.compile(IPV4 + "|(\\p{XDigit}{0,4}:){2,8}(\\p{XDigit}{0,4}|" + IPV4 + ")(%.+)?");

    /// A text that can only be meant as an address.
    private static final Pattern NUMERIC = Pattern.compile("[\\d.]+|.*:.*");

    private Hosts() {}

    /// Parses an IP address without brackets, or returns null. Unlike the JDK, it accepts no short form and no
    /// leading zero: `0` would mean every address, and programs disagree about `127.0.0.010`. Does not block.
    public static @Nullable InetAddress parseAddress(String host) {
        if (!LITERAL.matcher(host).matches()) {
            return null;
        }
        try {
            // The brackets keep the JDK from looking up a malformed address as a name.
            return InetAddress.getAllByName(host.contains(":") ? "[" + host + "]" : host)[0];
        } catch (UnknownHostException e) {
            return null;
        }
    }

    /// Returns the addresses to dial for a host, in order. There is at least one.
    public static InetAddress[] addresses(String host) throws UnknownHostException {
        var addresses = InetAddress.getAllByName(host.isEmpty() ? LOCAL : withoutDotIfInHostsFile(host));
        if (host.contains(":") && addresses[0].isAnyLocalAddress()) {
            // A member that listens on [::] may have only IPv4.
            return new InetAddress[] {addresses[0], InetAddress.getAllByName(LOCAL)[0]};
        }
        return addresses;
    }

    /// The C library does not find a name with a final dot in the hosts file. For DNS the dot must stay, because it
    /// excludes the search domains.
    private static String withoutDotIfInHostsFile(String host) {
        if (!host.endsWith(".")) {
            return host;
        }
        var name = host.substring(0, host.length() - 1).toLowerCase(Locale.ROOT);
        return readTable(HOSTS_FILE).stream().anyMatch(fields -> fields.indexOf(name) > 0) ? name : host;
    }

    /// Returns the address to listen on. An empty host, `::` and `0.0.0.0` all mean every address of the families
    /// that the system has.
    ///
    /// @param host a name, or an address for [#parseAddress]
    /// @throws IllegalArgumentException if the port is invalid
    /// @throws UnknownHostException with Go's message, if the host is neither
    public static InetSocketAddress listenAddress(String host, String port) throws UnknownHostException {
        int portNumber = Ports.parse(port);
        var address = NUMERIC.matcher(host).matches()
                ? parseAddress(host)
                : new InetSocketAddress(host.isEmpty() ? "0.0.0.0" : host, portNumber).getAddress();
        if (address == null) {
            throw new UnknownHostException("lookup " + host + ": no such host");
        }
        // The JDK and Netty bind this one to :: if they have IPv6, whereas :: fails without it.
        return address.isAnyLocalAddress()
                ? new InetSocketAddress("0.0.0.0", portNumber)
                : new InetSocketAddress(address, portNumber);
    }

    /// Returns the lowercase fields of each entry of a file such as `/etc/hosts`; none if it cannot be read.
    static List<List<String>> readTable(Path file) {
        try {
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                    .map(line -> line.replaceFirst("#.*", "").strip().toLowerCase(Locale.ROOT))
                    .map(line -> List.of(line.split("\\s+")))
                    .filter(fields -> fields.size() > 1)
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }
}

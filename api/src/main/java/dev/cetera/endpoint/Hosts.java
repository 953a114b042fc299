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

/// Resolves hosts as Go does, where the JDK differs. Its methods may block. Stateless.
public final class Hosts {
    /// What Go dials for an empty host.
    public static final String LOCAL = "127.0.0.1";

    private static final Path HOSTS_FILE = Path.of("/etc/hosts");

    private Hosts() {}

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

    /// Returns the address to listen on, which is unresolved for an unknown name. An empty host, `::` and `0.0.0.0`
    /// all mean every address of the families that the system has.
    ///
    /// @throws IllegalArgumentException if the port is invalid
    public static InetSocketAddress listenAddress(String host, String port) {
        var address = new InetSocketAddress(host.isEmpty() ? "0.0.0.0" : host, Ports.parse(port));
        // The JDK and Netty bind this one to :: if they have IPv6, whereas :: fails without it.
        return !address.isUnresolved() && address.getAddress().isAnyLocalAddress()
                ? new InetSocketAddress("0.0.0.0", address.getPort())
                : address;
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

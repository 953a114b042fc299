package dev.cetera.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Reads all names of an address from the hosts file. The JDK's reverse lookup returns only the first, while Go also
/// returns the aliases. Stateless; reading may block.
final class HostsFile {
    private static final String JDK_PROPERTY = "jdk.net.hosts.file";

    private HostsFile() {}

    /// Returns whether the JVM is configured to resolve names only from a hosts file.
    static boolean replacesDns() {
        return System.getProperty(JDK_PROPERTY) != null;
    }

    static List<String> names(InetAddress address) {
        return names(Path.of(System.getProperty(JDK_PROPERTY, "/etc/hosts")), address);
    }

    /// Returns the names of `address` in `file`, or an empty list if the file cannot be read.
    static List<String> names(Path file, InetAddress address) {
        try {
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                    .map(line -> line.replaceFirst("#.*", "").strip().split("\\s+", -1))
                    .filter(fields -> PeerAddressVerifier.isSameAddress(fields[0], address))
                    .flatMap(fields -> Arrays.stream(fields).skip(1))
                    .map(name -> name.replaceFirst("\\.$", ""))
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }
}

package dev.cetera.lab.proxy;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds the local process at the other end of a TCP connection, in Linux's `/proc`.
final class SocketOwners {
    private SocketOwners() {}

    /// Returns which of `pids` opened an accepted connection, if it is still open.
    static Optional<Long> find(Socket accepted, Collection<Long> pids) throws IOException {
        var row = Pattern.compile(String.format(
                        Locale.ROOT,
                        ":%04X \\w+:%04X(?: +\\S+){6} +(\\d+)",
                        accepted.getPort(),
                        accepted.getLocalPort()))
                .matcher(socketTable());
        if (!row.find()) {
            return Optional.empty();
        }
        var socket = Path.of("socket:[" + row.group(1) + "]");
        return pids.stream().filter(pid -> hasOpen(pid, socket)).findAny();
    }

    /// A JVM uses IPv6 sockets for IPv4 addresses too.
    private static String socketTable() throws IOException {
        var ipv6 = Path.of("/proc/net/tcp6");
        return Files.readString(Path.of("/proc/net/tcp")) + (Files.exists(ipv6) ? Files.readString(ipv6) : "");
    }

    private static boolean hasOpen(long pid, Path target) {
        var descriptors = Path.of("/proc/" + pid + "/fd").toFile().listFiles();
        return descriptors != null && Stream.of(descriptors).anyMatch(link -> refersTo(link.toPath(), target));
    }

    private static boolean refersTo(Path descriptor, Path target) {
        try {
            return Files.readSymbolicLink(descriptor).equals(target);
        } catch (IOException e) {
            return false; // closed since the listing
        }
    }
}

package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.endpoint.Hosts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// The sockets on which a process listens. They show whether an endpoint is that process, which its member ID does not:
/// all members with etcd's default settings have the same one. Immutable.
///
/// @param sharesNetwork whether the process has this one's network namespace
public record ListeningSockets(List<InetSocketAddress> ports, List<Path> files, boolean sharesNetwork) {
    private static final String TCP_LISTEN = "0A";
    private static final int TCP_ADDRESS = 1;
    private static final int TCP_STATE = 3;
    private static final int TCP_INODE = 9;
    private static final int UNIX_INODE = 6;
    private static final int UNIX_PATH = 7;
    private static final int DIGITS_PER_WORD = 8;

    public static ListeningSockets of(long pid) throws IOException {
        var proc = MemberProcess.proc(pid);
        var sockets = MemberProcess.openFiles(pid).stream().map(Path::toString).collect(Collectors.toSet());
        var ports = new ArrayList<InetSocketAddress>();
        for (var table : List.of("net/tcp", "net/tcp6")) {
            for (var row : rows(proc.resolve(table), TCP_INODE, sockets)) {
                if (row.get(TCP_STATE).equals(TCP_LISTEN)) {
                    ports.add(parseAddress(row.get(TCP_ADDRESS)));
                }
            }
        }
        var files = rows(proc.resolve("net/unix"), UNIX_INODE, sockets).stream()
                .filter(row -> row.size() > UNIX_PATH)
                .map(row -> proc.resolve("cwd").resolve(row.get(UNIX_PATH)))
                .toList();
        return new ListeningSockets(ports, files, Launch.sharesNamespace(proc, "net"));
    }

    private static List<List<String>> rows(Path table, int inodeColumn, Set<String> sockets) throws IOException {
        if (Files.notExists(table)) {
            return List.of(); // the host has no IPv6
        }
        try (var lines = Files.lines(table, ISO_8859_1)) {
            return lines.map(line -> List.of(line.strip().split(" +", -1)))
                    .filter(row ->
                            row.size() > inodeColumn && sockets.contains("socket:[" + row.get(inodeColumn) + "]"))
                    .toList();
        }
    }

    /// The kernel prints an address as 32-bit words in the host's byte order.
    private static InetSocketAddress parseAddress(String text) throws IOException {
        int colon = text.indexOf(':');
        var bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
        for (int i = 0; i < colon; i += DIGITS_PER_WORD) {
            bytes.putInt(Integer.parseUnsignedInt(text, i, i + DIGITS_PER_WORD, 16));
        }
        return new InetSocketAddress(
                InetAddress.getByAddress(bytes.array()), Integer.parseInt(text.substring(colon + 1), 16));
    }

    /// Returns whether connections to an endpoint reach one of these sockets.
    public boolean includes(String endpoint) {
        try {
            var address = EndpointAddress.parse(endpoint);
            if (address.isSocketFile()) {
                return includesFile(Path.of(address.host()));
            }
            for (var host : Hosts.addresses(address.host())) {
                if (includes(host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : host, address.port())) {
                    return true;
                }
            }
            return false;
        } catch (IOException | IllegalArgumentException _) {
            return false;
        }
    }

    private boolean includes(InetAddress host, int port) throws IOException {
        boolean isLocal = host.isLoopbackAddress() || NetworkInterface.getByInetAddress(host) != null;
        // The addresses of another namespace are unknown, but they are not those of this one.
        return isLocal == sharesNetwork
                && ports.stream()
                        .anyMatch(socket -> socket.getPort() == port
                                && (socket.getAddress().isAnyLocalAddress() || host.equals(socket.getAddress())));
    }

    private boolean includesFile(Path socket) throws IOException {
        for (var file : files) {
            if (Files.exists(file) && Files.isSameFile(file, socket)) {
                return true;
            }
        }
        return false;
    }

    /// Lists the TCP addresses.
    public String describe() {
        return ports.stream()
                .map(socket -> socket.toString().substring(socket.toString().indexOf('/') + 1))
                .sorted()
                .collect(Collectors.joining(", "));
    }
}

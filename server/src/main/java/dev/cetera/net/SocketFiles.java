package dev.cetera.net;

import dev.cetera.logs.Log;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.Nullable;

/// Manages Unix socket files. A file outlives its socket and prevents a new bind, so a member removes stale files
/// before binding and removes its own at shutdown.
public final class SocketFiles {
    private static final Log LOG = Log.of("embed");

    private SocketFiles() {}

    /// Returns Go's network name for the address, `tcp` or `unix`.
    public static String network(SocketAddress address) {
        return address instanceof InetSocketAddress ? "tcp" : "unix";
    }

    /// Prepares a Unix socket address for binding by removing a stale socket file. Binding alone would delete any
    /// file at the path.
    ///
    /// @throws BindException if a process is listening on the socket, or the path is another kind of file
    public static void prepare(SocketAddress address) throws IOException {
        var file = path(address);
        if (file == null || !Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!isSocket(file) || hasListener(file)) {
            throw new BindException("Address already in use");
        }
        Files.deleteIfExists(file);
    }

    /// Removes the file of an address that was bound here and is being closed.
    public static void remove(SocketAddress address) {
        try {
            var file = path(address);
            if (file != null && isSocket(file)) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            LOG.warning("cannot remove socket file " + address + " (" + e.getMessage() + ")");
        }
    }

    private static @Nullable Path path(SocketAddress address) {
        return switch (address) {
            case DomainSocketAddress unix -> Path.of(unix.path());
            case UnixDomainSocketAddress unix -> unix.getPath();
            default -> null;
        };
    }

    private static boolean isSocket(Path file) {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                    .isOther();
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean hasListener(Path file) {
        try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(file))) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}

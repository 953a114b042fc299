package dev.cetera.node.bootstrap;

import dev.cetera.cluster.PeerUrls;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/// Replaces host names with addresses, so that equivalent URLs compare equal. An unknown name is retried, for 30 s in
/// total, because machines that start together may not be in DNS yet.
///
/// Confined to the thread that opens the member.
public final class HostResolver implements UnaryOperator<String> {
    private static final Log LOG = Log.of("pkg/netutil");
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_MILLIS = 1000;

    /// Resolves a host name to an address.
    @FunctionalInterface
    interface Lookup {
        InetAddress address(String name) throws UnknownHostException;
    }

    private final Lookup lookup;
    private final TimeSource time;
    private final long deadlineNanos;
    private final Map<String, String> cache = new HashMap<>();

    public HostResolver() {
        this(InetAddress::getByName, TimeSource.system());
    }

    HostResolver(Lookup lookup, TimeSource time) {
        this.lookup = lookup;
        this.time = time;
        this.deadlineNanos = time.nanos() + TIMEOUT_NANOS;
    }

    /// Returns the URL with its host name replaced by an address, if it can be resolved.
    ///
    /// @param url a URL normalized by [PeerUrls]
    @Override
    public String apply(String url) {
        var host = PeerUrls.host(url);
        if (url.startsWith("unix") || host.isEmpty() || host.equals("localhost") || isAddress(host)) {
            return url;
        }
        int hostStart = url.indexOf("//") + 2;
        var hostPort = url.substring(hostStart);
        return url.substring(0, hostStart) + cache.computeIfAbsent(hostPort, this::resolveHostPort);
    }

    private static boolean isAddress(String host) {
        try {
            return InetAddress.ofLiteral(Ipv6Zones.withoutZone(host)) != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /// Resolves the host, retrying until the deadline. Returns the argument if that fails.
    ///
    /// @param hostPort the host and port
    private String resolveHostPort(String hostPort) {
        int colon = hostPort.lastIndexOf(':');
        while (true) {
            try {
                var address = lookup.address(hostPort.substring(0, colon));
                var text = address.getHostAddress();
                var resolved = (text.contains(":") ? "[" + text + "]" : text) + hostPort.substring(colon);
                LOG.info("resolving " + hostPort + " to " + resolved);
                return resolved;
            } catch (UnknownHostException e) {
                if (time.nanos() - deadlineNanos >= 0 || !sleepBeforeRetry(hostPort, e)) {
                    LOG.error("could not resolve host " + hostPort);
                    return hostPort;
                }
            }
        }
    }

    private static boolean sleepBeforeRetry(String hostPort, UnknownHostException cause) {
        LOG.warning("failed resolving host " + hostPort + " (" + cause.getMessage() + "); retrying in 1s");
        try {
            Thread.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}

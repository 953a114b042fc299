package dev.cetera.node.bootstrap;

import dev.cetera.cluster.PeerUrls;
import dev.cetera.cluster.UrlResolver;
import dev.cetera.endpoint.Hosts;
import dev.cetera.logs.Log;
import dev.cetera.loop.TimeSource;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Replaces host names with addresses, so that equivalent URLs compare equal. An unknown name is retried, for 30 s in
/// total, because machines that start together may not be in DNS yet.
///
/// Confined to the thread that opens the member.
public final class HostResolver implements UrlResolver {
    private static final Log LOG = Log.of("pkg/netutil");
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_MILLIS = 1000;

    /// Resolves a host name to its addresses.
    @FunctionalInterface
    interface Lookup {
        InetAddress[] addresses(String name) throws UnknownHostException;
    }

    private final Lookup lookup;
    private final TimeSource time;
    private final long deadlineNanos;
    private final Map<String, List<String>> cache = new HashMap<>();

    public HostResolver() {
        this(Hosts::addresses, TimeSource.system());
    }

    HostResolver(Lookup lookup, TimeSource time) {
        this.lookup = lookup;
        this.time = time;
        this.deadlineNanos = time.nanos() + TIMEOUT_NANOS;
    }

    @Override
    public List<String> resolve(String url) {
        return PeerUrls.hasHostName(url) ? cache.computeIfAbsent(url, this::lookUp) : List.of(url);
    }

    /// Retries until the deadline.
    private List<String> lookUp(String url) {
        int hostStart = url.indexOf("//") + 2;
        var hostPort = url.substring(hostStart);
        while (true) {
            try {
                var resolved = PeerUrls.withAddresses(url, List.of(lookup.addresses(PeerUrls.host(url))));
                LOG.info("resolving " + hostPort + " to " + resolved.getFirst().substring(hostStart));
                return resolved;
            } catch (UnknownHostException e) {
                if (time.nanos() - deadlineNanos >= 0 || !sleepBeforeRetry(hostPort, e)) {
                    LOG.error("could not resolve host " + hostPort);
                    return List.of(url);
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

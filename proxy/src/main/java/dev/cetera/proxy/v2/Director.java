package dev.cetera.proxy.v2;

import dev.cetera.cluster.Member;
import dev.cetera.golang.GoJson;
import dev.cetera.logs.Log;
import dev.cetera.peer.client.PeerUrl;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/// Maintains the list of the members' client URLs by polling their peer URLs. A failed refresh leaves the list
/// unchanged. Thread-safe; [#run] has its own thread.
final class Director implements Runnable {
    private static final Log LOG = Log.of("proxy/httpproxy");
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final Function<String, CompletableFuture<List<Member>>> membersAt;
    private final ClusterFile file;
    private final Duration failureWait;
    private final Duration refreshInterval;
    private final Map<PeerUrl, Long> failedAt = new ConcurrentHashMap<>();

    /// In random order, so that the proxies of a cluster prefer different members.
    private volatile List<PeerUrl> endpoints = List.of();

    // State confined to the refresh thread
    private List<String> peerUrls;
    private List<String> stored = List.of();

    /// @param membersAt fetches the members from a peer URL
    Director(
            Function<String, CompletableFuture<List<Member>>> membersAt,
            List<String> peerUrls,
            ClusterFile file,
            Duration failureWait,
            Duration refreshInterval) {
        this.membersAt = membersAt;
        this.peerUrls = peerUrls;
        this.file = file;
        this.failureWait = failureWait;
        this.refreshInterval = refreshInterval;
    }

    List<PeerUrl> endpoints() {
        return endpoints;
    }

    /// Returns the endpoints in the order in which to try them: those that failed recently come last.
    List<PeerUrl> candidates() {
        var available = new ArrayList<PeerUrl>();
        var failed = new ArrayList<PeerUrl>();
        endpoints.forEach(endpoint -> (isAvailable(endpoint) ? available : failed).add(endpoint));
        available.addAll(failed);
        return available;
    }

    private boolean isAvailable(PeerUrl endpoint) {
        var failed = failedAt.get(endpoint);
        return failed == null || Duration.ofNanos(System.nanoTime() - failed).compareTo(failureWait) >= 0;
    }

    void failed(PeerUrl endpoint, String reason) {
        if (isAvailable(endpoint)) {
            failedAt.put(endpoint, System.nanoTime());
            LOG.warning("marked endpoint " + endpoint + " unavailable: " + reason);
        }
    }

    /// Refreshes until the thread is interrupted.
    @Override
    public void run() {
        try {
            while (true) {
                refresh();
                Thread.sleep(
                        endpoints.isEmpty() ? Collections.min(List.of(RETRY_DELAY, refreshInterval)) : refreshInterval);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void refresh() throws InterruptedException {
        for (var url : peerUrls) {
            try {
                var members = membersAt.apply(url).get();
                if (!members.isEmpty()) {
                    update(members);
                    return;
                }
            } catch (ExecutionException failed) {
                LOG.warning(String.valueOf(
                        Objects.requireNonNullElse(failed.getCause(), failed).getMessage()));
            }
        }
    }

    private void update(List<Member> members) {
        peerUrls = members.stream()
                .flatMap(member -> member.peerUrls().stream())
                .sorted()
                .toList();
        if (!peerUrls.equals(stored)) {
            try {
                file.write(peerUrls);
                stored = peerUrls;
            } catch (IOException failed) {
                LOG.warning("error on writing urls to " + file.path() + ": " + failed);
            }
        }
        var found = new ArrayList<PeerUrl>();
        members.stream()
                .filter(member -> !member.learner())
                .flatMap(member -> member.clientUrls().stream())
                .map(PeerUrl::parse)
                .filter(Objects::nonNull)
                .distinct()
                .forEach(found::add);
        if (!Set.copyOf(found).equals(Set.copyOf(endpoints))) {
            Collections.shuffle(found);
            endpoints = List.copyOf(found);
            failedAt.keySet().retainAll(found);
            var shown = found.stream()
                    .map(url -> GoJson.quote(url.toString()))
                    .sorted()
                    .toList();
            LOG.info("endpoints found [" + String.join(" ", shown) + "]");
        }
    }
}

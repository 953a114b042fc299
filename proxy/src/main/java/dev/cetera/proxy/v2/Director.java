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

    private final Function<String, CompletableFuture<List<Member>>> memberFetcher;
    private final ClusterFile file;
    private final Duration failureWait;
    private final Duration refreshInterval;
    private final Map<PeerUrl, Long> failedAtNanos = new ConcurrentHashMap<>();

    /// In random order, so that the proxies of a cluster prefer different members.
    private volatile List<PeerUrl> endpoints = List.of();

    // State confined to the refresh thread
    private List<String> peerUrls;
    private List<String> storedPeerUrls = List.of();

    /// @param memberFetcher fetches the members from a peer URL
    Director(
            Function<String, CompletableFuture<List<Member>>> memberFetcher,
            List<String> peerUrls,
            ClusterFile file,
            Duration failureWait,
            Duration refreshInterval) {
        this.memberFetcher = memberFetcher;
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
        var unavailable = new ArrayList<PeerUrl>();
        endpoints.forEach(endpoint -> (isAvailable(endpoint) ? available : unavailable).add(endpoint));
        available.addAll(unavailable);
        return available;
    }

    private boolean isAvailable(PeerUrl endpoint) {
        var failureNanos = failedAtNanos.get(endpoint);
        return failureNanos == null
                || Duration.ofNanos(System.nanoTime() - failureNanos).compareTo(failureWait) >= 0;
    }

    void markFailed(PeerUrl endpoint, String reason) {
        if (isAvailable(endpoint)) {
            failedAtNanos.put(endpoint, System.nanoTime());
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
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void refresh() throws InterruptedException {
        for (var url : peerUrls) {
            try {
                var members = memberFetcher.apply(url).get();
                if (!members.isEmpty()) {
                    update(members);
                    return;
                }
            } catch (ExecutionException e) {
                LOG.warning(String.valueOf(
                        Objects.requireNonNullElse(e.getCause(), e).getMessage()));
            }
        }
    }

    private void update(List<Member> members) {
        peerUrls = members.stream()
                .flatMap(member -> member.peerUrls().stream())
                .sorted()
                .toList();
        if (!peerUrls.equals(storedPeerUrls)) {
            try {
                file.write(peerUrls);
                storedPeerUrls = peerUrls;
            } catch (IOException e) {
                LOG.warning("error on writing urls to " + file.path() + ": " + e);
            }
        }
        var clientUrls = new ArrayList<PeerUrl>();
        members.stream()
                .filter(member -> !member.learner())
                .flatMap(member -> member.clientUrls().stream())
                .map(PeerUrl::parse)
                .filter(Objects::nonNull)
                .distinct()
                .forEach(clientUrls::add);
        if (!Set.copyOf(clientUrls).equals(Set.copyOf(endpoints))) {
            Collections.shuffle(clientUrls);
            endpoints = List.copyOf(clientUrls);
            failedAtNanos.keySet().retainAll(clientUrls);
            var quotedUrls = clientUrls.stream()
                    .map(url -> GoJson.quote(url.toString()))
                    .sorted()
                    .toList();
            LOG.info("endpoints found [" + String.join(" ", quotedUrls) + "]");
        }
    }
}

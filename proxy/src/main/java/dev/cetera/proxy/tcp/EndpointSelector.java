package dev.cetera.proxy.tcp;

import dev.cetera.peer.client.PeerUrl;
import dev.cetera.proxy.tcp.TcpProxy.Endpoint;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Chooses the endpoint for a connection among those with the lowest priority value: at random by weight (RFC 2782), or
/// round-robin if none has a weight. An endpoint that failed recently is used as a last resort, so that a restarted
/// single member is reachable immediately. Thread-safe.
final class EndpointSelector {
    /// An endpoint with weight 1 is chosen this many times as often as one with weight 0.
    private static final long WEIGHT_SCALE = 100;

    private final List<Endpoint> endpoints;
    private final long retryDelayNanos;
    private final LongSupplier nanoTime;
    private final RandomGenerator random;
    private final Map<PeerUrl, Long> failedAtNanos = new HashMap<>();
    private long roundRobinIndex;

    EndpointSelector(List<Endpoint> endpoints, Duration retryDelay, LongSupplier nanoTime, RandomGenerator random) {
        this.endpoints = List.copyOf(endpoints);
        this.retryDelayNanos = retryDelay.toNanos();
        this.nanoTime = nanoTime;
        this.random = random;
    }

    /// Returns an endpoint that is not among `tried`, or null if there is none.
    synchronized @Nullable PeerUrl next(Collection<PeerUrl> tried) {
        var untried = endpoints.stream()
                .filter(endpoint -> !tried.contains(endpoint.url()))
                .toList();
        if (untried.isEmpty()) {
            return null;
        }
        var active =
                untried.stream().filter(endpoint -> isActive(endpoint.url())).toList();
        var usable = active.isEmpty() ? untried : active;
        int priority = usable.stream().mapToInt(Endpoint::priority).min().orElseThrow();
        var candidates = usable.stream()
                .filter(endpoint -> endpoint.priority() == priority)
                .toList();
        if (candidates.stream().allMatch(endpoint -> endpoint.weight() == 0)) {
            return candidates
                    .get(Math.floorMod(roundRobinIndex++, candidates.size()))
                    .url();
        }
        long randomWeight = random.nextLong(
                candidates.stream().mapToLong(EndpointSelector::scaledWeight).sum());
        int index = 0;
        while (randomWeight >= scaledWeight(candidates.get(index))) {
            randomWeight -= scaledWeight(candidates.get(index++));
        }
        return candidates.get(index).url();
    }

    private static long scaledWeight(Endpoint endpoint) {
        return Math.max(1, WEIGHT_SCALE * endpoint.weight());
    }

    private boolean isActive(PeerUrl url) {
        var failureNanos = failedAtNanos.get(url);
        return failureNanos == null || nanoTime.getAsLong() - failureNanos >= retryDelayNanos;
    }

    /// Records a failed dial. Returns whether the endpoint was active.
    synchronized boolean deactivate(PeerUrl url) {
        boolean wasActive = isActive(url);
        if (wasActive) {
            failedAtNanos.put(url, nanoTime.getAsLong());
        }
        return wasActive;
    }

    /// Records a successful dial. Returns whether the previous one had failed.
    synchronized boolean activate(PeerUrl url) {
        return failedAtNanos.remove(url) != null;
    }
}

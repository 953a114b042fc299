package dev.cetera.node.bootstrap;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.PeerException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RemoteClusterTest {
    private static final long TIMEOUT_NANOS = 1_000_000;

    @Test
    void reportsOneErrorPerFailedPeerUrl() throws Exception {
        var line = "could not get cluster response from http://a: Get http://a/members: EOF";
        var neverCompletes = new CompletableFuture<PeerClient.ClusterView>();
        var cluster = new RemoteCluster(
                stubPeerClient(Map.of("http://a", failedFuture(new PeerException(line)), "http://b", neverCompletes)));
        assertThat(cluster.fetchCluster(List.of("http://a", "http://b"), TIMEOUT_NANOS))
                .isEqualTo(new RemoteCluster.NotFound(
                        List.of(line, "could not get cluster response from http://b: request timed out")));
    }

    @Test
    void usesFirstPeerUrlThatResponds() throws Exception {
        var view = new PeerClient.ClusterView(7, List.of());
        var cluster = new RemoteCluster(stubPeerClient(
                Map.of("http://a", failedFuture(new PeerException("refused")), "http://b", completedFuture(view))));
        assertThat(cluster.fetchCluster(List.of("http://a", "http://b"), TIMEOUT_NANOS))
                .isEqualTo(new RemoteCluster.Found(view));
    }

    /// Returns a client that responds to member list requests by URL, and supports no other request.
    private static PeerClient stubPeerClient(Map<String, CompletableFuture<PeerClient.ClusterView>> responses) {
        return (PeerClient) Proxy.newProxyInstance(
                PeerClient.class.getClassLoader(),
                new Class<?>[] {PeerClient.class},
                (_, _, args) -> Objects.requireNonNull(responses.get((String) args[0])));
    }
}

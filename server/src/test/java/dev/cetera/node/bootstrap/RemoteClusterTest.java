package dev.cetera.node.bootstrap;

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
    private static final long NANOS = 1_000_000;

    @Test
    void everyUrlThatFailedIsALineOfItsOwn() throws Exception {
        var line = "could not get cluster response from http://a: Get http://a/members: EOF";
        var silent = new CompletableFuture<PeerClient.ClusterView>();
        var cluster = new RemoteCluster(answering(
                Map.of("http://a", CompletableFuture.failedFuture(new PeerException(line)), "http://b", silent)));
        assertThat(cluster.ask(List.of("http://a", "http://b"), NANOS))
                .isEqualTo(new RemoteCluster.NotFound(
                        List.of(line, "could not get cluster response from http://b: request timed out")));
    }

    @Test
    void theFirstThatAnswersIsTaken() throws Exception {
        var view = new PeerClient.ClusterView(7, List.of());
        var cluster = new RemoteCluster(answering(Map.of(
                "http://a",
                CompletableFuture.failedFuture(new PeerException("refused")),
                "http://b",
                CompletableFuture.completedFuture(view))));
        assertThat(cluster.ask(List.of("http://a", "http://b"), NANOS)).isEqualTo(new RemoteCluster.Found(view));
    }

    /// Returns a client that responds to member list requests by URL, and supports no other request.
    private static PeerClient answering(Map<String, CompletableFuture<PeerClient.ClusterView>> answers) {
        return (PeerClient) Proxy.newProxyInstance(
                PeerClient.class.getClassLoader(),
                new Class<?>[] {PeerClient.class},
                (_, _, asked) -> Objects.requireNonNull(answers.get((String) asked[0])));
    }
}

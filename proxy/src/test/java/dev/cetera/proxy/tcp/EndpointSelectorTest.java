package dev.cetera.proxy.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.peer.client.PeerUrl;
import dev.cetera.proxy.tcp.TcpProxy.Endpoint;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EndpointSelectorTest {
    private static final PeerUrl A = new PeerUrl("http", "a.test", 1);
    private static final PeerUrl B = new PeerUrl("http", "b.test", 1);
    private static final PeerUrl C = new PeerUrl("http", "c.test", 1);

    private long clockNanos;

    private EndpointSelector selector(Endpoint... endpoints) {
        return new EndpointSelector(List.of(endpoints), Duration.ofNanos(100), () -> clockNanos, new Random(1));
    }

    private static List<PeerUrl> select(EndpointSelector selector, int count) {
        return Stream.generate(() -> Objects.requireNonNull(selector.next(List.of())))
                .limit(count)
                .toList();
    }

    @Test
    void roundRobinSkipsFailedEndpointUntilRetryDelayPasses() {
        var selector = selector(new Endpoint(A, 0, 0), new Endpoint(B, 0, 0));
        assertThat(select(selector, 4)).containsExactly(A, B, A, B);
        selector.deactivate(A);
        clockNanos = 99;
        assertThat(select(selector, 2)).containsOnly(B);
        assertThat(selector.next(List.of(B))).as("the last resort").isEqualTo(A);
        assertThat(selector.next(List.of(A, B))).isNull();
        clockNanos = 100;
        assertThat(select(selector, 2)).containsExactlyInAnyOrder(A, B);
    }

    @Test
    void prefersTheLowestPriorityAndSharesItByWeight() {
        var selector = selector(new Endpoint(C, 2, 1000), new Endpoint(A, 1, 30), new Endpoint(B, 1, 10));
        var selected = select(selector, 1000);
        assertThat(selected).containsOnly(A, B);
        assertThat(Collections.frequency(selected, A)).isBetween(700, 800);
        selector.deactivate(A);
        selector.deactivate(B);
        assertThat(select(selector, 2)).containsOnly(C);
    }
}

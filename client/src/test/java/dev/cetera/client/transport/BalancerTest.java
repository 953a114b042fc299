package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.endpoint.EndpointAddress;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tasks that wait for an endpoint, and the cleanup after a failed update.
class BalancerTest {
    @Test
    void taskThatRequeuesItselfWaitsForNextWakeup() {
        var balancer = new Balancer(
                endpointAddress -> {
                    throw new AssertionError(endpointAddress);
                },
                Runnable::run);
        var runs = new AtomicInteger();
        balancer.whenReady(
                new Runnable() {
                    @Override
                    public void run() {
                        if (runs.incrementAndGet() < 10) {
                            balancer.whenReady(this, () -> false);
                        }
                    }
                },
                () -> false);
        balancer.wakeWaiters();
        assertThat(runs).hasValue(1);
        balancer.wakeWaiters();
        assertThat(runs).hasValue(2);
    }

    @Test
    void failedUpdateClosesEndpointsThatItCreated() {
        var validAddress = EndpointAddress.parse("127.0.0.1:1");
        var channel = NettyChannelBuilder.forAddress(validAddress.host(), validAddress.port())
                .usePlaintext()
                .build();
        var timer = new ScheduledThreadPoolExecutor(1);
        var balancer = new Balancer(
                endpointAddress -> {
                    if (!endpointAddress.equals(validAddress)) {
                        throw new IllegalArgumentException("injected by the test");
                    }
                    return new Endpoint(
                            endpointAddress,
                            ignored -> channel,
                            timer,
                            EndpointTest.transportConfig(endpointAddress),
                            () -> {});
                },
                Runnable::run);
        assertThatThrownBy(() -> balancer.update(List.of(validAddress, EndpointAddress.parse("127.0.0.1:2"))))
                .hasMessage("injected by the test");
        assertThat(channel.isShutdown()).isTrue();
        assertThat(balancer.endpoints()).isEmpty();
        timer.shutdownNow();
    }
}

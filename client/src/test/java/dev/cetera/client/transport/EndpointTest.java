package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.call.TransportConfig;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.testkit.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Reconnection of an endpoint.
class EndpointTest {
    @Test
    void keepsReconnectingToUnreachableMember() {
        var endpointAddress = EndpointAddress.parse("away:1");
        var channel = new UnreachableChannel();
        var timer = new ScheduledThreadPoolExecutor(1);
        var endpoint =
                new Endpoint(endpointAddress, ignored -> channel, timer, transportConfig(endpointAddress), () -> {});
        try {
            endpoint.start();
            Await.await("a fourth try", Duration.ofSeconds(30), () -> channel.connectAttempts.get() >= 4);
            assertThat(endpoint.connectFailure())
                    .as("the latest failure")
                    .isNotNull()
                    .asString()
                    .doesNotContain("try 0");
        } finally {
            endpoint.close();
            timer.shutdownNow();
        }
    }

    static TransportConfig transportConfig(EndpointAddress endpointAddress) {
        return new TransportConfig(
                List.of(endpointAddress),
                null,
                TransportConfig.Scope.ALL,
                null,
                null,
                Duration.ofSeconds(5),
                Duration.ofSeconds(3),
                TransportConfig.Probing.NONE,
                1,
                1,
                Runnable::run,
                Map::of,
                (method, endpoint, code, nanos, attempts) -> {});
    }

    /// Never connects and, like gRPC's channel, reports that only once.
    private static final class UnreachableChannel extends ManagedChannel {
        final AtomicInteger connectAttempts = new AtomicInteger();

        @Override
        public ConnectivityState getState(boolean requestConnection) {
            return ConnectivityState.TRANSIENT_FAILURE;
        }

        @Override
        public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {}

        @Override
        public void resetConnectBackoff() {
            connectAttempts.incrementAndGet();
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    listener.onClose(
                            Status.UNAVAILABLE.withDescription("try " + connectAttempts.get()), new Metadata());
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public String authority() {
            return "away";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}

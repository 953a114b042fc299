package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.node.Availability;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.testkit.Await;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WatchRedirectionTest {
    @Test
    void aGoClientsStreamEndsOnlyIfResumingItIsHarmless() throws Exception {
        try (var server = WatchTestServer.start()) {
            var channel = NettyChannelBuilder.forAddress(server.server.address())
                    .usePlaintext()
                    .userAgent("grpc-go/1.0")
                    .build();
            try {
                server.put("written", "before the watch");
                var wouldRepeat = watch(channel, "written", new Metadata());
                var token = new Metadata();
                token.put(MetadataKeys.TOKEN, "token");
                var withToken = watch(channel, "quiet", token);
                var harmless = watch(channel, "quiet", new Metadata());

                server.availability().set(Availability.State.NO_QUORUM);
                // All streams are considered together.
                assertThat(harmless.awaitStatus().getDescription()).isEqualTo(Refusal.REDIRECTED);
                server.availability().set(Availability.State.SERVING);
                server.put("written", "later");
                server.put("quiet", "later");
                assertThat(wouldRepeat.next().getEventsCount()).isEqualTo(1);
                assertThat(withToken.next().getEventsCount()).isEqualTo(1);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static WatchTestClient watch(ManagedChannel channel, String key, Metadata metadata) throws Exception {
        metadata.put(MetadataKeys.CLIENT_VERSION, "3.5");
        var client = new WatchTestClient(channel, metadata, WatchTestClient.ReadMode.AUTOMATIC);
        client.create(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
        assertThat(client.next().getCanceled()).isFalse();
        return client;
    }

    private static void requestReconnectsUntilIdle(WatchTestServer server, ManagedChannel channel) {
        Await.await("the client has got GOAWAY", Duration.ofMinutes(1), () -> {
            server.server.port.requestReconnects(true);
            return channel.getState(false) != ConnectivityState.READY;
        });
    }

    @Test
    void aClientIsNotMovedAwayFromItsWatch() throws Exception {
        try (var server = WatchTestServer.start()) {
            var waiter = NettyChannelBuilder.forAddress(server.server.address())
                    .usePlaintext()
                    .build();
            try {
                var staying = watch(waiter, "lock", new Metadata());
                var redirectable = new Metadata();
                redirectable.put(MetadataKeys.FAILOVER, "true");
                var other = server.server.channel();
                var moving = watch(other, "key", redirectable);
                server.availability().set(Availability.State.NO_QUORUM);
                assertThat(moving.awaitStatus().getDescription()).isEqualTo(Refusal.REDIRECTED);

                requestReconnectsUntilIdle(server, other);
                server.put("lock", "after the round");
                assertThat(staying.next().getEventsCount()).isEqualTo(1);
                assertThat(waiter.getState(false)).isEqualTo(ConnectivityState.READY);
                staying.cancelCall();
                requestReconnectsUntilIdle(server, waiter);
            } finally {
                waiter.shutdownNow();
            }
        }
    }

    @Test
    void aLoginLearnsWithoutALeaderThatAuthenticationIsOff() throws Exception {
        try (var server = WatchTestServer.start()) {
            server.server.node.hasLeader = false;
            server.server.node.availability().set(Availability.State.NO_QUORUM);
            var channel = NettyChannelBuilder.forAddress(server.server.address())
                    .usePlaintext()
                    .userAgent("grpc-go/1.0")
                    .build();
            var headers = new Metadata();
            headers.put(MetadataKeys.CLIENT_VERSION, "3.7");
            headers.put(MetadataKeys.HAS_LEADER, "true");
            var auth = AuthGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
            try {
                assertThatThrownBy(() -> auth.authenticate(AuthenticateRequest.getDefaultInstance()))
                        .hasMessageContaining(Refusal.AUTH_NOT_ENABLED.text());
            } finally {
                channel.shutdownNow();
            }
        }
    }
}

package dev.cetera.rpc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.node.Availability;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
                // The older streams are considered first.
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

    @Test
    void aRequestToReconnectEndsNoStream() throws Exception {
        try (var server = WatchTestServer.start()) {
            var channel = server.server.channel();
            var client = watch(channel, "key", new Metadata());
            var disconnected = new CompletableFuture<Boolean>();
            channel.notifyWhenStateChanged(ConnectivityState.READY, () -> disconnected.complete(true));

            server.server.port.requestReconnects();
            assertThat(disconnected).succeedsWithin(Duration.ofMinutes(1));
            var next = watch(channel, "key", new Metadata());
            server.put("key", "value");
            for (var stream : List.of(client, next)) {
                assertThat(stream.next().getEventsCount()).isEqualTo(1);
                stream.cancelCall();
            }
        }
    }
}

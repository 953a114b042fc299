package dev.cetera.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.StreamCall;
import dev.cetera.endpoint.EndpointAddress;
import dev.cetera.testkit.LoopbackPorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TransportStreamTest {
    private final List<String> operations = new ArrayList<>();

    @Test
    void nothingIsSentBetweenAnEvictionAndTheEndOfItsCall() {
        var address = EndpointAddress.parse("127.0.0.1:" + LoopbackPorts.freePort());
        var transport = new Transport(EndpointTest.transportConfig(address));
        try {
            var stream = (TransportStream<byte[], byte[]>) transport
                    .forChannel(new RecordingChannel(), CallOptions.DEFAULT)
                    .open(Endpoint.HEALTH_CHECK, CallSettings.DEFAULTS, null, new SilentListener());
            stream.send(new byte[0]);
            Objects.requireNonNull(stream.endpoint()).member().calls.forEach(MemberState.Evictable::evict);
            stream.send(new byte[0]);
            stream.halfClose();
            assertThat(operations).containsExactly("send", "cancel");
        } finally {
            transport.close();
        }
    }

    /// Its calls never end.
    private final class RecordingChannel extends Channel {
        @Override
        public String authority() {
            return "member";
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {}

                @Override
                public void request(int count) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {
                    operations.add("cancel");
                }

                @Override
                public void halfClose() {
                    operations.add("half-close");
                }

                @Override
                public void sendMessage(Q message) {
                    operations.add("send");
                }
            };
        }
    }

    private static final class SilentListener implements StreamCall.Listener<byte[], byte[]> {
        @Override
        public void onOpen(StreamCall<byte[], byte[]> stream, String endpoint) {}

        @Override
        public void onMessage(StreamCall<byte[], byte[]> stream, byte[] message) {}

        @Override
        public void onClose(StreamCall<byte[], byte[]> stream, @Nullable CallFailure failure) {}
    }
}

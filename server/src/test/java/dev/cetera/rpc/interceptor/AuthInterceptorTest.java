package dev.cetera.rpc.interceptor;

import static dev.cetera.testkit.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.FakeNode;
import dev.cetera.rpc.RequestParser;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AuthInterceptorTest {
    private static final MethodDescriptor<InputStream, PutResponse> PUT = KVGrpc.getPutMethod().toBuilder(
                    RequestParser.MARSHALLER, KVGrpc.getPutMethod().getResponseMarshaller())
            .build();

    /// A message that is unreadable once closed, like those of grpc-java.
    private static final class CloseCheckingStream extends ByteArrayInputStream {
        private volatile boolean closed;

        CloseCheckingStream(String text) {
            super(text.getBytes(UTF_8));
        }

        @Override
        public synchronized byte[] readAllBytes() {
            assertThat(closed).isFalse();
            return super.readAllBytes();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    /// A call that delivers its message on another thread as soon as it is requested.
    private static final class EagerCall extends ServerCall<InputStream, PutResponse> {
        private ServerCall.Listener<InputStream> listener = new ServerCall.Listener<>() {};

        @Override
        public void request(int count) {
            var eventLoop = Thread.ofPlatform().start(() -> {
                var message = new CloseCheckingStream("message");
                listener.onMessage(message);
                message.close();
            });
            await("the message is taken, or waits", Duration.ofSeconds(10), () -> {
                var state = eventLoop.getState();
                return state == Thread.State.BLOCKED || state == Thread.State.TERMINATED;
            });
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(PutResponse message) {}

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<InputStream, PutResponse> getMethodDescriptor() {
            return PUT;
        }
    }

    /// Returns a handler that requests one message and reads it.
    private static ServerCallHandler<InputStream, PutResponse> readingHandler(CompletableFuture<String> receivedText) {
        return (call, _) -> {
            call.request(1);
            return new ServerCall.Listener<InputStream>() {
                @Override
                public void onMessage(InputStream message) {
                    receivedText.complete(new String(((CloseCheckingStream) message).readAllBytes(), UTF_8));
                }
            };
        };
    }

    @SuppressWarnings("unchecked") // it is the handler of the one method
    private static ServerCallHandler<InputStream, PutResponse> withAuthInterceptor(
            ServerCallHandler<InputStream, PutResponse> handler, FakeNode node) {
        var service = ServerServiceDefinition.builder("etcdserverpb.KV")
                .addMethod(PUT, handler)
                .build();
        var intercepted = AuthInterceptor.service(service, node, CertificateAuth.IGNORE);
        return (ServerCallHandler<InputStream, PutResponse>)
                intercepted.getMethods().iterator().next().getServerCallHandler();
    }

    @Test
    void aMessageWaitsForAServiceThatBeginsOnAnotherThread() throws Exception {
        try (var node = new FakeNode()) {
            var callStarted = new CompletableFuture<Void>();
            node.linearize(
                    new Callback<>() { // blocks the node, which responds in order
                        @Override
                        public void onSuccess(Long value) {
                            callStarted.join();
                        }

                        @Override
                        public void onError(Refusal error) {}
                    });
            var receivedText = new CompletableFuture<String>();
            var call = new EagerCall();
            var headers = new Metadata();
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "alice");
            call.listener =
                    withAuthInterceptor(readingHandler(receivedText), node).startCall(call, headers);
            callStarted.complete(null);
            assertThat(receivedText.get(10, TimeUnit.SECONDS)).isEqualTo("message");
        }
    }
}

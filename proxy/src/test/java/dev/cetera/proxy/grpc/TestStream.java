package dev.cetera.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A client's stream that reads a response only when the test asks for it. Confined to one thread.
final class TestStream<Q, A> implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 60;

    private final ClientCall<Q, A> call;
    private final BlockingQueue<A> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> closeStatus = new CompletableFuture<>();

    TestStream(Channel channel, MethodDescriptor<Q, A> method) {
        call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(A message) {
                        responses.add(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closeStatus.complete(status);
                    }
                },
                new Metadata());
    }

    void send(Q request) {
        call.sendMessage(request);
    }

    void halfClose() {
        call.halfClose();
    }

    /// Reads all responses from now on.
    void requestUnbounded() {
        call.request(Integer.MAX_VALUE);
    }

    A next() throws InterruptedException {
        if (responses.isEmpty()) {
            call.request(1);
        }
        var response = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertThat(response)
                .as("a response; the stream's end is %s", closeStatus)
                .isNotNull();
        return response;
    }

    Status awaitEnd() throws Exception {
        requestUnbounded();
        return closeStatus.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        call.cancel("the test is done", null);
    }
}

package dev.cetera.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// A server call whose readiness the test controls.
public final class FakeCall<A> extends ServerCall<InputStream, A> {
    /// The number of messages that the service has requested.
    public final AtomicInteger requested = new AtomicInteger();

    /// The responses that the service has sent.
    public final List<A> sent = new CopyOnWriteArrayList<>();

    public volatile boolean ready;

    /// The number of sent responses from which the call is not ready.
    public volatile int maxSent = Integer.MAX_VALUE;

    private final CompletableFuture<Status> closeStatus = new CompletableFuture<>();
    private final Attributes attributes;

    public FakeCall(Attributes attributes) {
        this.attributes = attributes;
    }

    public FakeCall() {
        this(Attributes.EMPTY);
    }

    /// Starts the call and delivers one request.
    public ServerCall.Listener<InputStream> startWithRequest(
            ServerCallHandler<InputStream, A> handler, MessageLite request) {
        var listener = handler.startCall(this, new Metadata());
        listener.onMessage(new ByteArrayInputStream(request.toByteArray()));
        return listener;
    }

    /// Waits for the call to close and returns its status code.
    public Status.Code awaitStatusCode() throws Exception {
        return closeStatus.get(10, TimeUnit.SECONDS).getCode();
    }

    @Override
    public void request(int count) {
        requested.addAndGet(count);
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(A message) {
        sent.add(message);
    }

    @Override
    public boolean isReady() {
        return ready && sent.size() < maxSent;
    }

    @Override
    public void close(Status status, Metadata trailers) {
        closeStatus.complete(status);
    }

    @Override
    public boolean isCancelled() {
        return false;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public MethodDescriptor<InputStream, A> getMethodDescriptor() {
        throw new IllegalStateException("nobody asks for it");
    }
}

package dev.cetera.rpc.watch;

import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A test client that drives one watch call, message by message.
final class WatchTestClient {
    enum ReadMode {
        AUTOMATIC,
        MANUAL
    }

    private static final long TIMEOUT_SECONDS = 20;

    private final ClientCall<WatchRequest, WatchResponse> call;
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private volatile ReadMode readMode;

    WatchTestClient(Channel channel, Metadata metadata, ReadMode readMode) {
        this.readMode = readMode;
        this.call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse message) {
                        received.add(message);
                        if (WatchTestClient.this.readMode == ReadMode.AUTOMATIC) {
                            call.request(1);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        received.add(status);
                    }
                },
                metadata);
        if (readMode == ReadMode.AUTOMATIC) {
            call.request(1);
        }
    }

    /// Requests one more message.
    void requestOne() {
        call.request(1);
    }

    /// Requests all further messages as they arrive.
    void resumeReading() {
        readMode = ReadMode.AUTOMATIC;
        call.request(1);
    }

    void send(WatchRequest request) {
        call.sendMessage(request);
    }

    void create(WatchCreateRequest.Builder request) {
        send(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    void cancel(long id) {
        send(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
    }

    void requestProgress() {
        send(WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    }

    void halfClose() {
        call.halfClose();
    }

    void cancelCall() {
        call.cancel("enough", null);
    }

    WatchResponse next() throws InterruptedException {
        var message = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (message instanceof WatchResponse response) {
            return response;
        }
        throw new AssertionError("a response was due, not " + message);
    }

    Status awaitStatus() throws InterruptedException {
        var message = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (message instanceof Status status) {
            return status;
        }
        throw new AssertionError("the end was due, not " + message);
    }
}

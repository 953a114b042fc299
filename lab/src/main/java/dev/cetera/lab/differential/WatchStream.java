package dev.cetera.lab.differential;

import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// A stream with one watcher. It records events one by one, because their batching depends on timing.
///
/// gRPC's threads write the records; one other thread uses the stream.
final class WatchStream implements AutoCloseable {
    private final AtomicReference<@Nullable Outcome> createOutcome = new AtomicReference<>();
    private final AtomicReference<@Nullable String> cancellation = new AtomicReference<>();
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final ClientCallStreamObserver<WatchRequest> requests;
    private final long startRevision;

    WatchStream(Channel channel, WatchRequest create) {
        startRevision = create.getCreateRequest().getStartRevision();
        requests = (ClientCallStreamObserver<WatchRequest>) WatchGrpc.newStub(channel)
                .watch(new StreamObserver<>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        if (!createOutcome.compareAndSet(null, Outcome.of(response))) {
                            record(response);
                        }
                    }

                    @Override
                    public void onError(Throwable error) {
                        end(Outcome.of(Status.fromThrowable(error)));
                    }

                    @Override
                    public void onCompleted() {
                        end(Outcome.of(Status.OK));
                    }
                });
        requests.onNext(create);
    }

    private void record(WatchResponse response) {
        response.getEventsList().forEach(event -> received.add(ScriptFormat.print(event)));
        if (response.getCanceled()) {
            String text = ScriptFormat.print(Messages.without(response, "header"));
            received.add(text);
            cancellation.compareAndSet(null, text);
        }
    }

    private void end(Outcome outcome) {
        if (!createOutcome.compareAndSet(null, outcome)) {
            received.add(outcome.toString());
        }
    }

    /// Returns the response to the create request, or null if it has not arrived.
    @Nullable
    Outcome createOutcome() {
        return createOutcome.get();
    }

    /// Returns everything received after the first response.
    List<String> received() {
        return List.copyOf(received);
    }

    boolean startsInThePast() {
        return startRevision != 0
                && startRevision <= createResponse().getHeader().getRevision();
    }

    private WatchResponse createResponse() {
        return Objects.requireNonNull(createOutcome.get()).as(WatchResponse.class);
    }

    /// Sends a request to cancel the stream's watcher.
    void cancelWatcher() {
        long id = createResponse().getWatchId();
        requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
    }

    /// Returns the first cancellation response, or an empty list if none has arrived.
    List<String> cancellation() {
        String text = cancellation.get();
        return text == null ? List.of() : List.of(text);
    }

    @Override
    public void close() {
        requests.cancel("the comparison has ended", null);
    }
}

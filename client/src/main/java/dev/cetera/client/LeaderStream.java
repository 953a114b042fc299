package dev.cetera.client;

import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.api.v3electionpb.LeaderResponse;
import dev.cetera.client.call.CallFailure;
import dev.cetera.client.call.StreamCall;
import dev.cetera.client.transport.ReadOnlyFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Observes the leaders of one election, and reopens its stream after a connection failure or a stale token. A new
/// stream starts with the current leader, which is not delivered twice.
///
/// Confined to its serial executor, except for `closed`.
final class LeaderStream implements Observing, StreamCall.Listener<LeaderRequest, LeaderResponse> {
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final CallInvoker calls;
    private final Key name;
    private final Consumer<ElectionService.LeaderResponse> listener;
    private final SerialExecutor serial;
    private final ReadOnlyFuture<EtcdException> ended = new ReadOnlyFuture<>();
    private volatile boolean closed;
    private @Nullable StreamCall<LeaderRequest, LeaderResponse> stream;
    private @Nullable KeyValue lastLeader;
    /// The number of reauthentications since the last response.
    private int reauthentications;

    LeaderStream(CallInvoker calls, Key name, Consumer<ElectionService.LeaderResponse> listener) {
        this.calls = calls;
        this.name = calls.namespace().outer(name);
        this.listener = listener;
        this.serial = new SerialExecutor(calls.transport().executor());
    }

    LeaderStream start() {
        serial.execute(() -> open(null));
        return this;
    }

    @Override
    public CompletableFuture<EtcdException> ended() {
        return ended;
    }

    @Override
    public void close() {
        closed = true;
        serial.execute(() -> {
            if (stream != null) {
                stream.cancel();
            }
        });
    }

    private void open(@Nullable StreamCall<?, ?> failedStream) {
        if (!closed) {
            stream = calls.open(ElectionGrpc.getObserveMethod(), failedStream, this);
        }
    }

    @Override
    public void onOpen(StreamCall<LeaderRequest, LeaderResponse> openedStream, String endpoint) {
        openedStream.request(1);
        openedStream.send(LeaderRequest.newBuilder().setName(name.content()).build());
        openedStream.halfClose();
    }

    @Override
    public void onMessage(StreamCall<LeaderRequest, LeaderResponse> sourceStream, LeaderResponse response) {
        serial.execute(() -> {
            sourceStream.request(1);
            reauthentications = 0;
            var leader = calls.namespace().inner(Protos.keyValue(response.getKv()));
            if (!closed && !leader.equals(lastLeader)) {
                lastLeader = leader;
                listener.accept(new ElectionService.LeaderResponse(Protos.header(response.getHeader()), leader));
            }
        });
    }

    @Override
    public void onClose(StreamCall<LeaderRequest, LeaderResponse> closedStream, @Nullable CallFailure failure) {
        serial.execute(() -> handleClose(closedStream, failure));
    }

    private void handleClose(StreamCall<?, ?> closedStream, @Nullable CallFailure failure) {
        if (closed) {
            return;
        }
        var error = failure == null ? null : EtcdException.from(failure);
        if (error == null
                || isTransient(error)
                || (calls.hadStaleToken(failure) && reauthentications++ < CallInvoker.MAX_REAUTHENTICATIONS)) {
            calls.transport().runAfterDelay(() -> serial.execute(() -> open(closedStream)), BACKOFF_NANOS);
        } else {
            ended.completeInternal(error);
        }
    }

    /// Returns whether the failure is transient. An etcd member that has lost its leader ends a stream that
    /// requires one with "context canceled".
    private static boolean isTransient(EtcdException error) {
        return error.mayPass() || error.code() == Code.INTERNAL || error.text().equals("context canceled");
    }
}

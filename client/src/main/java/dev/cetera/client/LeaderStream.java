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
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final CallInvoker calls;
    private final Key name;
    private final Consumer<ElectionService.LeaderResponse> listener;
    private final SerialExecutor serial;
    private final ReadOnlyFuture<EtcdException> ended = new ReadOnlyFuture<>();
    private volatile boolean closed;
    private @Nullable StreamCall<LeaderRequest, LeaderResponse> stream;
    private @Nullable KeyValue last;
    /// The number of reauthentications since the last response.
    private int logins;

    LeaderStream(CallInvoker calls, Key name, Consumer<ElectionService.LeaderResponse> listener) {
        this.calls = calls;
        this.name = name;
        this.listener = listener;
        this.serial = new SerialExecutor(calls.transport().executor());
    }

    LeaderStream begin() {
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

    private void open(@Nullable StreamCall<?, ?> failed) {
        if (!closed) {
            stream = calls.open(ElectionGrpc.getObserveMethod(), failed, this);
        }
    }

    @Override
    public void opened(StreamCall<LeaderRequest, LeaderResponse> opened, String endpoint) {
        opened.request(1);
        opened.send(LeaderRequest.newBuilder().setName(name.content()).build());
        opened.halfClose();
    }

    @Override
    public void message(StreamCall<LeaderRequest, LeaderResponse> from, LeaderResponse response) {
        serial.execute(() -> {
            from.request(1);
            logins = 0;
            var leader = Protos.keyValue(response.getKv());
            if (!closed && !leader.equals(last)) {
                last = leader;
                listener.accept(new ElectionService.LeaderResponse(Protos.header(response.getHeader()), leader));
            }
        });
    }

    @Override
    public void closed(StreamCall<LeaderRequest, LeaderResponse> closedStream, @Nullable CallFailure failure) {
        serial.execute(() -> handleClose(closedStream, failure));
    }

    private void handleClose(StreamCall<?, ?> closedStream, @Nullable CallFailure failure) {
        if (closed) {
            return;
        }
        var error = failure == null ? null : EtcdException.from(failure);
        if (error == null || mayPass(error) || (calls.hadStaleToken(failure) && logins++ < CallInvoker.MAX_LOGINS)) {
            calls.transport().afterPause(() -> serial.execute(() -> open(closedStream)), PAUSE_NANOS);
        } else {
            ended.give(error);
        }
    }

    /// Returns whether the failure is transient. An etcd member that has lost its leader ends a stream that
    /// requires one with "context canceled".
    private static boolean mayPass(EtcdException error) {
        return error.mayPass() || error.code() == Code.INTERNAL || error.text().equals("context canceled");
    }
}

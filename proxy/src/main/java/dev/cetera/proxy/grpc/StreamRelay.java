package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.cetera.client.call.StreamCall;
import dev.cetera.memory.UnsentBudget;
import dev.cetera.memory.UnsentBudget.Pace;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.Payload;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.rpc.ChunkedResponseSink;
import dev.cetera.rpc.call.SingleRequestListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Relays one server-streaming call, such as `Snapshot`, at the pace of its [RelayPolicy].
///
/// The listener methods run on the event loop and only submit tasks. Everything else is confined to the route's thread.
final class StreamRelay<Q extends Message> extends SingleRequestListener<Q, ByteString> {
    private static final Status LAGGING =
            Status.UNAVAILABLE.withDescription("grpcproxy: stream ended because too many responses are unread");

    /// The relay configuration of one method. Immutable.
    record Route<Q>(
            Upstream upstream,
            Executor thread,
            RelayPolicy policy,
            MethodDescriptor<Q, Payload> method,
            UnaryOperator<Q> requestMapper,
            UnaryOperator<Payload> responseMapper) {}

    private final Route<Q> route;
    private final Credentials caller;
    private @Nullable StreamCall<Q, Payload> stream;
    private boolean awaitsClient;

    /// The size of the responses since the client was last ready.
    private int backlogBytes;

    private boolean ended;

    StreamRelay(
            ServerCall<InputStream, ByteString> call,
            Metadata headers,
            Parser<Q> parser,
            int maxBytes,
            Route<Q> route) {
        super(call, parser, maxBytes);
        this.route = route;
        this.caller = Credentials.of(headers);
        route.policy().prepare(call);
        call.request(2);
    }

    @Override
    public void begin(Q request) {
        route.policy().admit(this, () -> open(request));
    }

    private void open(Q request) {
        route.thread().execute(() -> {
            if (!ended) {
                call.sendHeaders(new Metadata());
                var observer = new ResponseObserver(route.requestMapper().apply(request));
                stream = route.upstream().open(route.method(), caller.settings(), null, route.thread(), observer);
            }
        });
    }

    @Override
    protected boolean isPaced() {
        return true;
    }

    @Override
    public void onReady() {
        route.thread().execute(this::requestNext);
    }

    private void requestNext() {
        if (backlogBytes > 0 && call.isReady()) {
            backlogBytes = 0;
            setUnsentBytes(0);
        }
        if (awaitsClient && backlogBytes <= route.policy().readAheadBytes()) {
            awaitsClient = false;
            Objects.requireNonNull(stream).request(1);
        }
    }

    /// Returns whether the client is over one response behind, while the budget is full. Both thresholds are
    /// below the usage at which the proxy drops the responses of other clients.
    private boolean mustEnd(int responseBytes) {
        var account = ChunkedResponseSink.account(call.getAttributes());
        return backlogBytes > responseBytes + UnsentBudget.SMALL_BYTES
                && account.budget().isFullFor(account.isSlow() ? Pace.SLOW : Pace.UNKNOWN);
    }

    @Override
    public void onCancel() {
        super.onCancel();
        route.thread().execute(() -> {
            end(Status.CANCELLED);
            setUnsentBytes(0); // a response may have been counted meanwhile
        });
    }

    private void end(Status status) {
        if (!ended) {
            ended = true;
            if (stream != null) {
                stream.cancel();
            }
            route.policy().release(this);
            if (!call.isCancelled()) {
                call.close(status, new Metadata());
            }
        }
    }

    private final class ResponseObserver implements Upstream.StreamObserver<Payload> {
        private final Q request;

        ResponseObserver(Q request) {
            this.request = request;
        }

        @Override
        public void onOpen() {
            var openStream = Objects.requireNonNull(stream);
            openStream.send(request);
            openStream.halfClose();
            openStream.request(1);
        }

        @Override
        public void onMessage(Payload message) {
            if (ended) {
                message.release();
                return;
            }
            try {
                var response = route.responseMapper().apply(message);
                var bytes = response.toByteString();
                response.release();
                if (mustEnd(bytes.size())) {
                    ChunkedResponseSink.account(call.getAttributes()).budget().recordRefusal();
                    end(LAGGING);
                    return;
                }
                backlogBytes += Math.max(MIN_BUFFER_BYTES, bytes.size());
                setUnsentBytes(backlogBytes);
                call.sendMessage(bytes);
                awaitsClient = true;
                requestNext();
            } catch (StatusRuntimeException e) {
                end(e.getStatus());
            }
        }

        @Override
        public void onClose(Status status) {
            end(status);
        }
    }
}

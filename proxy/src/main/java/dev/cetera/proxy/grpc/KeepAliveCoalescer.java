package dev.cetera.proxy.grpc;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.client.call.StreamCall;
import dev.cetera.metrics.Counter;
import dev.cetera.proxy.grpc.call.Credentials;
import dev.cetera.proxy.grpc.call.ProxyThread;
import dev.cetera.proxy.grpc.call.Upstream;
import dev.cetera.rpc.RequestParser;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves `LeaseKeepAlive` over one upstream stream for each set of credentials. The requests for a lease that arrive
/// during a renewal, or within [#COALESCE_DELAY] after it, share the next one.
///
/// Invariant: a request is answered only by a renewal that was sent after it arrived, and no renewal is sent without a
/// request. A client therefore never overestimates its lease, and a lease expires when its clients stop.
///
/// Confined to its thread, except for [#startCall] and the listener methods, which only submit tasks.
final class KeepAliveCoalescer implements ServerCallHandler<InputStream, ByteString> {
    private static final Duration COALESCE_DELAY = Duration.ofMillis(100);

    /// The maximum number of outstanding requests per client stream.
    private static final int MAX_OUTSTANDING_REQUESTS = 64;

    private final Upstream upstream;
    private final ProxyThread thread;
    private final int maxRequestBytes;
    private final Counter renewals;
    private final Map<Credentials, Session> sessions = new HashMap<>();

    KeepAliveCoalescer(Upstream upstream, ProxyThread thread, int maxRequestBytes, Counter renewals) {
        this.upstream = upstream;
        this.thread = thread;
        this.maxRequestBytes = maxRequestBytes;
        this.renewals = renewals;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(ServerCall<InputStream, ByteString> call, Metadata headers) {
        var client = new ClientStream(call, Credentials.of(headers));
        call.sendHeaders(new Metadata());
        thread.execute(() ->
                sessions.computeIfAbsent(client.caller, Session::new).clients.add(client));
        call.request(MAX_OUTSTANDING_REQUESTS);
        return client;
    }

    /// The client streams with equal credentials, and their upstream stream.
    private final class Session implements Upstream.StreamObserver<LeaseKeepAliveResponse> {
        private final Credentials caller;
        private final Set<ClientStream> clients = new HashSet<>();

        /// The renewals in flight, oldest first. Each lists one client stream per request that it serves.
        private final SequencedMap<Long, List<ClientStream>> inFlight = new LinkedHashMap<>();

        /// The requests queued for the next renewal, for each lease whose renewal is in flight or was just completed.
        private final Map<Long, List<ClientStream>> queuedRequests = new HashMap<>();

        private @Nullable StreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
        private boolean isStreamOpen;

        Session(Credentials caller) {
            this.caller = caller;
        }

        void request(long lease, ClientStream client) {
            var queued = queuedRequests.get(lease);
            if (queued != null) {
                queued.add(client);
            } else {
                renew(lease, new ArrayList<>(List.of(client)));
            }
        }

        private void renew(long lease, List<ClientStream> requests) {
            queuedRequests.put(lease, new ArrayList<>());
            inFlight.put(lease, requests);
            if (stream == null) {
                connect();
            }
            send(lease);
        }

        private void connect() {
            stream = upstream.open(LeaseGrpc.getLeaseKeepAliveMethod(), caller.settings(), null, thread, this);
        }

        private void send(long lease) {
            if (isStreamOpen && stream != null) {
                renewals.increment();
                stream.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
                stream.request(1);
            }
        }

        @Override
        public void onOpen() {
            isStreamOpen = true;
            inFlight.keySet().forEach(this::send);
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            var requests = inFlight.remove(response.getID());
            if (requests != null) {
                var encoded = response.toByteString();
                requests.forEach(client -> client.respond(response.getID(), encoded));
                thread.schedule(() -> renewIfRequested(response.getID()), COALESCE_DELAY);
            }
        }

        private void renewIfRequested(long lease) {
            var requests = queuedRequests.remove(lease);
            if (requests != null && !requests.isEmpty()) {
                renew(lease, requests);
            }
        }

        /// Members process renewals in order, so a rejection applies to the oldest request and closes only its clients.
        @Override
        public void onClose(Status status) {
            stream = null;
            isStreamOpen = false;
            if (status.getCode() == Status.Code.UNAVAILABLE || Upstream.isConnectionLoss(status)) {
                var unavailable = Status.UNAVAILABLE.withDescription(status.getDescription());
                List.copyOf(clients).forEach(client -> client.close(unavailable));
            } else if (!inFlight.isEmpty()) {
                var rejected = inFlight.pollFirstEntry();
                rejected.getValue().forEach(client -> client.close(status));
                renewIfRequested(rejected.getKey());
                if (stream == null && !inFlight.isEmpty() && !clients.isEmpty()) {
                    connect();
                }
            }
        }

        void removeClient(ClientStream client) {
            clients.remove(client);
            for (long lease : client.pendingLeases) {
                var queued = queuedRequests.get(lease);
                if (queued != null) {
                    queued.remove(client);
                }
                var inFlightClients = inFlight.get(lease);
                if (!isStreamOpen
                        && inFlightClients != null
                        && inFlightClients.remove(client)
                        && inFlightClients.isEmpty()) {
                    inFlight.remove(lease); // not sent yet, and a lease must not be renewed for a disconnected client
                    renewIfRequested(lease);
                }
            }
            if (clients.isEmpty()) {
                sessions.remove(caller);
                if (stream != null) {
                    stream.cancel();
                }
            }
        }
    }

    /// One client's keep-alive stream.
    private final class ClientStream extends ServerCall.Listener<InputStream> {
        private final ServerCall<InputStream, ByteString> call;
        private final Credentials caller;
        private final List<Long> pendingLeases = new ArrayList<>();

        /// Completed requests whose flow-control credit has not been returned yet, because the client is not reading.
        private int unreturnedCredit;

        private boolean halfClosed;
        private boolean closed;

        ClientStream(ServerCall<InputStream, ByteString> call, Credentials caller) {
            this.call = call;
            this.caller = caller;
        }

        @Override
        public void onMessage(InputStream message) {
            try {
                long lease = RequestParser.parse(message, LeaseKeepAliveRequest.parser(), maxRequestBytes)
                        .getID();
                thread.execute(() -> {
                    if (!closed) {
                        pendingLeases.add(lease);
                        session().request(lease, this);
                    }
                });
            } catch (StatusException e) {
                thread.execute(() -> close(e.getStatus()));
            }
        }

        @Override
        public void onHalfClose() {
            thread.execute(() -> {
                halfClosed = true;
                closeOrRequestMore();
            });
        }

        @Override
        public void onReady() {
            thread.execute(this::closeOrRequestMore);
        }

        @Override
        public void onCancel() {
            thread.execute(() -> close(Status.CANCELLED));
        }

        private Session session() {
            return Objects.requireNonNull(sessions.get(caller));
        }

        void respond(Long lease, ByteString response) {
            if (!closed) {
                pendingLeases.remove(lease);
                unreturnedCredit++;
                call.sendMessage(response);
                closeOrRequestMore();
            }
        }

        private void closeOrRequestMore() {
            if (halfClosed && pendingLeases.isEmpty()) {
                close(Status.OK);
            } else if (!closed && unreturnedCredit > 0 && call.isReady()) {
                call.request(unreturnedCredit);
                unreturnedCredit = 0;
            }
        }

        void close(Status status) {
            if (!closed) {
                closed = true;
                session().removeClient(this);
                if (!call.isCancelled()) {
                    call.close(status, new Metadata());
                }
            }
        }
    }
}

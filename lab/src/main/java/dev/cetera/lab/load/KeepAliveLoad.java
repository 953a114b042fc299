package dev.cetera.lab.load;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// A load in which each client renews its own lease as fast as the server responds.
///
/// Thread-safe: each client is confined to its own stream's callbacks.
final class KeepAliveLoad implements Load {
    /// Longer than any run, so that no lease expires.
    private static final long TTL_SECONDS = 3600;

    private final Connections connections;
    private final List<Client> clients = new ArrayList<>();
    private final AtomicInteger activeClients = new AtomicInteger();

    KeepAliveLoad(Settings settings, Connections connections, Meter meter) {
        this.connections = connections;
        for (int i = 0; i < settings.clients(); i++) {
            long lease = LeaseGrpc.newBlockingStub(connections.channel(i))
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                    .getID();
            clients.add(new Client(
                    lease,
                    connections.channel(i).newCall(RawMethods.KEEP_ALIVE, CallOptions.DEFAULT),
                    meter,
                    activeClients));
        }
    }

    @Override
    public void start() {
        activeClients.set(clients.size());
        clients.forEach(Client::start);
    }

    @Override
    public boolean isIdle() {
        return activeClients.get() == 0;
    }

    @Override
    public void close() {
        for (int i = 0; i < clients.size(); i++) {
            clients.get(i).call.cancel("the run is over", null);
            var revoke =
                    LeaseRevokeRequest.newBuilder().setID(clients.get(i).lease).build();
            var response = LeaseGrpc.newBlockingStub(connections.channel(i)).leaseRevoke(revoke);
            if (!response.hasHeader()) {
                throw new IllegalStateException("the LeaseRevoke response has no header");
            }
        }
    }

    private static final class Client extends ClientCall.Listener<byte[]> {
        private final long lease;
        private final byte[] request;
        private final ClientCall<byte[], byte[]> call;
        private final Meter meter;
        private final AtomicInteger activeClients;
        private long sentNanos;

        Client(long lease, ClientCall<byte[], byte[]> call, Meter meter, AtomicInteger activeClients) {
            this.lease = lease;
            this.request =
                    LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray();
            this.call = call;
            this.meter = meter;
            this.activeClients = activeClients;
        }

        void start() {
            call.start(this, new Metadata());
            sendKeepAlive();
        }

        private void sendKeepAlive() {
            if (!meter.admit()) {
                activeClients.decrementAndGet();
                return;
            }
            sentNanos = System.nanoTime();
            call.request(1);
            call.sendMessage(request);
        }

        @Override
        public void onMessage(byte[] response) {
            meter.recordLatency(System.nanoTime() - sentNanos);
            sendKeepAlive();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.getCode() != Status.Code.CANCELLED) {
                meter.recordFailure(status);
                activeClients.decrementAndGet();
            }
        }
    }
}

package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.workload.Endpoint;
import dev.cetera.lab.workload.Endpoints;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Several connections to each member, whether or not it is running.
///
/// Confined to the clients' scheduler, except for construction and closing.
final class LiveEndpoints implements Endpoints, AutoCloseable {
    private static final int CONNECTIONS = 2;

    /// The keepalive ping interval; members permit one ping every 5 s. An unresponsive connection is closed after
    /// this interval plus the keepalive timeout.
    private static final long KEEP_ALIVE_SECONDS = 6;

    private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 3;

    /// The odds, as one in this many, that a randomly picked connection is used although it is not connected.
    private static final int DISCONNECTED_ODDS = 20;

    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    private record Connection(Endpoint endpoint, ManagedChannel channel) {}

    private final List<Connection> connections = new ArrayList<>();

    /// Creates the connections. All callbacks run on `callbackExecutor`.
    LiveEndpoints(List<Member> members, Executor callbackExecutor) {
        for (Member member : members) {
            for (int i = 0; i < CONNECTIONS; i++) {
                ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", member.advertisedClientPort())
                        .usePlaintext()
                        .executor(callbackExecutor)
                        .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                        .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                        .build();
                connections.add(new Connection(new Endpoint(member.name(), channel), channel));
            }
        }
    }

    /// Returns a random endpoint, usually a connected one. A call to a member that is down fails immediately and
    /// only adds an unknown outcome to the history, so a few such calls suffice.
    @Override
    public @Nullable Endpoint pick(Random random) {
        Connection connection = connections.get(random.nextInt(connections.size()));
        for (int i = 0; i < connections.size() && !isConnected(connection); i++) {
            if (random.nextInt(DISCONNECTED_ODDS) == 0) {
                return connection.endpoint();
            }
            connection = connections.get(random.nextInt(connections.size()));
        }
        return isConnected(connection) ? connection.endpoint() : null;
    }

    private static boolean isConnected(Connection connection) {
        ConnectivityState state = connection.channel().getState(true);
        if (state == ConnectivityState.TRANSIENT_FAILURE) {
            // Reconnect immediately instead of waiting for gRPC's exponential backoff.
            connection.channel().resetConnectBackoff();
        }
        return state == ConnectivityState.READY;
    }

    @Override
    public void close() {
        connections.forEach(connection -> connection.channel().shutdownNow());
    }
}

package dev.cetera.listener;

import dev.cetera.http.GracefulCloseHandler;
import dev.cetera.http2.GoAwayGate;
import dev.cetera.net.TlsState;
import io.netty.channel.Channel;
import io.netty.channel.ChannelId;
import io.netty.channel.group.ChannelGroup;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/// Asks clients to connect again, so that a load balancer can give them another member. No call is ended: HTTP/2 gets
/// a graceful GOAWAY by its [GoAwayGate], and HTTP/1.1 `Connection: close` with its next response.
/// Confined to the thread of the clock.
final class ReconnectRequests {
    /// A client comes back until its balancer has dropped this member, so the request is repeated.
    private static final long ROUND_NANOS = 1_000_000_000;

    /// The first round waits for a fault that ends at once.
    private static final long FIRST_ROUND_NANOS = 500_000_000;

    /// Bounds the rate of TLS handshakes that follow.
    private static final int MAX_PER_TICK = 50;

    private final ChannelGroup grpcConnections;
    private final ChannelGroup httpConnections;
    private final ArrayDeque<ChannelId> round = new ArrayDeque<>();
    private long nextRoundNanos;
    private volatile boolean isActive;

    ReconnectRequests(ChannelGroup grpcConnections, ChannelGroup httpConnections) {
        this.grpcConnections = grpcConnections;
        this.httpConnections = httpConnections;
    }

    void tick(boolean shouldMove) {
        long now = System.nanoTime();
        if (!shouldMove || !isActive) {
            isActive = shouldMove;
            nextRoundNanos = now + FIRST_ROUND_NANOS;
            round.clear();
            return;
        }
        if (round.isEmpty() && now - nextRoundNanos >= 0) {
            nextRoundNanos = now + ROUND_NANOS;
            httpConnections.stream()
                    .filter(ReconnectRequests::canReconnect)
                    .forEach(GracefulCloseHandler::closeAfterNextResponse);
            grpcConnections.stream()
                    .filter(ReconnectRequests::canReconnect)
                    .forEach(connection -> round.add(connection.id()));
        }
        for (int i = 0; i < MAX_PER_TICK && !round.isEmpty(); i++) {
            var connection = grpcConnections.find(round.remove());
            if (connection != null) {
                GoAwayGate.request(connection, () -> isActive && canReconnect(connection));
            }
        }
    }

    /// A connection outlives its certificates, with which no new one could be made.
    private static boolean canReconnect(Channel connection) {
        var session = TlsState.session(connection);
        try {
            return session == null
                    || !(hasExpired(session.getLocalCertificates()) || hasExpired(session.getPeerCertificates()));
        } catch (SSLPeerUnverifiedException _) {
            return true; // the client has no certificate
        }
    }

    private static boolean hasExpired(Certificate @Nullable [] chain) {
        var now = Instant.now();
        return chain != null
                && Stream.of(chain)
                        .anyMatch(certificate -> certificate instanceof X509Certificate x509
                                && x509.getNotAfter().toInstant().isBefore(now));
    }
}

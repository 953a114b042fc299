package dev.cetera.proxy.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.logs.LogLines;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TcpProxyTest {
    /// No outgoing connection takes a port of this address between two uses.
    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.78");

    private static final int TIMEOUT_MILLIS = 60_000;

    @AutoClose
    private final EventLoops eventLoops = EventLoops.forProxy();

    private TcpProxy gateway(int... ports) throws IOException {
        var endpoints = IntStream.of(ports)
                .mapToObj(port -> new TcpProxy.Endpoint(new PeerUrl("http", LOOPBACK.getHostAddress(), port), 0, 0))
                .toList();
        return new TcpProxy(eventLoops, new InetSocketAddress(LOOPBACK, 0), endpoints, Duration.ofHours(1));
    }

    private static ServerSocket listen() throws IOException {
        var server = new ServerSocket(0, 10, LOOPBACK);
        server.setSoTimeout(TIMEOUT_MILLIS);
        return server;
    }

    /// Holds a port on which connections are refused.
    private static Socket reserveClosedPort() throws IOException {
        var socket = new Socket();
        socket.bind(new InetSocketAddress(LOOPBACK, 0));
        return socket;
    }

    private static Socket connect(TcpProxy gateway) throws IOException {
        var socket = new Socket(LOOPBACK, gateway.address().getPort());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    @Test
    void skipsDownEndpointAndRelaysAllBytesBeforeClosing() throws Exception {
        var data = new byte[20 << 20];
        new Random(1).nextBytes(data);
        try (var closedPortSocket = reserveClosedPort();
                var member = listen();
                var gateway = gateway(closedPortSocket.getLocalPort(), member.getLocalPort());
                var client = connect(gateway);
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            client.getOutputStream().write(7);
            var receivedByte = threads.submit(() -> {
                try (var accepted = member.accept()) {
                    int request = accepted.getInputStream().read();
                    accepted.getOutputStream().write(data);
                    return request;
                }
            });
            assertThat(client.getInputStream().readAllBytes()).isEqualTo(data);
            assertThat(receivedByte.get()).isEqualTo(7);
        }
    }

    @Test
    void theBytesOfAClientThatClosesAtOnceAreDelivered() throws Exception {
        try (var member = listen();
                var gateway = gateway(member.getLocalPort())) {
            try (var client = connect(gateway)) {
                client.getOutputStream().write(new byte[] {1, 2, 3});
            }
            try (var accepted = member.accept()) {
                assertThat(accepted.getInputStream().readAllBytes()).containsExactly(1, 2, 3);
            }
        }
    }

    @Test
    void aRestartedSingleMemberIsReachableBeforeTheRetryDelayHasPassed() throws Exception {
        var closedPortSocket = reserveClosedPort();
        int port = closedPortSocket.getLocalPort();
        try (var gateway = gateway(port)) {
            try (closedPortSocket;
                    var refusedClient = connect(gateway)) {
                assertThat(refusedClient.getInputStream().read()).isEqualTo(-1);
            }
            try (var member = new ServerSocket(port, 10, LOOPBACK);
                    var client = connect(gateway);
                    var accepted = member.accept()) {
                accepted.getOutputStream().write(5);
                assertThat(client.getInputStream().read()).isEqualTo(5);
            }
        }
    }

    /// The bytes 22 and 3 begin a TLS handshake.
    @ParameterizedTest
    @ValueSource(strings = {"PRI ", "\026\003\001\001"})
    void aHeldHandshakeStaysAndLaterConnectionsAvoidItsEndpointUntilItResponds(String handshake) throws Exception {
        try (var log = new LogLines("proxy/tcpproxy");
                var slowMember = listen();
                var otherMember = listen();
                var gateway = gateway(slowMember.getLocalPort(), otherMember.getLocalPort());
                var client = connect(gateway)) {
            client.getOutputStream().write(handshake.getBytes(StandardCharsets.US_ASCII));
            try (var held = slowMember.accept()) {
                Await.await(
                        "the endpoint is avoided",
                        Duration.ofMillis(TIMEOUT_MILLIS),
                        () -> log.lines.toString().contains("no response to a handshake"));
                for (int i = 0; i < 2; i++) {
                    try (var _ = connect(gateway)) {
                        otherMember.accept().close();
                    }
                }

                held.getOutputStream().write(5);

                assertThat(client.getInputStream().read()).isEqualTo(5);
                assertThat(log.lines).anyMatch(line -> line.startsWith("activated "));
            }
        }
    }

    @Test
    void aRequestThatMayHaveTakenEffectIsNotSentAgain() throws Exception {
        try (var failingMember = listen();
                var otherMember = listen();
                var gateway = gateway(failingMember.getLocalPort(), otherMember.getLocalPort());
                var client = connect(gateway)) {
            client.getOutputStream().write('P');
            try (var accepted = failingMember.accept()) {
                assertThat(accepted.getInputStream().read()).isEqualTo('P');
            }
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }
}

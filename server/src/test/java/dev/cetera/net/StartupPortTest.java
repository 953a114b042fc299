package dev.cetera.net;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StartupPortTest {
    /// No outgoing connection takes a port of this address between two uses.
    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.79");

    private static InetSocketAddress freeAddress() throws IOException {
        try (var socket = LoopbackPorts.reserve()) {
            return new InetSocketAddress(LOOPBACK, socket.getLocalPort());
        }
    }

    private static String exchange(InetSocketAddress address, String request) throws IOException {
        try (var socket = new Socket(LOOPBACK, address.getPort())) {
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    @Test
    void thePortIsReservedAndRefusesConnectionsAtFirst() throws Exception {
        var address = freeAddress();
        try (var _ = StartupPort.open(address, false, Duration.ofDays(1))) {
            assertThatThrownBy(() -> exchange(address, "G")).isInstanceOf(ConnectException.class);
            assertThatThrownBy(() -> new ServerSocket(address.getPort(), 1, LOOPBACK).close())
                    .isInstanceOf(BindException.class);
        }
        new ServerSocket(address.getPort(), 1, LOOPBACK).close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void afterRefusalPeriodHttpGets503AndOtherProtocolsAreClosed(boolean shared) throws Exception {
        var address = freeAddress();
        try (var _ = StartupPort.open(address, shared, Duration.ZERO)) {
            Await.await("a response", Duration.ofSeconds(60), () -> {
                try {
                    return exchange(address, "GET / HTTP/1.0\r\n\r\n").startsWith("HTTP/1.1 503 ");
                } catch (IOException e) {
                    return false;
                }
            });
            assertThat(exchange(address, "POST / HTTP/1.0\r\n\r\n" + "x".repeat(20_000)))
                    .endsWith("\r\n\r\nthe member is starting, or waits for a quorum\n");
            assertThat(exchange(address, "HEAD / HTTP/1.0\r\n\r\n")).endsWith("Connection: close\r\n\r\n");
            assertThat(exchange(address, "\026\003\001\000")).isEmpty();
            assertThat(exchange(address, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")).isEmpty();
        }
        new ServerSocket(address.getPort(), 1, LOOPBACK).close();
    }
}

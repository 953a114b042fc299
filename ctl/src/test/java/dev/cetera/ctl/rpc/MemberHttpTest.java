package dev.cetera.ctl.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.cetera.client.ClientConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class MemberHttpTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String endpoint = "127.0.0.1:" + server.getAddress().getPort();

    MemberHttpTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @SuppressWarnings("NullAway") // it misses @Nullable on a nested type in a class file
    private MemberHttp connect(HttpHandler handler, Duration timeout) {
        server.createContext("/", handler);
        server.start();
        var encryption = new Target.TlsSettings(
                null, null, null, null, Target.TlsMode.FOR_HTTPS, Target.CertVerification.ALL, null);
        var limits = new ClientConfig.Limits(1 << 20, 1 << 20);
        return new MemberHttp(
                new Target(List.of(endpoint), TIMEOUT, TIMEOUT, TIMEOUT, encryption, null, "", limits), timeout);
    }

    /// Otherwise the doctor would pass an upgrade that discards the keys.
    @Test
    void aListingWithoutEndStillShowsThatThereAreV2Keys() throws InterruptedException {
        HttpHandler endlessListing = exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("{\"node\":{\"nodes\":[".getBytes(UTF_8));
            var nodes = "{\"key\":\"/a\"},".repeat(1000).getBytes(UTF_8);
            while (true) {
                exchange.getResponseBody().write(nodes);
            }
        };
        try (var http = connect(endlessListing, TIMEOUT)) {
            assertThat(V2Listing.of(http, endpoint)).isEqualTo(V2Listing.HAS_KEYS);
        }
    }

    @Test
    void theTimeoutCoversTheBody() throws InterruptedException {
        HttpHandler headersOnly = exchange -> {
            exchange.sendResponseHeaders(200, 1);
            exchange.getResponseBody().flush();
        };
        try (var http = connect(headersOnly, Duration.ofMillis(300))) {
            assertThat(http.get(endpoint, "/version"))
                    .isEqualTo(new MemberHttp.Response(
                            0, "", "fetch error: Get http://" + endpoint + "/version: timed out"));
        }
    }
}

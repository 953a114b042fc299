package dev.cetera.http.json;

import static dev.cetera.testkit.Await.await;
import static java.net.InetAddress.getLoopbackAddress;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.http.LazyValues;
import dev.cetera.listener.TestServer;
import dev.cetera.memory.ClientMemory;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Responses that are too large to buffer for every client, and are therefore streamed.
final class LongResponsesTest {
    private static final String ALL_KEYS_REQUEST = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
    private static final Pattern KEY = Pattern.compile("\"key\":");

    /// The gateway in front of a fake node.
    private static final class GatewayServer implements AutoCloseable {
        final TestServer server;

        private final HttpClient client = HttpClient.newHttpClient();

        GatewayServer(long ioTimeoutMillis) throws Exception {

            var channel = new InProcessChannel();
            // The JDK's client cannot read the errors of releases 3.3 and 3.4, which have a trailer.
            var gateway = new Gateway(channel, TestServer.LIMITS.maxMessageBytes(), 60_000)
                    .withRelease(() -> Releases.NEWEST);
            server = new TestServer(
                    new ConnectionTimeouts(10_000, 60_000, ioTimeoutMillis),
                    ListenerSecurity.NONE,
                    () -> List.of(gateway.newHandler()));
            channel.serve(server.services);
        }

        String post(String path, String body) throws IOException, InterruptedException {
            var uri = URI.create("http://127.0.0.1:" + server.address().getPort() + path);
            var request = HttpRequest.newBuilder(uri)
                    .POST(BodyPublishers.ofString(body))
                    .version(HttpClient.Version.HTTP_1_1)
                    .build();
            return client.send(request, BodyHandlers.ofString()).body();
        }

        /// Sends a range over all keys, and does not read the response.
        Socket sendRangeWithoutReading() throws IOException {
            var socket = new Socket(getLoopbackAddress(), server.address().getPort());
            var head = "POST /v3beta/kv/range HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + "Content-Length: "
                    + ALL_KEYS_REQUEST.length() + "\r\n\r\n";
            socket.getOutputStream().write((head + ALL_KEYS_REQUEST).getBytes(StandardCharsets.US_ASCII));
            return socket;
        }

        @Override
        public void close() {
            client.close();
            server.close();
        }
    }

    @Test
    void unreadResponseCountsAsUnsentAndMakesTheNextOneWait() throws Exception {
        try (var fixture = new GatewayServer(60_000)) {
            var server = fixture.server;
            var timeout = Duration.ofSeconds(30);
            server.node.streamedRange = new LazyValues(400, 200_000);
            try (var _ = fixture.sendRangeWithoutReading()) {
                await("two chunks count", timeout, () -> server.unsentBytes() > 400_000);
                server.addUnsentBytes(2 * ClientMemory.UNSENT_BYTES);
                var waitingValues = new LazyValues(400, 200_000);
                server.node.streamedRange = waitingValues;
                try (var _ = fixture.sendRangeWithoutReading()) {
                    await("the second waits", timeout, server::hasWaitingResponses);
                    assertThat(waitingValues.producedBytes).hasValue(0);
                }
            }
            await(
                    "all is returned",
                    timeout,
                    () -> server.unsentBytes() == 2 * ClientMemory.UNSENT_BYTES && !server.hasWaitingResponses());
        }
    }

    @Test
    void streamedRangeIsOneJsonObject() throws Exception {
        try (var fixture = new GatewayServer(60_000)) {
            fixture.server.node.streamedRange = new LazyValues(5_000, 1_000);
            var response = JsonParser.parseString(fixture.post("/v3beta/kv/range", ALL_KEYS_REQUEST))
                    .getAsJsonObject();
            assertThat(response.get("count").getAsString()).isEqualTo("5000");
            var kvs = response.getAsJsonArray("kvs");
            assertThat(kvs).hasSize(5_000);
            assertThat(kvs.get(4_999).getAsJsonObject().get("key").getAsString())
                    .isEqualTo("azAwMDQ5OTk=");
        }
    }

    @Test
    void streamedRangeIsCompleteAfterBackpressure() throws Exception {
        try (var fixture = new GatewayServer(60_000)) {
            var values = new LazyValues(400, 50_000);
            fixture.server.node.streamedRange = values;
            try (var socket = fixture.sendRangeWithoutReading()) {
                socket.setSoTimeout(30_000);
                var progress = new Object() {
                    long bytes;
                    int unchangedPolls;
                };
                await("the connection takes no more", Duration.ofSeconds(30), () -> {
                    long producedBytes = values.producedBytes.get();
                    progress.unchangedPolls =
                            producedBytes > 0 && producedBytes == progress.bytes ? progress.unchangedPolls + 1 : 0;
                    progress.bytes = producedBytes;
                    return progress.unchangedPolls == 20;
                });
                var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                assertThat(KEY.matcher(response).results().count()).isEqualTo(400);
            }
        }
    }

    @Test
    void eachChunkWaitsForItsTurnAndHoldsNothingMeanwhile() throws Exception {
        try (var fixture = new GatewayServer(60_000);
                var caller = Executors.newSingleThreadExecutor()) {
            var server = fixture.server;
            var timeout = Duration.ofSeconds(30);
            var values = new LazyValues(30, 400_000);
            values.callbackExecutor = CompletableFuture.delayedExecutor(30, TimeUnit.MILLISECONDS);
            server.node.streamedRange = values;
            long fullBytes = 2 * ClientMemory.UNSENT_BYTES;
            try (var socket = fixture.sendRangeWithoutReading()) {
                await("it has begun", timeout, () -> values.producedBytes.get() > 0);
                server.addUnsentBytes(fullBytes);
                var response = caller.submit(
                        () -> new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII));
                await("it waits", timeout, () -> server.hasWaitingResponses() && server.unsentBytes() == fullBytes);
                server.addUnsentBytes(-fullBytes);
                assertThat(KEY.matcher(response.get(30, TimeUnit.SECONDS)).results())
                        .hasSize(30);
            }
        }
    }

    @Test
    void closedRangeSourceFailsItsCall() throws Exception {
        try (var fixture = new GatewayServer(60_000)) {
            var values = new LazyValues(5_000, 1_000);
            values.close();
            fixture.server.node.streamedRange = values;
            assertThat(fixture.post("/v3beta/kv/range", ALL_KEYS_REQUEST)).contains("too many requests");
            await(
                    "nobody is asked any more",
                    Duration.ofSeconds(30),
                    () -> fixture.server.services.unaryInFlight() == 0);
        }
    }

    @Test
    void stalledReaderStopsTheRangeAndIsDisconnected() throws Exception {
        try (var fixture = new GatewayServer(300)) {
            fixture.server.demandViews();
            var values = new LazyValues(100_000, 1_000);
            fixture.server.node.streamedRange = values;
            try (var socket = fixture.sendRangeWithoutReading()) {
                values.closed.get(30, TimeUnit.SECONDS);
                assertThat(values.producedBytes.get())
                        .isPositive()
                        .isLessThan(values.bytes() / 2); // sockets' buffers take some
                assertThat(socket.isConnected()).isTrue();
            }
        }
    }

    @Test
    void theReadsOfATransactionAndThePreviousValuesOfADeleteAreStreamed() throws Exception {
        try (var fixture = new GatewayServer(60_000)) {
            fixture.server.node.streamedRange = new LazyValues(2_000, 1_000);
            var put = "{\"request_put\":{\"key\":\"YQ==\"}}";
            var txn = fixture.post(
                    "/v3beta/kv/txn", "{\"success\":[{\"request_range\":" + ALL_KEYS_REQUEST + "}," + put + "]}");
            var responses = JsonParser.parseString(txn).getAsJsonObject().getAsJsonArray("responses");
            var range = responses.get(0).getAsJsonObject().getAsJsonObject("response_range");
            assertThat(range.getAsJsonArray("kvs")).hasSize(2_000);
            assertThat(responses.get(1).getAsJsonObject().keySet()).containsExactly("response_put");

            fixture.server.node.streamedRange = new LazyValues(2_000, 1_000);
            var deleted = JsonParser.parseString(fixture.post("/v3beta/kv/deleterange", ALL_KEYS_REQUEST));
            assertThat(deleted.getAsJsonObject().getAsJsonArray("prev_kvs")).hasSize(2_000);
        }
    }
}

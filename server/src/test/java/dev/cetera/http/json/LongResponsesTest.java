package dev.cetera.http.json;

import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.cetera.http.LazyValues;
import dev.cetera.listener.TestServer;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.net.ConnectionTimeouts;
import dev.cetera.net.ListenerSecurity;
import dev.cetera.rpc.InProcessChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Responses that are too large to buffer for every client, and are therefore streamed.
final class LongResponsesTest {
    private static final String ALL = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
    private static final Pattern KEY = Pattern.compile("\"key\":");

    /// The gateway in front of a fake node.
    private static final class Served implements AutoCloseable {
        final TestServer server;
        final MemoryBudget chunks;
        private final HttpClient client = HttpClient.newHttpClient();

        Served(long patienceMillis) throws Exception {
            var memory = ClientMemory.of(8 << 20, 8 << 20, 8 << 20, () -> 0);
            chunks = memory.chunks();
            var calls = new InProcessChannel();
            var gateway = new Gateway(calls, TestServer.LIMITS.maxMessageBytes(), patienceMillis, memory);
            server = new TestServer(
                    ConnectionTimeouts.DEFAULT, ListenerSecurity.NONE, () -> List.of(gateway.newHandler()));
            calls.serve(server.services);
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
        Socket asks() throws IOException {
            var socket = new Socket(
                    InetAddress.getLoopbackAddress(), server.address().getPort());
            var head = "POST /v3beta/kv/range HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + "Content-Length: "
                    + ALL.length() + "\r\n\r\n";
            socket.getOutputStream().write((head + ALL).getBytes(StandardCharsets.US_ASCII));
            return socket;
        }

        @Override
        public void close() {
            client.close();
            server.close();
        }
    }

    @Test
    void aListIsOneObjectThoughItIsMadeInPieces() throws Exception {
        try (var served = new Served(60_000)) {
            served.server.node.list = new LazyValues(5_000, 1_000);
            var answer =
                    JsonParser.parseString(served.post("/v3beta/kv/range", ALL)).getAsJsonObject();
            assertThat(answer.get("count").getAsString()).isEqualTo("5000");
            var kvs = answer.getAsJsonArray("kvs");
            assertThat(kvs).hasSize(5_000);
            assertThat(kvs.get(4_999).getAsJsonObject().get("key").getAsString())
                    .isEqualTo("azAwMDQ5OTk=");
        }
    }

    @Test
    void aListLacksNothingWhenItIsReadLate() throws Exception {
        try (var served = new Served(60_000)) {
            var list = new LazyValues(400, 50_000);
            served.server.node.list = list;
            try (var socket = served.asks()) {
                socket.setSoTimeout(30_000);
                var made = new Object() {
                    long bytes;
                    int looks;
                };
                await("the connection takes no more", Duration.ofSeconds(30), () -> {
                    long now = list.given.get();
                    made.looks = now > 0 && now == made.bytes ? made.looks + 1 : 0;
                    made.bytes = now;
                    return made.looks == 20;
                });
                var answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                assertThat(KEY.matcher(answer).results().count()).isEqualTo(400);
            }
        }
    }

    @Test
    void largeChunksWaitForMemoryAndReturnIt() throws Exception {
        try (var served = new Served(60_000);
                var account = served.chunks.open();
                var caller = Executors.newSingleThreadExecutor()) {
            var list = new LazyValues(30, 400_000);
            served.server.node.list = list;
            var other = account.reserve(() -> {});
            assertThat(other.pin() && other.growTo(5 << 20)).isTrue();

            var answer = caller.submit(() -> served.post("/v3beta/kv/range", ALL));
            try {
                await("the response waits", Duration.ofSeconds(30), () -> hasWaiter(served.chunks));
                assertThat(list.given.get()).isZero();
            } finally {
                other.release();
            }

            var json = JsonParser.parseString(answer.get(30, TimeUnit.SECONDS));
            assertThat(json.getAsJsonObject().getAsJsonArray("kvs")).hasSize(30);
            await("the memory is returned", Duration.ofSeconds(30), () -> served.chunks.usedBytes() == 0);
        }
    }

    /// A reservation that fits is not admitted while another one waits.
    private static boolean hasWaiter(MemoryBudget budget) {
        try (var account = budget.open()) {
            var probe = account.reserve(() -> {});
            boolean admitted = probe.admit(20 << 10);
            probe.release();
            return !admitted;
        }
    }

    @Test
    void aListThatCannotBeReadEndsItsCall() throws Exception {
        try (var served = new Served(60_000)) {
            var list = new LazyValues(5_000, 1_000);
            list.close();
            served.server.node.list = list;
            assertThat(served.post("/v3beta/kv/range", ALL)).contains("too many requests");
            await(
                    "nobody is asked any more",
                    Duration.ofSeconds(30),
                    () -> served.server.services.unaryInFlight() == 0);
        }
    }

    @Test
    void whatIsNotReadIsNotMadeAndWhoReadsNothingIsCutOff() throws Exception {
        try (var served = new Served(300)) {
            var list = new LazyValues(100_000, 1_000);
            served.server.node.list = list;
            try (var socket = served.asks()) {
                list.closed.get(30, TimeUnit.SECONDS);
                assertThat(list.given.get()).isPositive().isLessThan(list.bytes() / 2); // sockets' buffers take some
                assertThat(socket.isConnected()).isTrue();
            }
        }
    }

    @Test
    void theReadsOfATransactionAndThePreviousValuesOfADeleteAreStreamed() throws Exception {
        try (var served = new Served(60_000)) {
            served.server.node.list = new LazyValues(2_000, 1_000);
            var put = "{\"request_put\":{\"key\":\"YQ==\"}}";
            var txn = served.post("/v3beta/kv/txn", "{\"success\":[{\"request_range\":" + ALL + "}," + put + "]}");
            var responses = JsonParser.parseString(txn).getAsJsonObject().getAsJsonArray("responses");
            var range = responses.get(0).getAsJsonObject().getAsJsonObject("response_range");
            assertThat(range.getAsJsonArray("kvs")).hasSize(2_000);
            assertThat(responses.get(1).getAsJsonObject().keySet()).containsExactly("response_put");

            served.server.node.list = new LazyValues(2_000, 1_000);
            var deleted = JsonParser.parseString(served.post("/v3beta/kv/deleterange", ALL));
            assertThat(deleted.getAsJsonObject().getAsJsonArray("prev_kvs")).hasSize(2_000);
        }
    }
}

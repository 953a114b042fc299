package dev.cetera.http.json;

import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.embed.RunningMember;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A revision that the member reads in parts, through the gateway.
@Timeout(60)
final class LargeRevisionTest {
    private static final int KEYS = 200;
    private static final int VALUE_BYTES = 60_000;

    private static RunningMember member;
    private static HttpClient http;
    private static long revision;

    @BeforeAll
    static void startWithLargeDelete(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--unsafe-no-fsync");
        http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        var kv = KVGrpc.newBlockingStub(member.channel());
        for (int i = 0; i < KEYS; i++) {
            var _ = kv.put(putRequest(ByteString.copyFromUtf8("k" + i), ByteString.copyFrom(new byte[VALUE_BYTES])));
        }
        revision = kv.deleteRange(deleteRangeRequest(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l")))
                .getHeader()
                .getRevision();
        var _ = kv.put(
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
    }

    @AfterAll
    static void stop() {
        http.shutdownNow();
        member.close();
    }

    private static URI uri(String scheme) {
        return URI.create(scheme + "://127.0.0.1:" + member.address().getPort() + "/v3beta/watch");
    }

    private static String request(boolean fragment) {
        return """
            {"create_request":{"key":"aw==","range_end":"bA==","prev_kv":true,"fragment":%s,"start_revision":%d}}
            """.formatted(fragment, revision);
    }

    private static void assertWholeRevision(Iterator<String> lines, boolean fragment) {
        assertThat(lines.next()).contains("\"created\":true");
        int events = 0;
        while (events < KEYS) {
            var result = JsonParser.parseString(lines.next()).getAsJsonObject().getAsJsonObject("result");
            for (var event : result.getAsJsonArray("events")) {
                var previous = event.getAsJsonObject().getAsJsonObject("prev_kv");
                assertThat(previous.get("value").getAsString().length()).isEqualTo(VALUE_BYTES / 3 * 4);
                events++;
            }
            assertThat(result.has("fragment")).isEqualTo(events < KEYS);
            assertThat(fragment || events == KEYS).isTrue();
        }
        assertThat(lines.next()).contains("\"mod_revision\":\"" + (revision + 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void httpWatchDeliversAllEventsOfALargeRevision(boolean fragment) throws Exception {
        var request = HttpRequest.newBuilder(uri("http")).POST(HttpRequest.BodyPublishers.ofString(request(fragment)));
        try (var lines = http.send(request.build(), BodyHandlers.ofLines()).body()) {
            assertWholeRevision(lines.iterator(), fragment);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void webSocketWatchDeliversAllEventsOfALargeRevision(boolean fragment) throws Exception {
        var messages = new LinkedBlockingQueue<String>();
        var listener = new WebSocket.Listener() {
            private final StringBuilder message = new StringBuilder();

            @Override
            public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
                message.append(data);
                if (last) {
                    messages.add(message.toString());
                    message.setLength(0);
                }
                socket.request(1);
                return null;
            }
        };
        var socket = http.newWebSocketBuilder().buildAsync(uri("ws"), listener).get();
        socket.sendText(request(fragment), true).get();
        assertWholeRevision(Stream.generate(() -> take(messages)).iterator(), fragment);
        socket.abort();
    }

    private static String take(LinkedBlockingQueue<String> messages) {
        try {
            return messages.take();
        } catch (InterruptedException e) {
            throw new AssertionError("no message arrived", e);
        }
    }
}

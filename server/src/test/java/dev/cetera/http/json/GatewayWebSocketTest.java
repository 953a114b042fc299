package dev.cetera.http.json;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.data.Index.atIndex;

import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.embed.RunningMember;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The gateway over WebSockets, with the JDK's client. The tests share the member.
@Timeout(60)
final class GatewayWebSocketTest {
    /// The length of a handshake response without optional headers.
    private static final int HANDSHAKE_RESPONSE_BYTES = 129;

    private static RunningMember member;
    private static HttpClient http;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir);
        http = HttpClient.newHttpClient();
    }

    @AfterAll
    static void stop() {
        http.close();
        member.close();
    }

    /// Records the messages of one socket, and then its close code.
    private static final class RecordingListener implements WebSocket.Listener {
        private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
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

        @Override
        public @Nullable CompletionStage<?> onPong(WebSocket socket, ByteBuffer data) {
            messages.add("pong " + StandardCharsets.UTF_8.decode(data));
            socket.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
            messages.add("closed " + code);
            return null;
        }

        @Override
        public void onError(WebSocket socket, Throwable error) {
            messages.add("broken: " + error + ", " + error.getCause());
        }

        String next() throws InterruptedException {
            return String.valueOf(messages.poll(20, TimeUnit.SECONDS));
        }
    }

    private static URI uri(RunningMember target, String path) {
        return URI.create("ws://127.0.0.1:" + target.address().getPort() + path);
    }

    private static WebSocket open(String path, RecordingListener listener) {
        return http.newWebSocketBuilder()
                .buildAsync(uri(member, path), listener)
                .join();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static void put(RunningMember target, String key, String value) {
        KVGrpc.newBlockingStub(target.channel()).put(putRequest(copyFromUtf8(key), copyFromUtf8(value)));
    }

    @Test
    void watchStreamIsBidirectional() throws Exception {
        for (var path : new String[] {"/v3beta/watch", "/v3alpha/watch", "/v3/watch"}) {
            var listener = new RecordingListener();
            var socket = open(path, listener);
            socket.sendText("{\"create_request\":{\"key\":\"" + base64("w") + "\"}}", true)
                    .join();
            assertThat(listener.next()).startsWith("{\"result\":{\"header\":").contains("\"created\":true");
            put(member, "w", "1");
            assertThat(listener.next())
                    .contains("\"value\":\"" + base64("1") + "\"")
                    .endsWith("}}");
            // One message in two binary frames.
            socket.sendBinary(ByteBuffer.wrap("{\"create_request\":{\"key\":".getBytes(StandardCharsets.UTF_8)), false)
                    .join();
            socket.sendBinary(ByteBuffer.wrap("\"eA==\",\"watch_id\":\"7\"}}".getBytes(StandardCharsets.UTF_8)), true)
                    .join();
            assertThat(listener.next()).contains("\"created\":true");
            socket.sendPing(ByteBuffer.wrap(new byte[] {'p'})).join();
            assertThat(listener.next()).isEqualTo("pong p");
            socket.sendClose(WebSocket.NORMAL_CLOSURE, "bye").join();
            assertThat(listener.next()).isEqualTo("closed 1000");
        }
    }

    @Test
    void anEventThatIsLongerThanAFrameIsOneMessage() throws Exception {
        var listener = new RecordingListener();
        var socket = open("/v3beta/watch", listener);
        socket.sendText("{\"create_request\":{\"key\":\"" + base64("long") + "\"}}", true)
                .join();
        listener.next();
        var value = "x".repeat(300_000);
        put(member, "long", value);
        assertThat(listener.next()).contains("\"value\":\"" + base64(value) + "\"");
        socket.abort();
    }

    @Test
    void unaryCallClosesTheSocketAfterItsResponse() throws Exception {
        var listener = new RecordingListener();
        open("/v3beta/kv/put", listener)
                .sendText("{\"key\":\"" + base64("one") + "\",\"value\":\"eA==\"}", true)
                .join();
        assertThat(listener.next()).startsWith("{\"header\":{");
        assertThat(listener.next()).isEqualTo("closed 1000");
        var errorListener = new RecordingListener();
        open("/v3beta/kv/range", errorListener).sendText("{}", true).join();
        assertThat(errorListener.next()).isEqualTo("{\"error\":\"etcdserver: key is not provided\",\"code\":3}");
        assertThat(errorListener.next()).isEqualTo("closed 1000");
    }

    @Test
    void malformedJsonEndsTheCall() throws Exception {
        var listener = new RecordingListener();
        open("/v3beta/watch", listener).sendText("abc", true).join();
        assertThat(listener.next()).contains("invalid character 'a' looking for beginning of value");
        assertThat(listener.next()).isEqualTo("closed 1000");
    }

    @Test
    void aMisspelledFieldInALaterMessageEndsTheCall() throws Exception {
        var listener = new RecordingListener();
        var socket = open("/v3beta/lease/keepalive", listener);
        try {
            socket.sendText("{\"ID\":1}", true).join();
            assertThat(listener.next()).startsWith("{\"result\":");

            socket.sendText("{\"id\":1}", true).join();
            assertThat(listener.next()).contains("did you mean \\\"ID\\\"?");
            assertThat(listener.next()).isEqualTo("closed 1000");
        } finally {
            socket.abort(); // closing the client waits for its sockets
        }
    }

    @Test
    void oversizedFrameClosesTheSocketWith1009() throws IOException {
        var upgrade = """
                GET /v3beta/watch HTTP/1.1
                Host: localhost
                Connection: Upgrade
                Upgrade: websocket
                Sec-WebSocket-Version: 13
                Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==

                """.replace("\n", "\r\n");
        // Text, masked, of 65537 bytes; the mask follows.
        byte[] frame = {(byte) 0x81, (byte) 0xff, 0, 0, 0, 0, 0, 1, 0, 1, 0, 0, 0, 0};
        try (var socket = member.connect()) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(upgrade.getBytes(StandardCharsets.US_ASCII));
            var head =
                    new String(socket.getInputStream().readNBytes(HANDSHAKE_RESPONSE_BYTES), StandardCharsets.US_ASCII);
            assertThat(head)
                    .startsWith("HTTP/1.1 101 Switching Protocols\r\n")
                    .containsIgnoringCase("sec-websocket-accept: ICX+Yqv66kxgM0FcWaLWlFLwTAI=\r\n")
                    .endsWith("\r\n\r\n");
            socket.getOutputStream().write(frame);
            // A close frame with code 1009.
            var closeFrame = socket.getInputStream().readAllBytes();
            assertThat(closeFrame).startsWith(0x88).contains(3, atIndex(2)).contains(0xf1, atIndex(3));
        }
    }

    @Test
    void crossOriginUpgradeIsForbidden() {
        var handshake = http.newWebSocketBuilder()
                .header("Origin", "http://evil.example")
                .buildAsync(uri(member, "/v3/watch"), new RecordingListener());
        assertThatThrownBy(handshake::get)
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        WebSocketHandshakeException.class,
                        e -> assertThat(e.getResponse().statusCode()).isEqualTo(403));
    }

    @Test
    void upgradeWithoutKeyOrWithWrongVersionOrPathIsRejected() throws IOException {
        var upgrade =
                "GET /v3beta/watch HTTP/1.1\r\nHost: localhost\r\nConnection: close, Upgrade\r\nUpgrade: websocket\r\n";
        assertThat(member.sendRaw(upgrade + "Sec-WebSocket-Version: 13\r\n\r\n"))
                .startsWith("HTTP/1.1 400 ");
        assertThat(member.sendRaw(upgrade + "Sec-WebSocket-Version: 8\r\nSec-WebSocket-Key: eA==\r\n\r\n"))
                .startsWith("HTTP/1.1 400 ");
        assertThat(member.sendRaw(upgrade.replace("/v3beta/watch", "/v3beta/nix") + "\r\n"))
                .startsWith("HTTP/1.1 404 ");
    }

    /// The subprotocol is the only WebSocket header that a web page can set.
    @Test
    void subprotocolCarriesTheAuthToken(@TempDir Path dir) throws Exception {
        try (var authMember = new RunningMember(dir)) {
            var auth = AuthGrpc.newBlockingStub(authMember.channel());
            var root = AuthUserAddRequest.newBuilder().setName("root").setPassword("secret");
            auth.userAdd(root.build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
            auth.userGrantRole(grantRoleRequest("root", "root"));
            auth.authEnable(AuthEnableRequest.getDefaultInstance());
            var token = auth.authenticate(authenticateRequest("root", "secret")).getToken();
            var range = "{\"key\":\"eA==\"}";

            var anonymous = new RecordingListener();
            http.newWebSocketBuilder()
                    .buildAsync(uri(authMember, "/v3beta/kv/range"), anonymous)
                    .join()
                    .sendText(range, true)
                    .join();
            assertThat(anonymous.next()).contains("etcdserver: user name is empty");

            var authenticated = new RecordingListener();
            http.newWebSocketBuilder()
                    .subprotocols(token)
                    .buildAsync(uri(authMember, "/v3beta/kv/range"), authenticated)
                    .join()
                    .sendText(range, true)
                    .join();
            assertThat(authenticated.next()).startsWith("{\"header\":{");

            var bearer = http.newWebSocketBuilder()
                    .subprotocols("Bearer", token)
                    .buildAsync(uri(authMember, "/v3beta/kv/range"), new RecordingListener())
                    .join();
            assertThat(bearer.getSubprotocol()).isEqualTo("Bearer");
            bearer.abort();
        }
    }
}

package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The S3 store against scripted responses, for what a real server rarely does. `S3BackupInteropTest` has a real one.
final class S3StoreTest {
    /// A response whose connection breaks if `length` exceeds its body.
    private record Response(int status, String body, int length) {}

    /// The only body that is sent without an `ETag`.
    private static final String WEB_PAGE = "<html><body>Please log in</body></html>";

    private static final String UPLOAD_STARTED =
            "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>";

    private final Queue<Response> responses = new ConcurrentLinkedQueue<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final HttpServer server;
    private final ObjectStore store;
    private volatile String authorization = "";

    S3StoreTest() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::respond);
        server.start();
        store = open(
                "s3://bucket/a/b/", "http://localhost:" + server.getAddress().getPort());
    }

    private static ObjectStore open(String url, String endpoint) throws IOException {
        return ObjectStore.forLocation(
                url,
                Map.of(
                        "AWS_ENDPOINT_URL", endpoint,
                        "AWS_ACCESS_KEY_ID", "test",
                        "AWS_SECRET_ACCESS_KEY", "test",
                        "AWS_EC2_METADATA_DISABLED", "true"));
    }

    @AfterEach
    void stop() throws IOException {
        store.close();
        server.stop(0);
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            var _ = exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            var line = new StringBuilder(exchange.getRequestMethod() + " " + exchange.getRequestURI());
            for (var header : List.of("Range", "If-Match", "If-None-Match", "Content-MD5")) {
                var value = exchange.getRequestHeaders().getFirst(header);
                line.append(value == null ? "" : " " + header + "=" + value);
            }
            requests.add(line.toString());
            var response = responses.remove();
            if (!response.body.equals(WEB_PAGE)) {
                exchange.getResponseHeaders().set("ETag", "v1");
            }
            if (response.status == 301) {
                exchange.getResponseHeaders().set("x-amz-bucket-region", "eu-west-1");
            }
            authorization = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(response.status, response.length == 0 ? -1 : response.length);
            exchange.getResponseBody().write(response.body.getBytes(UTF_8));
            exchange.getResponseBody().flush();
        }
    }

    private void reply(int status, String body) {
        responses.add(new Response(status, body, body.length()));
    }

    private void replyWithError(int status, String code) {
        reply(status, "<Error><Code>" + code + "</Code><Message>no</Message></Error>");
    }

    @Test
    void aListingFollowsItsPagesAndRetriesAServerError() throws IOException {
        var page = "<ListBucketResult>%s<Contents><Key>a/b/%s</Key></Contents></ListBucketResult>";
        reply(
                200,
                page.formatted(
                        "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>", "x1"));
        replyWithError(500, "InternalError");
        reply(200, page.formatted("<IsTruncated>false</IsTruncated>", "x2"));
        assertThat(store.list("x", "x0")).containsExactly("x1", "x2");
        assertThat(requests.getFirst()).contains("GET /bucket?", "prefix=a%2Fb%2Fx", "start-after=a%2Fb%2Fx0");
        assertThat(requests.getLast()).contains("continuation-token=t");
    }

    @Test
    void interruptedDownloadResumesWithTheSameETag() throws IOException {
        responses.add(new Response(200, "0123", 10));
        reply(206, "456789");
        try (var in = store.read("x")) {
            assertThat(new String(in.readAllBytes(), UTF_8)).isEqualTo("0123456789");
        }
        assertThat(requests).containsExactly("GET /bucket/a/b/x", "GET /bucket/a/b/x Range=bytes=4- If-Match=v1");
    }

    /// A signal interrupts a restore, which must then remove its files before the JVM exits.
    @Test
    void anInterruptEndsADownloadThatHasStalled() throws Exception {
        server.createContext("/bucket/a/b/stalled", exchange -> {
            exchange.sendResponseHeaders(200, 10);
            exchange.getResponseBody().flush();
        });
        try (var in = store.read("stalled")) {
            var read = new FutureTask<>(in::readAllBytes);
            var reader = Thread.ofPlatform().daemon().start(read);
            assertThat(reader.join(Duration.ofMillis(100))).isFalse();

            reader.interrupt();

            assertThat(read)
                    .failsWithin(Duration.ofSeconds(10))
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(InterruptedIOException.class);
        }
    }

    @Test
    void creationIsConditionalAndFailuresAreClassified() throws IOException {
        var source = ObjectStore.Source.of(new byte[1], 1);
        replyWithError(412, "PreconditionFailed");
        assertThat(store.create("x", source)).isFalse();
        assertThat(requests).containsExactly("PUT /bucket/a/b/x If-None-Match=* Content-MD5=k7iFrf4NoInN9jSQT9WfcQ==");
        replyWithError(409, "ConditionalRequestConflict");
        assertThatThrownBy(() -> store.create("x", source)).hasFieldOrPropertyWithValue("temporary", true);
        replyWithError(403, "AccessDenied");
        assertThatThrownBy(() -> store.create("x", source))
                .hasMessage("s3://bucket/a/b/x: no (403 AccessDenied)")
                .hasFieldOrPropertyWithValue("temporary", false);
        replyWithError(404, "NoSuchKey");
        assertThatThrownBy(() -> store.readStart("x", 1)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void failedWriteAbortsTheMultipartUpload() {
        reply(200, UPLOAD_STARTED);
        reply(200, "");
        reply(204, "");
        assertThatThrownBy(() -> store.put("x", 0, out -> {
                    out.write(new byte[(8 << 20) + 1]);
                    throw new IOException("the member failed");
                }))
                .hasMessage("the member failed");
        assertThat(requests).hasSize(3).last().isEqualTo("DELETE /bucket/a/b/x?uploadId=u");
        long terabyte = 1L << 40;
        assertThat(terabyte * 11 / 10 / S3Upload.partBytes(terabyte)).isLessThan(10_000);
    }

    @Test
    void invalidUrlOrEndpointIsRejected() {
        assertThatThrownBy(() -> open("s3:///x", "http://127.0.0.1:1")).hasMessageContaining("s3://BUCKET/PREFIX");
        assertThatThrownBy(() -> open("s3://bucket", "127.0.0.1:1")).hasMessageContaining("expected a URL");
    }

    @Test
    void aRedirectToTheRegionOfTheBucketIsFollowed() throws IOException {
        replyWithError(301, "PermanentRedirect");
        reply(200, "<ListBucketResult><Name>bucket</Name></ListBucketResult>");

        assertThat(store.list("", "")).isEmpty();
        assertThat(authorization).contains("/eu-west-1/s3/");
    }

    @Test
    void aStoreWithoutConditionalWritesIsAPermanentFailure() {
        replyWithError(501, "NotImplemented");

        assertThatThrownBy(() -> store.create("x", ObjectStore.Source.of(new byte[1], 1)))
                .hasMessageContaining("conditional writes (If-None-Match)")
                .hasFieldOrPropertyWithValue("temporary", false);
    }

    @Test
    void aWebPageIsNoResponseOfAStore() {
        List<ThrowingCallable> calls = List.of(
                () -> store.put("x", 1, out -> out.write(1)),
                () -> store.create("x", ObjectStore.Source.of(new byte[1], 1)),
                () -> store.list("", ""),
                () -> store.readStart("x", 1));
        for (var call : calls) {
            reply(200, WEB_PAGE);
            assertThatThrownBy(call).isInstanceOf(StoreException.class).hasMessageContaining("not from an S3 store");
        }
    }

    @Test
    void aMultipartUploadFailsAtAWebPageInAnyStep() throws IOException {
        var steps = List.of(
                UPLOAD_STARTED,
                "",
                "",
                "<CompleteMultipartUploadResult><ETag>v1</ETag></CompleteMultipartUploadResult>");
        ObjectStore.Content twoParts = out -> out.write(new byte[(8 << 20) + 1]);
        for (int good : List.of(0, 1, 3)) {
            steps.subList(0, good).forEach(body -> reply(200, body));
            reply(200, WEB_PAGE);
            reply(204, "");
            assertThatThrownBy(() -> store.put("x", 0, twoParts)).hasMessageContaining("not from an S3 store");
            responses.clear();
        }

        steps.forEach(body -> reply(200, body));
        store.put("x", 0, twoParts);
        assertThat(responses).isEmpty();
    }

    @Test
    void aResumedDownloadRefusesAResponseThatIgnoresItsRange() throws IOException {
        responses.add(new Response(200, "0123", 10));
        reply(200, "0123456789");
        try (var in = store.read("x")) {
            assertThatThrownBy(in::readAllBytes).hasMessageContainingAll("at byte 4", "expected 206");
        }
    }

    @Test
    void theEndpointDistinguishesStoresWithOneUrl() throws IOException {
        try (var other = open("s3://bucket/a/b/", "http://127.0.0.1:1")) {
            assertThat(other.location()).isEqualTo(store.location());
            assertThat(other.endpoint()).isNotEqualTo(store.endpoint());
        }
    }
}

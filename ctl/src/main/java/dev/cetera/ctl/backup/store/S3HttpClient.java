package dev.cetera.ctl.backup.store;

import static java.util.Objects.requireNonNull;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;

/// Sends the SDK's requests with the JDK's [HttpClient]. The SDK's own adapter for `HttpURLConnection` loses the error
/// with which a store refuses a large upload in place of `100 Continue`. With its `Apache5HttpClient`, an interrupt
/// does not end a download that has stalled, so a restore would not clean up after a signal. Thread-safe.
final class S3HttpClient implements SdkHttpClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);

    /// The headers that the JDK's client sets itself.
    private static final Set<String> RESTRICTED_HEADERS = Set.of("connection", "content-length", "expect", "host");

    private final HttpClient client;
    private final ProxySettings proxies;

    S3HttpClient(SSLContext tls, ProxySettings proxies) {
        this.proxies = proxies;
        this.client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(CONNECT_TIMEOUT)
                .sslContext(tls)
                .proxy(proxies)
                .build();
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                try {
                    return send(convert(request));
                } catch (UncheckedIOException e) {
                    throw requireNonNull(e.getCause()); // from the selection of the proxy
                }
            }

            // Has no effect, because S3Bucket ends a request by an interrupt.
            @Override
            public void abort() {}
        };
    }

    private HttpRequest convert(HttpExecuteRequest request) {
        var sdkRequest = request.httpRequest();
        long length = sdkRequest
                .firstMatchingHeader("Content-Length")
                .map(Long::parseLong)
                .orElse(0L);
        var body = request.contentStreamProvider()
                .filter(_ -> length > 0)
                .map(content -> BodyPublishers.fromPublisher(BodyPublishers.ofInputStream(content::newStream), length))
                .orElseGet(BodyPublishers::noBody);
        var builder = HttpRequest.newBuilder(sdkRequest.getUri())
                .method(sdkRequest.method().name(), body)
                .expectContinue(length > 0 && asksToContinue(sdkRequest))
                .timeout(READ_TIMEOUT.plusSeconds(length / S3Bucket.MIN_BYTES_PER_SECOND));
        sdkRequest.forEachHeader((name, values) -> {
            if (!RESTRICTED_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                values.forEach(value -> builder.header(name, value));
            }
        });
        proxies.authorization(sdkRequest.getUri()).ifPresent(value -> builder.header("Proxy-Authorization", value));
        return builder.build();
    }

    /// A proxy that reads the request may forward `100 Continue` only after the body, as Tinyproxy does. The JDK's
    /// client would take that for the final response.
    private boolean asksToContinue(SdkHttpRequest request) {
        return request.firstMatchingHeader("Expect").isPresent()
                && (request.protocol().equals("https")
                        || proxies.select(request.getUri()).getFirst().type() == Proxy.Type.DIRECT);
    }

    private HttpExecuteResponse send(HttpRequest request) throws IOException {
        try {
            var response = client.send(request, HttpResponse.BodyHandlers.ofInputStream());
            var body = new TimedBody(response.body());
            return HttpExecuteResponse.builder()
                    .response(SdkHttpResponse.builder()
                            .statusCode(response.statusCode())
                            .headers(response.headers().map())
                            .build())
                    .responseBody(AbortableInputStream.create(body, body::abort))
                    .build();
        } catch (ConnectException e) { // which has no message
            var reason = "Connection refused, or no route";
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                reason = cause instanceof UnresolvedAddressException ? "Unknown host" : reason;
            }
            var proxy = proxies.select(request.uri()).getFirst().address();
            throw new IOException(reason + ": " + (proxy == null ? request.uri().getAuthority() : "proxy " + proxy), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
    }

    /// A response body with a timeout for each read, which the JDK's client lacks.
    private static final class TimedBody extends FilterInputStream {
        private volatile boolean timedOut;

        TimedBody(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            var singleByte = new byte[1];
            return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            var readCompleted = new CompletableFuture<Boolean>();
            var _ = readCompleted
                    .completeOnTimeout(false, READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .thenAccept(inTime -> {
                        if (!inTime) {
                            timedOut = true;
                            abort();
                        }
                    });
            try {
                int count = in.read(buffer, offset, length);
                if (!timedOut) {
                    return count;
                }
            } catch (IOException e) {
                if (!timedOut) {
                    throw e;
                }
            } finally {
                readCompleted.complete(true);
            }
            throw new SocketTimeoutException("Read timed out");
        }

        /// Closing the JDK's stream does not wait for the rest of the body.
        void abort() {
            try {
                in.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

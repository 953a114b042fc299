package dev.cetera.ctl.v2;

import dev.cetera.ctl.rpc.Countdown;
import dev.cetera.ctl.v2.V2Request.Kind;
import dev.cetera.endpoint.Hosts;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.golang.GoStrconv;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLHandshakeException;

/// Sends v2 requests to the endpoints in random order, and stays with the first one that responds without a 5xx status.
/// Confined to one thread.
final class V2Client implements AutoCloseable {
    /// The client's settings.
    ///
    /// @param authorization the value of the `Authorization` header; empty for none
    /// @param headerTimeout the time limit for one endpoint's response headers; zero or negative for none
    /// @param totalTimeout the time limit for one request across all endpoints
    /// @param trace receives each request as a curl command
    record Options(String authorization, Duration headerTimeout, Duration totalTimeout, Consumer<String> trace) {}

    /// Signals that the total timeout has expired.
    static final class DeadlineException extends IOException {
        private static final long serialVersionUID = 1;

        DeadlineException() {
            super("context deadline exceeded");
        }
    }

    /// Signals that every endpoint has failed.
    static final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1;

        private final transient List<IOException> errors;

        UnavailableException(List<IOException> errors) {
            super("client: etcd cluster is unavailable or misconfigured" + formatErrors("; ", errors));
            this.errors = List.copyOf(errors);
        }

        String details() {
            return formatErrors("", errors);
        }

        boolean allConnectsFailed() {
            return errors.stream().allMatch(ConnectException.class::isInstance);
        }

        private static String formatErrors(String prefix, List<IOException> errors) {
            return IntStream.range(0, errors.size())
                    .mapToObj(i -> prefix + "error #" + i + ": " + errors.get(i).getMessage() + "\n")
                    .collect(Collectors.joining());
        }
    }

    private final HttpClient http;
    private final Options options;
    private final List<String> endpoints = new ArrayList<>();

    V2Client(HttpClient http, Options options) {
        this.http = http;
        this.options = options;
    }

    List<String> endpoints() {
        return List.copyOf(endpoints);
    }

    void setEndpoints(List<String> urls) {
        endpoints.clear();
        endpoints.addAll(urls);
        Collections.shuffle(endpoints);
    }

    V2Response send(V2Request request) throws IOException, InterruptedException {
        var total = new Countdown(options.totalTimeout());
        var errors = new ArrayList<IOException>();
        for (var endpoint : endpoints()) {
            try {
                var response = exchange(endpoint, request, options.authorization(), total);
                if (response.status() < 500) {
                    return response;
                }
                errors.add(serverError(endpoint, response.status()));
            } catch (DeadlineException e) {
                throw e;
            } catch (IOException e) {
                errors.add(e);
            }
            Collections.rotate(endpoints, -1);
            var lastError = errors.getLast();
            boolean hadNoEffect =
                    lastError instanceof ConnectException || lastError.getCause() instanceof SSLHandshakeException;
            if (request.kind() == Kind.ONCE && !hadNoEffect) {
                break;
            }
        }
        throw request.kind() == Kind.ONCE ? errors.getLast() : new UnavailableException(errors);
    }

    /// Sends a request to one URL, without credentials, and returns any status.
    V2Response probe(String endpoint, V2Request request) throws IOException, InterruptedException {
        return exchange(endpoint, request, "", new Countdown(options.totalTimeout()));
    }

    private static IOException serverError(String endpoint, int status) {
        var problem = switch (status) {
            case 500, 503 -> "has no leader";
            case 501 -> "returns server error [Not Implemented]";
            case 502 -> "returns server error [Bad Gateway]";
            case 504 -> "returns server error [Gateway Timeout]";
            default -> "returns server error [" + status + "]";
        };
        return new IOException("client: etcd member " + endpoint + " " + problem);
    }

    private V2Response exchange(String endpoint, V2Request request, String authorization, Countdown total)
            throws IOException, InterruptedException {
        var builder = builder(endpoint, request);
        if (!authorization.isEmpty()) {
            builder.header("Authorization", authorization);
        }
        try {
            var response = sendWithin(total, builder, request);
            var index = response.headers().firstValue("X-Etcd-Index").orElse("0");
            return new V2Response(response.statusCode(), index, response.body());
        } catch (TimeoutException _) {
            throw new DeadlineException();
        } catch (ExecutionException e) {
            throw translate(endpoint, Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    /// Sends a request to one endpoint. The HTTP client's header timeout includes this process's start. If that took
    /// most of it, a request that has had no effect is sent again, with the part that was not spent waiting.
    private HttpResponse<String> sendWithin(Countdown total, HttpRequest.Builder builder, V2Request request)
            throws ExecutionException, InterruptedException, TimeoutException {
        boolean isWatch = request.kind() == Kind.WATCH;
        var totalBefore = total.remaining();
        while (isWatch || total.remaining().isPositive()) {
            var pending = http.sendAsync(builder.build(), HttpResponse.BodyHandlers.ofString());
            try {
                return isWatch ? pending.get() : total.await(pending);
            } catch (ExecutionException e) {
                boolean isRepeatable = e.getCause() instanceof HttpConnectTimeoutException
                        || (e.getCause() instanceof HttpTimeoutException
                                && request.method().equals("GET"));
                var waited = totalBefore.minus(total.remaining());
                var unused = options.headerTimeout().minus(waited);
                if (isWatch || !isRepeatable || unused.compareTo(waited) <= 0) {
                    throw e;
                }
                builder.timeout(unused);
            } finally {
                pending.cancel(true);
            }
        }
        throw new TimeoutException();
    }

    private HttpRequest.Builder builder(String endpoint, V2Request request) throws IOException {
        var url = endpoint.replaceFirst("/+$", "") + request.target();
        var data = request.contentType().isEmpty() ? "" : " -d " + GoStrconv.quote(request.body());
        options.trace().accept("cURL Command: curl -X " + request.method() + " " + url + data);
        HttpRequest.Builder builder;
        try {
            builder = HttpRequest.newBuilder(
                    Ipv6Zones.toUri(url.replaceFirst("^http://:", "http://" + Hosts.LOCAL + ":")));
        } catch (IllegalArgumentException _) {
            throw new ConnectException(
                    "unsupported endpoint " + GoStrconv.quote(endpoint) + ", expected http[s]://HOST:PORT");
        }
        builder.method(request.method(), HttpRequest.BodyPublishers.ofString(request.body()));
        if (!request.contentType().isEmpty()) {
            builder.header("Content-Type", request.contentType());
        }
        if (request.kind() != Kind.WATCH && options.headerTimeout().isPositive()) {
            builder.timeout(options.headerTimeout());
        }
        return builder;
    }

    /// Converts a failure to Go's error message. The result is a [ConnectException] only if the request was not sent.
    private static IOException translate(String endpoint, Throwable failure) {
        var root = rootCause(failure);
        var uri = Ipv6Zones.toUri(endpoint);
        return switch (failure) {
            case HttpConnectTimeoutException _ ->
                new ConnectException("dial tcp " + uri.getAuthority() + ": i/o timeout");
            case HttpTimeoutException _ -> new IOException("client: endpoint " + endpoint + " exceeded header timeout");
            case ConnectException _
            when root instanceof UnresolvedAddressException ->
                new ConnectException("dial tcp: lookup " + uri.getHost() + ": no such host");
            case ConnectException _ ->
                new ConnectException("dial tcp " + uri.getAuthority() + ": connect: " + systemError(root));
            default -> new IOException(Objects.requireNonNullElse(failure.getMessage(), failure.toString()), failure);
        };
    }

    /// For a refused connection, JDK 25 has no message, and JDK 27 has `Connection refused (connect failed)`.
    private static String systemError(Throwable failure) {
        return Objects.requireNonNullElse(failure.getMessage(), "connection refused")
                .replace(" (connect failed)", "")
                .toLowerCase(Locale.ROOT);
    }

    private static Throwable rootCause(Throwable failure) {
        return failure.getCause() == null ? failure : rootCause(failure.getCause());
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}

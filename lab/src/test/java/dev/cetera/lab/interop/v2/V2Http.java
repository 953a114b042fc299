package dev.cetera.lab.interop.v2;

import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;

/// An HTTP/1.1 client for the v2 API. Thread-safe.
final class V2Http implements AutoCloseable {
    static final String FORM = "application/x-www-form-urlencoded";

    final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static HttpRequest.Builder request(Member member, String method, String target, String body) {
        return HttpRequest.newBuilder(URI.create(member.endpoint() + target))
                .timeout(Cluster.WAIT_TIMEOUT)
                .method(method, BodyPublishers.ofString(body))
                .header("Content-Type", body.startsWith("{") ? "application/json" : FORM);
    }

    HttpResponse<String> send(Member member, String method, String target, String body)
            throws IOException, InterruptedException {
        return client.send(request(member, method, target, body).build(), BodyHandlers.ofString());
    }

    static long index(HttpResponse<?> response) {
        return response.headers().firstValueAsLong("X-Etcd-Index").orElseThrow();
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}

package dev.cetera.ctl.command.cluster;

import dev.cetera.client.transport.TlsContexts;
import dev.cetera.ctl.rpc.Target;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/// Reads the resident memory of the first endpoint's process from its metrics.
final class MemberMemory {
    private static final String METRIC = "process_resident_memory_bytes ";

    private final Target target;
    private final String address;

    MemberMemory(Target target) {
        this.target = target;
        var endpoint = target.endpoints().getFirst();
        var scheme = target.encryption().wanted() == Target.TlsMode.UNLESS_HTTP ? "https://" : "http://";
        this.address = (endpoint.contains("://") ? endpoint : scheme + endpoint) + "/metrics";
    }

    /// Returns the resident memory in bytes.
    ///
    /// @throws IOException if the request fails or the metric is missing
    double residentBytes() throws IOException, InterruptedException {
        var builder = HttpClient.newBuilder().connectTimeout(target.dialTimeout());
        if (address.startsWith("https://")) {
            var tls = target.encryption();
            var checks = tls.checks() == Target.Checks.ALL ? TlsContexts.Checks.ALL : TlsContexts.Checks.NONE;
            builder.sslContext(TlsContexts.context(tls.authorities(), tls.certificate(), tls.key(), checks));
        }
        try (var http = builder.build()) {
            var request = HttpRequest.newBuilder(URI.create(address)).build();
            var response = http.send(request, HttpResponse.BodyHandlers.ofString());
            return response.body()
                    .lines()
                    .filter(line -> line.startsWith(METRIC))
                    .mapToDouble(line -> Double.parseDouble(line.substring(METRIC.length())))
                    .findFirst()
                    .orElseThrow(() -> new IOException("could not find: " + METRIC.strip()));
        } catch (IOException e) {
            throw e.getMessage() == null
                    ? new IOException("fetch error: Get " + address + ": connection refused", e)
                    : e;
        } catch (IllegalArgumentException e) {
            throw new IOException("fetch error: " + e.getMessage(), e);
        }
    }
}

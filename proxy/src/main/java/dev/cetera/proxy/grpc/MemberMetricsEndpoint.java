package dev.cetera.proxy.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.config.Config;
import dev.cetera.config.ProxySetting;
import dev.cetera.config.Settings;
import dev.cetera.http.HttpRouter;
import dev.cetera.http.Request;
import dev.cetera.http.Response;
import dev.cetera.logs.Log;
import dev.cetera.net.EventLoops;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerHttpClient;
import dev.cetera.tls.AllowedNames;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Serves the proxy's `/metrics`, which relays that of one member. It does not fail over, because the series of two
/// members must not mix. Concurrent scrapes share one request, which bounds their memory. Thread-safe.
final class MemberMetricsEndpoint implements HttpRouter.Handler, AutoCloseable {
    private static final Log LOG = Log.of("proxy/grpcproxy");
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(4);
    private static final int MAX_BYTES = 8 << 20;

    private final PeerHttpClient http;
    private final Supplier<String> memberUrl;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Response> currentScrape;

    /// @param memberUrl supplies the member's URL
    MemberMetricsEndpoint(EventLoops eventLoops, Settings flags, Supplier<String> memberUrl) throws IOException {
        var tlsConfig = new Config.Tls(
                flags.get(ProxySetting.CERT),
                flags.get(ProxySetting.KEY),
                "",
                flags.get(ProxySetting.CACERT),
                "",
                /* demand= */ false,
                /* auto= */ flags.get(ProxySetting.INSECURE_SKIP_TLS_VERIFY));
        var tls = ClientTls.open(tlsConfig, TlsPolicy.DEFAULT, AllowedNames.ANY, "");
        var dialer = Dialer.withSystemResolver(eventLoops, tls, TIMEOUT);
        this.http = new PeerHttpClient(dialer, eventLoops.peerLoops().next(), IDLE_TIMEOUT.toNanos());
        this.memberUrl = memberUrl;
    }

    @Override
    public void serve(Request request, Consumer<Response> responder) {
        var _ = scrape().thenAccept(responder);
    }

    private synchronized CompletableFuture<Response> scrape() {
        if (currentScrape == null || currentScrape.isDone()) {
            currentScrape = http.get(memberUrl.get(), "/metrics", MAX_BYTES, TIMEOUT)
                    .handle((response, failure) -> {
                        if (failure != null) {
                            LOG.warning("failed to fetch the member's metrics: " + failure.getMessage());
                            return Response.error(500, "Internal server error");
                        }
                        var type = response.headers().get("Content-Type", "text/plain; version=0.0.4");
                        return new Response(response.status(), type, response.body(), Map.of());
                    });
        }
        return currentScrape;
    }

    @Override
    public void close() {
        http.close();
    }
}

package dev.cetera.peer.rafthttp;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.cetera.golang.GoDuration;
import dev.cetera.peer.client.PeerHttpClient;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Requests a peer's clock every few seconds, to measure the round-trip time and to warn about clock drift or an
/// unreachable peer. Nothing else depends on the result. Confined to its event loop.
final class Prober {
    private static final long MAX_CLOCK_DIFFERENCE = TimeUnit.SECONDS.toNanos(1);
    private static final long HEALTHY_REPORT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long UNHEALTHY_REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /// The inverse weight of a new sample in the moving average of the round-trip time.
    private static final int SMOOTHING = 8;

    private final long peer;
    private final String name;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final PeerHttpClient http;
    private @Nullable Future<?> probes;
    private @Nullable Future<?> reports;
    private boolean inFlight;

    private boolean healthy;
    private String failure = "<nil>";
    private long roundTripNanos;
    private long clockDifferenceNanos;

    /// Creates a prober that is not yet started.
    ///
    /// @param name the prober's name in etcd's log messages
    Prober(long peer, String name, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peer = peer;
        this.name = name;
        this.picker = new UrlPicker(picker.urls());
        this.peerContext = peerContext;
        this.loop = loop;
        this.http = peerContext.newHttpClient(loop);
    }

    void start() {
        long every = peerContext.options().probeNanos();
        probes = loop.scheduleAtFixedRate(this::probe, every, every, TimeUnit.NANOSECONDS);
        reports = loop.schedule(this::report, UNHEALTHY_REPORT_NANOS, TimeUnit.NANOSECONDS);
    }

    void update(UrlPicker newUrls) {
        picker.update(newUrls.urls());
    }

    private void probe() {
        var url = picker.pick();
        if (url == null || inFlight) {
            return;
        }
        inFlight = true;
        long start = peerContext.time().nanos();
        http.sendOnce(
                url, peerContext.requests().probe(url), peerContext.options().silenceNanos(), outcome -> {
                    inFlight = false;
                    failure = switch (outcome) {
                        case PeerHttpClient.Failure(String why) -> why;
                        case PeerHttpClient.Response response ->
                            read(response, peerContext.time().nanos() - start);
                    };
                    healthy = failure.equals("<nil>");
                    if (!healthy) {
                        picker.unreachable(url);
                    }
                });
    }

    /// Processes a probe response. Returns the error text, or `<nil>` on success, which is how Go prints a nil error.
    private String read(PeerHttpClient.Response response, long tookNanos) {
        if (response.status() != 200) {
            return "got unexpected HTTP status code " + response.status();
        }
        try {
            var health = JsonParser.parseString(response.text()).getAsJsonObject();
            if (!health.has("OK") || !health.has("Now") || !health.get("OK").getAsBoolean()) {
                return "not OK";
            }
            recordSample(OffsetDateTime.parse(health.get("Now").getAsString()).toInstant(), tookNanos);
            return "<nil>";
        } catch (JsonParseException
                | IllegalStateException
                | UnsupportedOperationException
                | DateTimeException
                | ArithmeticException malformed) {
            return "malformed response";
        }
    }

    private void recordSample(Instant theirs, long tookNanos) {
        roundTripNanos += (tookNanos - roundTripNanos) / (roundTripNanos == 0 ? 1 : SMOOTHING);
        long ours = peerContext.time().unixNanos();
        var now = Instant.ofEpochSecond(ours / 1_000_000_000, ours % 1_000_000_000);
        clockDifferenceNanos = Duration.between(theirs, now).toNanos() - roundTripNanos / 2;
    }

    private void report() {
        var idText = Long.toHexString(peer);
        if (!healthy) {
            peerContext
                    .log()
                    .warning("health check for peer " + idText + " could not connect: " + failure + " (prober \"" + name
                            + "\")");
        }
        if (clockDifferenceNanos > MAX_CLOCK_DIFFERENCE) {
            peerContext
                    .log()
                    .warning("the clock difference against peer " + idText + " is too high ["
                            + GoDuration.text(clockDifferenceNanos) + " > " + GoDuration.text(MAX_CLOCK_DIFFERENCE)
                            + "] (prober \"" + name + "\")");
        }
        if (healthy) {
            // As in etcd, the histogram gets the average, so that its alert does not fire for single slow probes.
            peerContext.metrics().peers.roundTrip(peer, roundTripNanos);
        }
        reports = loop.schedule(
                this::report, healthy ? HEALTHY_REPORT_NANOS : UNHEALTHY_REPORT_NANOS, TimeUnit.NANOSECONDS);
    }

    void close() {
        if (probes != null) {
            probes.cancel(false);
        }
        if (reports != null) {
            reports.cancel(false);
        }
        http.close();
    }
}

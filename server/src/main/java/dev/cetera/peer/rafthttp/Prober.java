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

    private final long peerId;
    private final String name;
    private final UrlPicker picker;
    private final PeerContext peerContext;
    private final EventLoop loop;
    private final PeerHttpClient http;
    private @Nullable Future<?> probeTimer;
    private @Nullable Future<?> reportTimer;
    private boolean inFlight;

    private boolean healthy;
    private String failure = "<nil>";
    private long roundTripNanos;
    private long clockDifferenceNanos;

    /// Creates a prober that is not yet started.
    ///
    /// @param name the prober's name in etcd's log messages
    Prober(long peerId, String name, UrlPicker picker, PeerContext peerContext, EventLoop loop) {
        this.peerId = peerId;
        this.name = name;
        this.picker = new UrlPicker(picker.urls());
        this.peerContext = peerContext;
        this.loop = loop;
        this.http = peerContext.newHttpClient(loop);
    }

    void start() {
        long intervalNanos = peerContext.options().probeIntervalNanos();
        probeTimer = loop.scheduleAtFixedRate(this::probe, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
        reportTimer = loop.schedule(this::report, UNHEALTHY_REPORT_NANOS, TimeUnit.NANOSECONDS);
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
                url,
                peerContext.requestFactory().probe(url),
                peerContext.options().idleTimeoutNanos(),
                outcome -> {
                    inFlight = false;
                    failure = switch (outcome) {
                        case PeerHttpClient.Failure(String reason) -> reason;
                        case PeerHttpClient.Response response ->
                            handleResponse(response, peerContext.time().nanos() - start);
                    };
                    healthy = failure.equals("<nil>");
                    if (!healthy) {
                        picker.unreachable(url);
                    }
                });
    }

    /// Processes a probe response. Returns the error text, or `<nil>` on success, which is how Go prints a nil error.
    private String handleResponse(PeerHttpClient.Response response, long elapsedNanos) {
        if (response.status() != 200) {
            return "got unexpected HTTP status code " + response.status();
        }
        try {
            var health = JsonParser.parseString(response.text()).getAsJsonObject();
            if (!health.has("OK") || !health.has("Now") || !health.get("OK").getAsBoolean()) {
                return "not OK";
            }
            recordSample(OffsetDateTime.parse(health.get("Now").getAsString()).toInstant(), elapsedNanos);
            return "<nil>";
        } catch (JsonParseException
                | IllegalStateException
                | UnsupportedOperationException
                | DateTimeException
                | ArithmeticException e) {
            return "malformed response";
        }
    }

    private void recordSample(Instant peerTime, long elapsedNanos) {
        roundTripNanos += (elapsedNanos - roundTripNanos) / (roundTripNanos == 0 ? 1 : SMOOTHING);
        long localUnixNanos = peerContext.time().unixNanos();
        var now = Instant.ofEpochSecond(localUnixNanos / 1_000_000_000, localUnixNanos % 1_000_000_000);
        clockDifferenceNanos = Duration.between(peerTime, now).toNanos() - roundTripNanos / 2;
    }

    private void report() {
        var idText = Long.toHexString(peerId);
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
                            + GoDuration.format(clockDifferenceNanos) + " > " + GoDuration.format(MAX_CLOCK_DIFFERENCE)
                            + "] (prober \"" + name + "\")");
        }
        if (healthy) {
            // As in etcd, the histogram gets the average, so that its alert does not fire for single slow probes.
            peerContext.metrics().peers.recordRoundTrip(peerId, roundTripNanos);
        }
        reportTimer = loop.schedule(
                this::report, healthy ? HEALTHY_REPORT_NANOS : UNHEALTHY_REPORT_NANOS, TimeUnit.NANOSECONDS);
    }

    void close() {
        if (probeTimer != null) {
            probeTimer.cancel(false);
        }
        if (reportTimer != null) {
            reportTimer.cancel(false);
        }
        http.close();
    }
}

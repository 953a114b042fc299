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
    private static final long LOOK_WHEN_WELL = TimeUnit.SECONDS.toNanos(30);
    private static final long LOOK_WHEN_NOT = TimeUnit.SECONDS.toNanos(5);

    /// The inverse weight of a new sample in the moving average of the round-trip time.
    private static final int SMOOTHING = 8;

    private final long peer;
    private final String name;
    private final UrlPicker picker;
    private final PeerContext around;
    private final EventLoop loop;
    private final PeerHttpClient http;
    private @Nullable Future<?> probes;
    private @Nullable Future<?> looks;
    private boolean asking;

    private boolean healthy;
    private String failure = "<nil>";
    private long roundTripNanos;
    private long clockDifferenceNanos;

    /// Creates a prober that is not yet started.
    ///
    /// @param name the prober's name in etcd's log messages
    Prober(long peer, String name, UrlPicker picker, PeerContext around, EventLoop loop) {
        this.peer = peer;
        this.name = name;
        this.picker = new UrlPicker(picker.urls());
        this.around = around;
        this.loop = loop;
        this.http = around.newHttpClient(loop);
    }

    void start() {
        long every = around.options().probeNanos();
        probes = loop.scheduleAtFixedRate(this::probe, every, every, TimeUnit.NANOSECONDS);
        looks = loop.schedule(this::look, LOOK_WHEN_NOT, TimeUnit.NANOSECONDS);
    }

    void update(UrlPicker newUrls) {
        picker.update(newUrls.urls());
    }

    private void probe() {
        var url = picker.pick();
        if (url == null || asking) {
            return;
        }
        asking = true;
        long start = around.time().nanos();
        http.sendOnce(url, around.requests().probe(url), around.options().silenceNanos(), outcome -> {
            asking = false;
            failure = switch (outcome) {
                case PeerHttpClient.Failure(String why) -> why;
                case PeerHttpClient.Response response ->
                    read(response, around.time().nanos() - start);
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
            note(OffsetDateTime.parse(health.get("Now").getAsString()).toInstant(), tookNanos);
            return "<nil>";
        } catch (JsonParseException
                | IllegalStateException
                | UnsupportedOperationException
                | DateTimeException
                | ArithmeticException malformed) {
            return "malformed response";
        }
    }

    private void note(Instant theirs, long tookNanos) {
        roundTripNanos += (tookNanos - roundTripNanos) / (roundTripNanos == 0 ? 1 : SMOOTHING);
        long ours = around.time().unixNanos();
        var now = Instant.ofEpochSecond(ours / 1_000_000_000, ours % 1_000_000_000);
        clockDifferenceNanos = Duration.between(theirs, now).toNanos() - roundTripNanos / 2;
    }

    private void look() {
        var shown = Long.toHexString(peer);
        if (!healthy) {
            around.log()
                    .warning("health check for peer " + shown + " could not connect: " + failure + " (prober \"" + name
                            + "\")");
        }
        if (clockDifferenceNanos > MAX_CLOCK_DIFFERENCE) {
            around.log()
                    .warning("the clock difference against peer " + shown + " is too high ["
                            + GoDuration.text(clockDifferenceNanos) + " > " + GoDuration.text(MAX_CLOCK_DIFFERENCE)
                            + "] (prober \"" + name + "\")");
        }
        if (healthy) {
            // As in etcd, the histogram gets the average, so that its alert does not fire for single slow probes.
            around.meters().roundTrip(peer, roundTripNanos);
        }
        looks = loop.schedule(this::look, healthy ? LOOK_WHEN_WELL : LOOK_WHEN_NOT, TimeUnit.NANOSECONDS);
    }

    void close() {
        if (probes != null) {
            probes.cancel(false);
        }
        if (looks != null) {
            looks.cancel(false);
        }
        http.close();
    }
}

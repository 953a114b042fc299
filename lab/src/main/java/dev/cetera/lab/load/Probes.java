package dev.cetera.lab.load;

import dev.cetera.lab.load.UnaryLoad.Request;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/// A light, steady load of puts and gets, which shows how long small requests wait while the server does other work.
/// Latency is measured from each request's scheduled time, so no stall is missed. Confined to one thread.
final class Probes implements AutoCloseable {
    /// The requests per second, for puts and gets each.
    private static final int RATE = 200;

    /// The number of clients of each kind. A single client would queue behind its own slow request.
    private static final int CLIENTS = 50;

    private static final int CONNECTIONS = 10;

    /// The latencies in nanoseconds and the error counts of one interval.
    record Sample(Histogram puts, Histogram gets, Map<String, Long> errors) {}

    private final ScheduledExecutorService scheduler = Meter.newScheduler();
    private final Meter putMeter = new Meter(Long.MAX_VALUE, scheduler);
    private final Meter getMeter = new Meter(Long.MAX_VALUE, scheduler);
    private final Connections connections;

    /// Starts to put random keys of `dataset` and to send `gets`.
    Probes(List<String> endpoints, Dataset dataset, Function<SplittableRandom, Request> gets) {
        this.connections = Connections.withOwnEventLoop(endpoints, CONNECTIONS);
        Settings settings = dataset.settings().withClients(CLIENTS).withRate(RATE);
        new UnaryLoad(settings, connections, putMeter, dataset::randomPut).start();
        // With the same seed, each get would read the key that a put has just written.
        new UnaryLoad(settings.withSeed(settings.seed() + 1), connections, getMeter, gets).start();
    }

    /// Returns the interval since the last call.
    Sample takeSample() {
        var errors = new TreeMap<>(putMeter.errors());
        getMeter.errors().forEach((error, count) -> errors.merge(error, count, Long::sum));
        var sample = new Sample(putMeter.takeInterval(), getMeter.takeInterval(), errors);
        if (!errors.isEmpty()) {
            putMeter.reset();
            getMeter.reset();
        }
        return sample;
    }

    @Override
    public void close() {
        putMeter.stop();
        getMeter.stop();
        scheduler.shutdownNow();
        connections.close();
    }
}

package dev.cetera.lab.load;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.function.BiFunction;

/// Floods a server with large numbers of clients and with misbehaving ones, each kind for a few seconds. The server may
/// reject them.
///
/// They share a process with the probes of [Pauses], so the load generator causes part of the measured latency.
final class ConnectionFloods {
    private final List<String> endpoints;
    private final Settings writeSettings;
    private final double seconds;
    private final PrintStream progress;

    ConnectionFloods(List<String> endpoints, Settings writeSettings, double seconds, PrintStream progress) {
        this.endpoints = endpoints;
        this.writeSettings = writeSettings;
        this.seconds = seconds;
        this.progress = progress;
    }

    /// Runs `clients` clients, each of which sends its next put as soon as it gets a response.
    void put(int clients) throws InterruptedException {
        Settings floodSettings = writeSettings.withClients(clients);
        runLoad(floodSettings.connections(), (connections, meter) -> Puts.load(floodSettings, connections, meter));
    }

    /// Runs `watchers` watchers on one stream, with one key each, while those keys are written.
    void watch(int watchers) throws InterruptedException {
        runLoad(
                1,
                (connection, meter) ->
                        new WatchLoad(writeSettings, connection, meter, watchers, 1, writeSettings.clients()));
    }

    /// Holds idle connections open.
    void holdIdleConnections(int clients) throws IOException, InterruptedException {
        try (var _ = new Sockets(endpoints.getFirst(), clients, progress)) {
            Stopwatch.sleep(seconds);
        }
    }

    /// Runs [SlowLoris] clients.
    void sendSlowly(int clients) throws IOException, InterruptedException {
        try (var sockets = new Sockets(endpoints.getFirst(), clients, progress)) {
            int closedCount = SlowLoris.run(sockets, seconds);
            progress.println("  the server closed " + closedCount + " of " + sockets.count());
        }
    }

    /// Runs a load. Afterwards every request must get a response, if only an error, and every event must arrive.
    private void runLoad(int connectionCount, BiFunction<Connections, Meter, Load> loadFactory)
            throws InterruptedException {
        // Do not share the probes' timer: the retries of thousands of rejected clients would delay the probes.
        try (var scheduler = Meter.newScheduler();
                var connections = new Connections(endpoints, connectionCount)) {
            var meter = new Meter(Long.MAX_VALUE, scheduler);
            try (Load load = loadFactory.apply(connections, meter)) {
                load.start();
                Stopwatch.sleep(seconds);
                meter.stop();
                Await.await("all responses and events are received", Load.DRAIN_TIMEOUT, load::isIdle);
            }
            if (!meter.errors().isEmpty()) {
                progress.println("  requests failed: " + meter.errors());
            }
        }
    }
}

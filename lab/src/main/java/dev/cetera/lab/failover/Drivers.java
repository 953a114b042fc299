package dev.cetera.lab.failover;

import dev.cetera.lab.cluster.Processes;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;

/// Connects the clients of one [Side], and closes them. Thread-safe.
final class Drivers implements AutoCloseable {
    private final Processes processes;
    private final Map<Route.ClientKind, GoDrivers> goDrivers = new HashMap<>();
    private final List<Driver> connected = new CopyOnWriteArrayList<>();

    Drivers(Processes processes) {
        this.processes = processes;
    }

    Driver connect(Route.ClientKind kind, Driver.Settings settings) throws Exception {
        var driver = switch (kind) {
            case GO_3_4, GO_3_5, GO_3_7 -> goDrivers(kind, settings).connect(settings);
            case JETCD -> new JetcdDriver(settings);
            case CETERA -> new CeteraDriver(settings);
            case GATEWAY -> new GatewayDriver(settings);
        };
        connected.add(driver);
        return driver;
    }

    private synchronized GoDrivers goDrivers(Route.ClientKind kind, Driver.Settings settings) throws IOException {
        var drivers = goDrivers.get(kind);
        if (drivers == null) {
            drivers = new GoDrivers(kind, settings, processes);
            goDrivers.put(kind, drivers);
        }
        return drivers;
    }

    @Override
    public void close() {
        try (var tasks = Executors.newVirtualThreadPerTaskExecutor()) {
            connected.forEach(driver -> tasks.execute(driver::close));
        }
    }
}

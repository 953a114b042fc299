package dev.cetera.disk;

/// Signals a kill or a power loss. It is an [Error], so that no caller handles it as an I/O failure.
public final class SimulatedCrash extends Error {
    private static final long serialVersionUID = 1;

    SimulatedCrash(String location) {
        super("simulated crash: " + location, null, false, false);
    }
}

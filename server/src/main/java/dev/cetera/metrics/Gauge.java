package dev.cetera.metrics;

import java.util.function.DoubleSupplier;

/// A metric that can go up and down. It is either set explicitly or computed when it is read. Thread-safe.
public final class Gauge {
    private volatile DoubleSupplier source = () -> 0;

    public void set(double value) {
        source = () -> value;
    }

    /// From now on the value is what the source says at the moment of reading; it must be cheap and safe from
    /// any thread.
    public void follow(DoubleSupplier newSource) {
        source = newSource;
    }

    public double value() {
        return source.getAsDouble();
    }
}

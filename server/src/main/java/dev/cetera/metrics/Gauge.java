package dev.cetera.metrics;

import java.util.function.DoubleSupplier;

/// A metric that can go up and down. It is either set explicitly or computed when it is read. Thread-safe.
public final class Gauge {
    private volatile DoubleSupplier source = () -> 0;

    public void set(double value) {
        source = () -> value;
    }

    /// Computes the value from a source at each read. The source must be cheap and thread-safe.
    public void bind(DoubleSupplier newSource) {
        source = newSource;
    }

    public double value() {
        return source.getAsDouble();
    }
}

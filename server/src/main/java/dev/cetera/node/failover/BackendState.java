package dev.cetera.node.failover;

/// What [HealthMonitor] reads about the backend. Thread-safe; no method blocks.
public interface BackendState {
    /// See [dev.cetera.schema.Backend#commitStep].
    long commitStep();

    /// Returns a number that changes whenever the backend makes progress.
    long backendProgress();

    /// Returns whether the backend is behind, or a large transaction is spilling to it.
    boolean isBackendBusy();

    /// Returns whether new writes are delayed.
    boolean writesMustWait();

    boolean isDiskFull();
}

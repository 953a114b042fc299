package dev.cetera.metrics;

import java.util.function.DoubleSupplier;

/// The metric families that show how far a member has caught up. Thread-safe.
public final class CatchUpMetrics {
    public final Gauge progress;
    public final Gauge remainingSeconds;

    private final Registry registry;

    CatchUpMetrics(Registry registry) {
        this.registry = registry;
        progress = registry.gauge(
                "cetera_catch_up_progress_ratio", "Finished part of the current phase of catching up; 1 without one.");
        remainingSeconds = registry.gauge(
                "cetera_catch_up_remaining_seconds", "Estimated time left in that phase; -1 if unknown.");
    }

    /// Exports whether the member is in a phase.
    public void bindPhase(String phase, DoubleSupplier active) {
        registry.gauge("cetera_catch_up_phase", "Whether the member is in this phase: 1, else 0.", "phase", phase)
                .bind(active);
    }
}

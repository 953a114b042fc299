package dev.cetera.node.spi;

import dev.cetera.logs.Log;
import dev.cetera.metrics.Metrics;
import java.util.Locale;
import java.util.function.Consumer;

/// An action of autopilot, as it is logged and counted.
public enum AutopilotAction {
    BOOTSTRAP,
    JOIN,
    SET_ASIDE,
    STOP_FOR_REPAIR,
    REMOVE,
    ADD,
    PROMOTE,
    COMPACT,
    DEFRAGMENT,
    DISARM;

    private static final Log LOG = Log.of("autopilot");

    /// Returns the value of the metric's label.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Logs the action and counts it.
    ///
    /// @param description what is done, and why
    public void record(Metrics metrics, String description) {
        record(action -> metrics.cluster.recordAutopilotAction(action.label()), description);
    }

    /// Like [#record(Metrics, String)], before the member and its metrics exist.
    public void record(Consumer<AutopilotAction> counter, String description) {
        LOG.notice("autopilot is " + description);
        counter.accept(this);
    }
}

package dev.cetera.node.spi;

import dev.cetera.logs.Log;
import java.util.Locale;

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
    public void record(NodeMetrics metrics, String description) {
        LOG.notice("autopilot is " + description);
        metrics.autopilotActed(this);
    }
}

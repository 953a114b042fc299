package dev.cetera.ctl.doctor;

import java.util.Collection;
import java.util.Comparator;

/// How serious a [Finding] is, in ascending order.
public enum Severity {
    /// Needs no action, or names something that could not be checked.
    INFO,
    /// Needs attention, but does not prevent a change of release.
    WARNING,
    /// Data or availability is at risk. With a target release, the change must not be made.
    UNSAFE;

    /// Returns the highest severity of the findings; [#INFO] if there are none.
    public static Severity highest(Collection<Finding> findings) {
        return findings.stream()
                .map(Finding::severity)
                .max(Comparator.naturalOrder())
                .orElse(INFO);
    }
}

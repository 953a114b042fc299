/// Metrics, alerts and usage reports.
@NullMarked
package dev.cetera.lab.interop.monitoring;

import org.jspecify.annotations.NullMarked;

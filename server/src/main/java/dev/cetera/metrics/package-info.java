/// A member's metrics, in the Prometheus text format and under etcd's names.
///
/// Start at [Metrics], which declares every metric family. Code that records a metric looks it up once and keeps the
/// reference.
///
/// etcd's names break rules that the Prometheus client library enforces (some gauges end in `_total` and some counters
/// do not), so this package has its own [Counter], [Gauge], [Histogram] and [Registry].
@NullMarked
package dev.cetera.metrics;

import org.jspecify.annotations.NullMarked;

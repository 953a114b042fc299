package dev.cetera.metrics;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/// Holds metric families by name and renders them in the Prometheus text format 0.0.4. Each member has its own
/// instance; there is no static state. Guarded by its own lock.
public final class Registry {
    private enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM,
        SUMMARY
    }

    private record Child(String labels, Object metric) {}

    /// An info metric: a gauge that is always 1 and carries its value in a label.
    private record LabelValue(String label, Supplier<String> value) {}

    private record Totals(DoubleSupplier sum, DoubleSupplier count) {}

    /// One value of a gauge whose label values change.
    ///
    /// @param labels alternating names and values
    record Sample(double value, List<String> labels) {}

    private record Samples(Supplier<List<Sample>> source) {}

    private record Family(Type type, String help, List<Child> children) {}

    private final Map<String, Family> families = new TreeMap<>();
    private final AtomicInteger scrapesInFlight = new AtomicInteger();
    private final Counter scrapes = new Counter();
    private final Counter failedScrapes = new Counter();

    /// Exports the counts of [#scrape], under the names that Go's client library uses.
    void registerScrapes() {
        var prefix = "promhttp_metric_handler_requests_";
        gauge(prefix + "in_flight", "Scrapes in flight.").bind(scrapesInFlight::get);
        counter(prefix + "total", "Scrapes, by HTTP status.", scrapes::value, "code", "200");
        counter(prefix + "total", "Scrapes, by HTTP status.", failedScrapes::value, "code", "500");
    }

    /// Returns [#text], and counts the call as a scrape.
    public String scrape() {
        var outcomeCounter = failedScrapes;
        scrapesInFlight.incrementAndGet();
        try {
            var text = text();
            outcomeCounter = scrapes;
            return text;
        } finally {
            scrapesInFlight.decrementAndGet();
            outcomeCounter.increment();
        }
    }

    /// Registers a counter.
    ///
    /// @param labels alternating names and values
    public Counter counter(String name, String help, String... labels) {
        return add(Type.COUNTER, name, help, new Counter(), labels);
    }

    /// Registers a counter whose value is read from `source`.
    void counter(String name, String help, DoubleSupplier source, String... labels) {
        add(Type.COUNTER, name, help, new Gauge(), labels).bind(source);
    }

    /// Registers a counter whose value is supplied through the returned gauge.
    Gauge gaugeBackedCounter(String name, String help) {
        return add(Type.COUNTER, name, help, new Gauge());
    }

    /// Registers a counter that etcd exports with the gauge type.
    Counter gaugeTypedCounter(String name, String help) {
        return add(Type.GAUGE, name, help, new Counter());
    }

    /// Registers a summary with a sum and a count, but no quantiles.
    void summary(String name, String help, DoubleSupplier sum, DoubleSupplier count) {
        var _ = add(Type.SUMMARY, name, help, new Totals(sum, count));
    }

    public Gauge gauge(String name, String help, String... labels) {
        return add(Type.GAUGE, name, help, new Gauge(), labels);
    }

    /// Registers an info metric. The family has no sample while the value is empty.
    void info(String name, String help, String label, Supplier<String> value) {
        var _ = add(Type.GAUGE, name, help, new LabelValue(label, value));
    }

    /// Registers a gauge whose samples are collected at each scrape.
    void collectedGauge(String name, String help, Supplier<List<Sample>> source) {
        var _ = add(Type.GAUGE, name, help, new Samples(source));
    }

    /// Like [#collectedGauge], for a counter.
    void collectedCounter(String name, String help, Supplier<List<Sample>> source) {
        var _ = add(Type.COUNTER, name, help, new Samples(source));
    }

    Histogram histogram(String name, String help, Histogram histogram, String... labels) {
        return add(Type.HISTOGRAM, name, help, histogram, labels);
    }

    private synchronized <T> T add(Type type, String name, String help, T metric, String... labels) {
        var family = families.computeIfAbsent(name, _ -> new Family(type, help, new ArrayList<>()));
        if (family.type != type) {
            throw new IllegalArgumentException(name + " is a " + family.type);
        }
        family.children.add(new Child(labelText(List.of(labels)), metric));
        return metric;
    }

    private static String labelText(List<String> labels) {
        var text = new StringBuilder();
        for (int i = 0; i < labels.size(); i += 2) {
            text.append(labels.get(i))
                    .append("=\"")
                    .append(escape(labels.get(i + 1)))
                    .append("\",");
        }
        return text.toString();
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }

    private synchronized Map<String, Family> copyFamilies() {
        var copy = new TreeMap<>(families);
        copy.replaceAll((_, family) -> new Family(family.type, family.help, List.copyOf(family.children)));
        return copy;
    }

    /// Renders all metric families, sorted by name. The values are read without the lock: a source may take
    /// another lock, whose holder may be registering a metric.
    public String text() {
        var out = new StringBuilder(1 << 16);
        copyFamilies().forEach((name, family) -> {
            out.append("# HELP ").append(name).append(' ').append(family.help).append('\n');
            out.append("# TYPE ").append(name).append(' ');
            out.append(
                    switch (family.type) {
                        case COUNTER -> "counter";
                        case GAUGE -> "gauge";
                        case HISTOGRAM -> "histogram";
                        case SUMMARY -> "summary";
                    });
            out.append('\n');
            for (var child : family.children) {
                write(out, name, child);
            }
        });
        return out.toString();
    }

    private static void write(StringBuilder out, String name, Child child) {
        if (child.metric instanceof Histogram histogram) {
            histogram.write(out, name, child.labels);
            return;
        }
        if (child.metric instanceof Samples samples) {
            for (var sample : samples.source.get()) {
                var gauge = new Gauge();
                gauge.set(sample.value());
                write(out, name, new Child(labelText(sample.labels()), gauge));
            }
            return;
        }
        if (child.metric instanceof LabelValue info) {
            var value = info.value.get();
            if (!value.isEmpty()) {
                out.append(name).append('{').append(info.label).append("=\"").append(escape(value));
                out.append("\"} 1\n");
            }
            return;
        }
        if (child.metric instanceof Totals totals) {
            out.append(name)
                    .append("_sum ")
                    .append(formatNumber(totals.sum.getAsDouble()))
                    .append('\n');
            out.append(name)
                    .append("_count ")
                    .append(formatNumber(totals.count.getAsDouble()))
                    .append('\n');
            return;
        }
        out.append(name);
        if (!child.labels.isEmpty()) {
            out.append('{').append(child.labels, 0, child.labels.length() - 1).append('}');
        }
        out.append(' ');
        if (child.metric instanceof Counter counter) {
            out.append(counter.value());
        } else if (child.metric instanceof Gauge gauge) {
            out.append(formatNumber(gauge.value()));
        }
        out.append('\n');
    }

    /// Formats a number without an exponent or an unnecessary decimal point.
    static String formatNumber(double value) {
        if (Double.isNaN(value)) {
            return "NaN";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        return new BigDecimal(Double.toString(value)).stripTrailingZeros().toPlainString();
    }
}

package dev.cetera.metrics;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Declares the metrics of `--limits-file` and of the audit log, which exist only while those are on. Stateless.
public final class LimitMetrics {
    /// The state of one limit.
    public record Usage(String limit, String prefix, String user, String address, long used, long max, long refusals) {}

    private LimitMetrics() {}

    public static void bindLimits(Registry registry, Supplier<List<Usage>> usages, BooleanSupplier fileIsValid) {
        registry.collectedGauge(
                "cetera_limit_used",
                "What counts against a limit: the stored amount, or that of the last second.",
                samples(usages, Usage::used));
        registry.collectedGauge("cetera_limit_max", "The maximum of a limit.", samples(usages, Usage::max));
        registry.collectedCounter(
                "cetera_limit_refusals_total", "Requests that a limit refused.", samples(usages, Usage::refusals));
        registry.gauge("cetera_limits_file_valid", "Whether the limits file could be loaded when it was last read.")
                .bind(() -> fileIsValid.getAsBoolean() ? 1 : 0);
    }

    public static void bindAudit(Registry registry, LongSupplier written, LongSupplier dropped) {
        registry.counter(
                "cetera_audit_lines_total", "Lines written to the audit log.", () -> (double) written.getAsLong());
        registry.counter(
                "cetera_audit_dropped_lines_total",
                "Audit lines that were dropped, because the output was too slow or failed.",
                () -> (double) dropped.getAsLong());
    }

    private static Supplier<List<Registry.Sample>> samples(Supplier<List<Usage>> usages, ToLongFunction<Usage> value) {
        return () -> usages.get().stream()
                .map(usage -> new Registry.Sample(
                        (double) value.applyAsLong(usage),
                        List.of(
                                "address",
                                usage.address,
                                "limit",
                                usage.limit,
                                "prefix",
                                usage.prefix,
                                "user",
                                usage.user)))
                .toList();
    }
}

package dev.cetera.metrics;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Declares the metrics of `--limits-file` and of the audit log, which exist only while those are on. Stateless.
public final class LimitMetrics {
    /// The state of one limit.
    public record Use(String limit, String prefix, String user, String address, long used, long max, long refusals) {}

    private LimitMetrics() {}

    public static void followLimits(Registry registry, Supplier<List<Use>> uses, BooleanSupplier fileIsValid) {
        registry.collected(
                "cetera_limit_used",
                "What counts against a limit: the stored amount, or that of the last second.",
                samples(uses, Use::used));
        registry.collected("cetera_limit_max", "The maximum of a limit.", samples(uses, Use::max));
        registry.collectedCounter(
                "cetera_limit_refusals_total", "Requests that a limit refused.", samples(uses, Use::refusals));
        registry.gauge("cetera_limits_file_valid", "Whether the limits file could be loaded when it was last read.")
                .follow(() -> fileIsValid.getAsBoolean() ? 1 : 0);
    }

    public static void followAudit(Registry registry, LongSupplier written, LongSupplier dropped) {
        registry.counter(
                "cetera_audit_lines_total", "Lines written to the audit log.", () -> (double) written.getAsLong());
        registry.counter(
                "cetera_audit_dropped_lines_total",
                "Audit lines that were dropped, because the output was too slow or failed.",
                () -> (double) dropped.getAsLong());
    }

    private static Supplier<List<Registry.Sample>> samples(Supplier<List<Use>> uses, ToLongFunction<Use> value) {
        return () -> uses.get().stream()
                .map(use -> new Registry.Sample(
                        (double) value.applyAsLong(use),
                        List.of("address", use.address, "limit", use.limit, "prefix", use.prefix, "user", use.user)))
                .toList();
    }
}

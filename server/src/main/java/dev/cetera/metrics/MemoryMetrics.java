package dev.cetera.metrics;

import java.util.function.LongSupplier;

/// Declares the metrics of the memory budgets, which etcd does not have. Thread-safe.
public final class MemoryMetrics {
    private static final String LABEL = "budget";

    private final Registry registry;

    MemoryMetrics(Registry registry) {
        this.registry = registry;
    }

    /// Exports the pool from which the budgets borrow.
    public void bindPool(long limitBytes, LongSupplier usedBytes) {
        registry.gauge("cetera_memory_pool_limit_bytes", "Size of the pool that the memory budgets share.")
                .set((double) limitBytes);
        registry.gauge("cetera_memory_pool_used_bytes", "Memory that the budgets have borrowed from the pool.")
                .bind(() -> (double) usedBytes.getAsLong());
    }

    /// Exports one budget. The suppliers must be cheap and thread-safe.
    public void bindBudget(String budget, long limitBytes, LongSupplier usedBytes, LongSupplier refusals) {
        registry.gauge("cetera_memory_budget_limit_bytes", "Size of a memory budget.", LABEL, budget)
                .set((double) limitBytes);
        registry.gauge("cetera_memory_budget_used_bytes", "Estimated usage of a memory budget.", LABEL, budget)
                .bind(() -> (double) usedBytes.getAsLong());
        registry.counter(
                "cetera_memory_budget_refusals_total",
                "Requests that a memory budget refused or evicted.",
                () -> (double) refusals.getAsLong(),
                LABEL,
                budget);
    }

    /// Exports the length of a budget's queue.
    public void bindWaiters(String budget, LongSupplier count) {
        registry.gauge("cetera_memory_budget_waiters", "Calls that wait for a memory budget.", LABEL, budget)
                .bind(() -> (double) count.getAsLong());
    }
}

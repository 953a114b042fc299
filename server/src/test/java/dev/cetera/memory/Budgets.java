package dev.cetera.memory;

/// Fills a heap-sized budget without allocating, as if other connections held it.
public final class Budgets {
    private Budgets() {}

    /// Takes all but `freeBytes` of an unused budget until the returned task runs.
    public static Runnable fillAllBut(MemoryBudget budget, long freeBytes) {
        var reservation = budget.open().reserve(() -> {});
        if (!reservation.pin() || !reservation.growTo(budget.limitBytes() - freeBytes)) {
            throw new IllegalStateException("the budget is in use");
        }
        return reservation::release;
    }
}

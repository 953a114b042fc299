package dev.cetera.lab.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;

/// Runs a target on one input and classifies the outcome. It measures the calling thread's allocation and CPU
/// time. Stateless.
final class Oracle {
    /// The outcome of one input.
    sealed interface Verdict {
        /// The input was accepted.
        ///
        /// @param label the result label that the reader returned
        record Accepted(String label) implements Verdict {}

        /// The input was rejected with an expected exception.
        record Rejected(String error) implements Verdict {}

        record Failed(Finding finding) implements Verdict {}
    }

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private Oracle() {}

    /// Checks a property of a target's result.
    static void require(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation);
        }
    }

    /// Runs the target's seeds, so that class loading is not charged to any input.
    ///
    /// @throws AssertionError if a seed is not accepted
    static void warmUp(FuzzTarget target) {
        for (byte[] seed : target.seeds()) {
            if (!(read(target, seed) instanceof Verdict.Accepted)) {
                var verdict = read(target, seed);
                throw new AssertionError("a seed of " + target.name() + " is not accepted: " + verdict);
            }
        }
    }

    /// Runs one input. An input that exceeds its budget is measured again, because the first run on a new path
    /// also loads and instruments classes.
    static Verdict evaluate(FuzzTarget target, byte[] input) {
        var verdict = measure(target, input);
        return verdict instanceof Verdict.Failed(var finding) && finding.isOverBudget()
                ? measure(target, input)
                : verdict;
    }

    private static Verdict measure(FuzzTarget target, byte[] input) {
        long cpuBefore = THREADS.getCurrentThreadCpuTime();
        long allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
        var verdict = read(target, input.clone());
        long allocatedBytes = THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore;
        long cpuMillis = (THREADS.getCurrentThreadCpuTime() - cpuBefore) / 1_000_000;
        if (verdict instanceof Verdict.Failed) {
            return verdict;
        }
        long allowedBytes = target.budget().forInput(input.length);
        if (allocatedBytes > allowedBytes) {
            return new Verdict.Failed(Finding.overMemoryBudget(allocatedBytes, allowedBytes, input.length));
        }
        if (cpuMillis > target.budget().cpuMillis()) {
            return new Verdict.Failed(Finding.overCpuBudget(cpuMillis, input.length));
        }
        return verdict;
    }

    private static Verdict read(FuzzTarget target, byte[] input) {
        try {
            return new Verdict.Accepted(target.reader().read(input));
        } catch (Throwable e) { // every throwable, including errors, maps to a verdict
            return target.isExpected(e)
                    ? new Verdict.Rejected(e.toString())
                    : new Verdict.Failed(Finding.ofThrowable(e));
        }
    }
}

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
        record Refused(String error) implements Verdict {}

        record Broken(Finding finding) implements Verdict {}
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
    static Verdict judge(FuzzTarget target, byte[] input) {
        var verdict = measure(target, input);
        return verdict instanceof Verdict.Broken(var finding) && finding.isOverBudget()
                ? measure(target, input)
                : verdict;
    }

    private static Verdict measure(FuzzTarget target, byte[] input) {
        long cpuBefore = THREADS.getCurrentThreadCpuTime();
        long allocatedBefore = THREADS.getCurrentThreadAllocatedBytes();
        var verdict = read(target, input.clone());
        long allocated = THREADS.getCurrentThreadAllocatedBytes() - allocatedBefore;
        long millis = (THREADS.getCurrentThreadCpuTime() - cpuBefore) / 1_000_000;
        if (verdict instanceof Verdict.Broken) {
            return verdict;
        }
        long allowed = target.budget().forInput(input.length);
        if (allocated > allowed) {
            return new Verdict.Broken(Finding.memory(allocated, allowed, input.length));
        }
        if (millis > target.budget().millis()) {
            return new Verdict.Broken(Finding.slow(millis, input.length));
        }
        return verdict;
    }

    private static Verdict read(FuzzTarget target, byte[] input) {
        try {
            return new Verdict.Accepted(target.reader().read(input));
        } catch (Throwable thrown) { // every throwable, including errors, maps to a verdict
            return target.isRefusal(thrown)
                    ? new Verdict.Refused(thrown.toString())
                    : new Verdict.Broken(Finding.thrown(thrown));
        }
    }
}

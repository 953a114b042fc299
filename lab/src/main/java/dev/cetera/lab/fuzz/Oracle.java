package dev.cetera.lab.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Locale;

/// Runs a target on one input and classifies the outcome. Confined to one thread, whose allocation and CPU time it
/// measures.
final class Oracle {
    /// The outcome of one input.
    sealed interface Verdict {
        /// The input was accepted.
        ///
        /// @param shape the result label that the reader returned
        record Accepted(String shape) implements Verdict {}

        /// The input was rejected with an expected exception.
        ///
        /// @param shape the exception's type and message, with input-specific details masked
        record Refused(String shape) implements Verdict {}

        record Broken(Finding finding) implements Verdict {}
    }

    private static final int SHAPE_LENGTH = 80;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /// Runs the target's seeds, so that class loading is not charged to any input.
    ///
    /// @throws AssertionError if a seed is not accepted
    void warmUp(FuzzTarget target) {
        for (byte[] seed : target.seeds()) {
            if (!(read(target, seed) instanceof Verdict.Accepted)) {
                var verdict = read(target, seed);
                throw new AssertionError("a seed of " + target.name() + " is not accepted: " + verdict);
            }
        }
    }

    Verdict judge(FuzzTarget target, byte[] input) {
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
                    ? new Verdict.Refused(shape(thrown))
                    : new Verdict.Broken(Finding.thrown(thrown));
        }
    }

    private static String shape(Throwable refusal) {
        var message = String.valueOf(refusal.getMessage())
                .replaceAll("\"[^\"]*\"|'[^']*'", "TEXT")
                .replaceAll("[^\\x20-\\x7e]", "?")
                .replaceAll("[0-9]+", "N");
        return refusal.getClass().getSimpleName().toLowerCase(Locale.ROOT) + " "
                + message.substring(0, Math.min(SHAPE_LENGTH, message.length()));
    }
}

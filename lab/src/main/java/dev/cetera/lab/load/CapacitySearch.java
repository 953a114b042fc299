package dev.cetera.lab.load;

import dev.cetera.lab.load.CapacityRun.Outcome;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Chooses the sizes that find, to within a tenth, the largest load that a server serves within a memory bound. Each
/// size costs a new member, so it extrapolates from the peak of the last one that was served. Confined to one thread.
final class CapacitySearch {
    private static final double PRECISION = 1.1;
    private static final double MAX_GROWTH = 4;

    private final int firstSize;
    private final long boundBytes;
    private @Nullable Outcome largestServed;
    private @Nullable Outcome smallestFailed;

    CapacitySearch(int firstSize, long boundBytes) {
        this.firstSize = firstSize;
        this.boundBytes = boundBytes;
    }

    /// Records the outcome of [#nextSize].
    void add(Outcome outcome) {
        if (outcome.isServed()) {
            largestServed = outcome;
        } else {
            smallestFailed = outcome;
        }
    }

    boolean isDone() {
        return smallestFailed != null
                && smallestFailed.size() <= nextLarger(largestServed == null ? 0 : largestServed.size());
    }

    int nextSize() {
        if (largestServed == null) {
            return smallestFailed == null ? firstSize : smallestFailed.size() / 2;
        }
        double growth = Math.min(MAX_GROWTH, (double) boundBytes / largestServed.peakBytes());
        long estimate = Math.max(nextLarger(largestServed.size()), (long) (largestServed.size() * growth));
        return Math.toIntExact(
                smallestFailed == null
                        ? estimate
                        : Math.min(estimate, (largestServed.size() + smallestFailed.size()) / 2));
    }

    private static long nextLarger(int size) {
        return Math.max(size + 1L, (long) (size * PRECISION));
    }

    /// Returns the largest load that was served, or null.
    @Nullable
    Outcome largestServed() {
        return largestServed;
    }

    /// Returns the smallest load that failed. Requires [#isDone].
    Outcome smallestFailed() {
        return Objects.requireNonNull(smallestFailed);
    }
}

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
    private @Nullable Outcome served;
    private @Nullable Outcome failed;

    CapacitySearch(int firstSize, long boundBytes) {
        this.firstSize = firstSize;
        this.boundBytes = boundBytes;
    }

    /// Records the outcome of [#nextSize].
    void add(Outcome outcome) {
        if (outcome.isServed()) {
            served = outcome;
        } else {
            failed = outcome;
        }
    }

    boolean isDone() {
        return failed != null && failed.size() <= step(served == null ? 0 : served.size());
    }

    int nextSize() {
        if (served == null) {
            return failed == null ? firstSize : failed.size() / 2;
        }
        double growth = Math.min(MAX_GROWTH, (double) boundBytes / served.peakBytes());
        long estimate = Math.max(step(served.size()), (long) (served.size() * growth));
        return Math.toIntExact(failed == null ? estimate : Math.min(estimate, (served.size() + failed.size()) / 2));
    }

    private static long step(int size) {
        return Math.max(size + 1L, (long) (size * PRECISION));
    }

    /// Returns the largest load that was served, or null.
    @Nullable
    Outcome served() {
        return served;
    }

    /// Returns the smallest load that failed. Requires [#isDone].
    Outcome failed() {
        return Objects.requireNonNull(failed);
    }
}

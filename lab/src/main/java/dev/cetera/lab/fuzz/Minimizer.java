package dev.cetera.lab.fuzz;

import java.util.Arrays;
import java.util.function.Predicate;

/// Shrinks a failing input. Removes chunks of decreasing size, then zeroes bytes, as long as the failure reproduces.
/// Not thread-safe.
final class Minimizer {
    private final Predicate<byte[]> reproduces;
    private final long deadlineNanos;

    /// Creates a minimizer.
    ///
    /// @param reproduces tests whether an input still triggers the original failure
    /// @param millis the time limit, after which the smallest input so far is returned
    Minimizer(Predicate<byte[]> reproduces, long millis) {
        this.reproduces = reproduces;
        this.deadlineNanos = System.nanoTime() + millis * 1_000_000;
    }

    byte[] minimize(byte[] input) {
        byte[] best = input;
        boolean smaller = true;
        while (smaller && !pastDeadline()) {
            int before = best.length;
            for (int chunkSize = Integer.highestOneBit(Math.max(1, best.length));
                    chunkSize > 0 && !pastDeadline();
                    chunkSize /= 2) {
                best = removeChunks(best, chunkSize);
            }
            smaller = best.length < before;
        }
        return zeroed(best);
    }

    private byte[] removeChunks(byte[] input, int chunkSize) {
        byte[] best = input;
        for (int at = 0; at < best.length && !pastDeadline(); ) {
            int end = Math.min(best.length, at + chunkSize);
            byte[] shorter = Arrays.copyOf(best, best.length - (end - at));
            System.arraycopy(best, end, shorter, at, best.length - end);
            if (reproduces.test(shorter)) {
                best = shorter;
            } else {
                at = end;
            }
        }
        return best;
    }

    private byte[] zeroed(byte[] input) {
        byte[] best = input;
        for (int chunkSize = Integer.highestOneBit(Math.max(1, best.length)); chunkSize > 0; chunkSize /= 8) {
            for (int at = 0; at < best.length && !pastDeadline(); at += chunkSize) {
                byte[] emptier = best.clone();
                Arrays.fill(emptier, at, Math.min(best.length, at + chunkSize), (byte) 0);
                if (!Arrays.equals(emptier, best) && reproduces.test(emptier)) {
                    best = emptier;
                }
            }
        }
        return best;
    }

    private boolean pastDeadline() {
        return System.nanoTime() - deadlineNanos > 0;
    }
}

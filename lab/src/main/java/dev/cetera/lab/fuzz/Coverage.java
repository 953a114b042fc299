package dev.cetera.lab.fuzz;

import java.util.Arrays;

/// Counts the hits of each probe in the instrumented classes, and tracks the coverage reached so far.
///
/// The state is static, so that instrumented code can reach it. Only one thread fuzzes at a time; racy updates from
/// other threads are harmless. The class is public because its callers are loaded by [InstrumentedClasses] and so
/// belong to a different runtime package.
public final class Coverage {
    private static final int PROBES = 1 << 16;

    private static final byte[] COUNTS = new byte[PROBES];

    /// For each probe, a bit set of the hit count buckets seen so far: 1, 2, 3, 4-7, 8-15, 16-31, 32-127, 128 and more.
    private static final byte[] SEEN = new byte[PROBES];

    private static int reached;

    private Coverage() {}

    /// Called by instrumented code.
    public static void hit(int place) {
        int at = place & (PROBES - 1);
        if (COUNTS[at] != -1) {
            COUNTS[at]++;
        }
    }

    /// Clears the accumulated coverage, before a new target.
    public static void forget() {
        Arrays.fill(SEEN, (byte) 0);
        reached = 0;
    }

    /// Clears the hit counts, before a new input.
    public static void begin() {
        Arrays.fill(COUNTS, (byte) 0);
    }

    /// Adds the hits since [#begin] to the accumulated coverage. Returns whether they include a new probe or a new
    /// hit count bucket.
    public static boolean foundMore() {
        boolean more = false;
        for (int i = 0; i < PROBES; i++) {
            if (COUNTS[i] == 0) {
                continue;
            }
            int bit = bit(COUNTS[i] & 0xff);
            if ((SEEN[i] & bit) == 0) {
                reached += SEEN[i] == 0 ? 1 : 0;
                SEEN[i] |= (byte) bit;
                more = true;
            }
        }
        return more;
    }

    /// Returns the number of probes hit at least once.
    public static int reached() {
        return reached;
    }

    private static int bit(int count) {
        return switch (count) {
            case 1, 2, 3 -> 1 << (count - 1);
            default -> count < 8 ? 8 : count < 16 ? 16 : count < 32 ? 32 : count < 128 ? 64 : 128;
        };
    }
}
